using System.Globalization;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <remarks>
/// A writer whose connection has broken opens its file here again, and sends only what was not answered. It takes any
/// error for the end of its copy.
/// </remarks>
internal sealed partial class DataRequests
{
    private const int StartingSeconds = 1;

    private async Task<Reply> OpenAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        var options = (OpenOptions)request.UInt16(6);
        if (RootHost.Parse(path.Value(RedirectKeys.Manager)) is { } manager)
            session.Manager = manager;
        session.Opened.Add(request);
        if (_files.Count >= mostFiles)
            return Reply.Error(RootError.NoMemory, $"a client may have {mostFiles} files open");
        var capability = SignedCapability.Peek(path.Value(FstProtocol.CapabilityQuery));
        var share = budget.Take(capability?.Grant.Uid ?? 0, this, DescriptorsOf(capability));
        var reply = default(Reply);
        try
        {
            return reply =
                (options & OpenOptions.Writing) == 0
                    ? await OpenToReadAsync(path, options, share, cancel)
                    : await OpenToWriteAsync(path, options, share, cancel);
        }
        catch (EosException starting)
            when (starting.Why == Errno.TryAgain && (options & OpenOptions.Writing) != 0 && IsReopening(options))
        {
            return Reply.Wait(StartingSeconds, starting.Message);
        }
        finally
        {
            if (reply?.Status != ResponseStatus.Ok)
                share.Dispose();
        }
    }

    /// <summary>Readers of stripes, and writers, have connections to the other places.</summary>
    private static int DescriptorsOf(Capability? capability) =>
        capability is null or { Operation: CapabilityOperation.Read, Content.Layout.IsCoded: false }
            ? 1
            : capability.Places.Length + 1;

    private async Task<Reply> OpenToReadAsync(
        RootPath path,
        OpenOptions options,
        IDisposable share,
        CancellationToken cancel
    )
    {
        var capability = path.Value(FstProtocol.CapabilityQuery);
        var copyKey = path.Value("tpc.key");
        if (capability.Length == 0 && copyKey.Length > 0)
            capability = await grants.TakeAsync(copyKey, path.Path, cancel) ?? "";
        var admitted = server.Admit(capability, CapabilityOperation.Read, null);
        if (admitted.Value is not { } from)
            return Refused(admitted.Refusal!);
        var opened = await PinnedReads.OpenAsync(server, from, path, cancel);
        if (opened.Value is not { } reader)
            return Refused(opened.Refusal!);

        if (path.Value("tpc.dst").Length > 0)
            grants.Add(copyKey, path.Path, capability);
        return GiveHandle(new ReadFile(reader), from.Grant.Capability, path, options, share);
    }

    private async Task<Reply> OpenToWriteAsync(
        RootPath path,
        OpenOptions options,
        IDisposable share,
        CancellationToken cancel
    )
    {
        var order = CopyOrder.Find(path, session);
        var text = path.Value(FstProtocol.CapabilityQuery);
        if (SignedCapability.Peek(text) is { Handle: not null } terms)
        {
            var isAgain = IsReopening(options) && path.FirstOptions != OpenOptions.None;
            var (handle, why) = await drafts.Handles.OpenAsync(text, isAgain, cancel);
            if (handle is not null)
                return GiveHandle(new HandleFile(handle, drafts) { Order = order }, terms, path, options, share);
            return why!.Why == Errno.TryAgain && isAgain ? Reply.Wait(StartingSeconds, why.Text) : Refused(why);
        }
        var admitted = server.Admit(text, CapabilityOperation.Write, null);
        if (admitted.Value is not { } to)
            return Refused(admitted.Refusal!);
        var capability = to.Grant.Capability;
        var opened = await FindOrBeginAsync(to, path, options, cancel);
        if (opened.Value is { } file)
        {
            file.Order = order;
            return GiveHandle(file, capability, path, options, share);
        }

        var refusal = opened.Refusal!;
        if (!IsReopening(options))
            return Refused(refusal);
        if (refusal.Failed is not null || refusal.Why == Errno.Busy)
            return OpenFile.SendBack(path, capability.File, refusal, session.Manager) ?? Refused(refusal);
        return refusal.Why == Errno.TryAgain ? Reply.Wait(StartingSeconds, refusal.Text) : Refused(refusal);
    }

    private async Task<TransferOutcome<ServedFile>> FindOrBeginAsync(
        Admission to,
        RootPath path,
        OpenOptions options,
        CancellationToken cancel
    )
    {
        if (waiting.Take(to.Grant.Capability.Open) is { } before)
        {
            if ((options & OpenOptions.Fresh) == 0)
            {
                before.Resume();
                return new(before, null);
            }
            await before.EndAsync();
        }
        return to.Grant.Capability.Updates is null
            ? await BeginUploadAsync(to, path, IsReopening(options), cancel)
            : await BeginUpdateAsync(to, path, options, cancel);
    }

    private async Task<TransferOutcome<ServedFile>> BeginUploadAsync(
        Admission to,
        RootPath path,
        bool isReopening,
        CancellationToken cancel
    )
    {
        var capability = to.Grant.Capability;
        var checks = UploadChecks.Read(capability, path.Value, [], null);
        var upload = isReopening
            ? await server.ResumeWriteAsync(to, checks, cancel)
            : await server.OpenWriteAsync(to, checks, null, cancel);
        if (upload.Value is not { } writer)
            return new(null, upload.Refusal);
        var early = new EarlyBytes(to.Gate.Drafts, capability.Open);
        var file = new UploadedFile(writer, capability.File, clock.Now, AnnouncedIn(path), early)
        {
            IsReopened = isReopening,
        };
        return new(file, null);
    }

    private async Task<TransferOutcome<ServedFile>> BeginUpdateAsync(
        Admission to,
        RootPath path,
        OpenOptions options,
        CancellationToken cancel
    )
    {
        // The client would go on, and its close would commit only the later part of its changes.
        if (IsReopening(options) && path.FirstOptions != OpenOptions.None)
            return new(null, new TransferRefusal(Errno.InputOutput, "changes since the last sync are lost"));

        var update = await server.OpenUpdateAsync(to, null, cancel);
        if (update.Value is not { } updater)
            return new(null, update.Refusal);
        return new(new UpdatedFile(updater, to.Grant.Capability.File, clock.Now, AnnouncedIn(path)), null);
    }

    private Reply GiveHandle(
        ServedFile file,
        Capability capability,
        RootPath path,
        OpenOptions options,
        IDisposable share
    )
    {
        var open = new OpenFile(file, capability.Open, path) { Attributes = new OpenAttributes(gateway, capability) };
        open.File.Share?.Dispose(); // of its earlier connection
        open.File.Share = share;
        var handle = (uint)Interlocked.Increment(ref _lastHandle);
        _files[handle] = open;
        return Reply.Opened(handle, options.HasFlag(OpenOptions.ReturnStat) ? StatText.Of(open.File) : null);
    }

    private static bool IsReopening(OpenOptions options) => (options & OpenOptions.FirstOnly) == 0;

    private static long? AnnouncedIn(RootPath path) =>
        long.TryParse(path.AnnouncedLength, NumberStyles.None, null, out var length) ? length : null;
}
