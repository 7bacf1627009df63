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
        if ((options & OpenOptions.Writing) == 0)
            return await OpenToReadAsync(path, options, cancel);
        try
        {
            return await OpenToWriteAsync(path, options, cancel);
        }
        catch (EosException starting) when (starting.Why == Errno.TryAgain && IsReopening(options))
        {
            return Reply.Wait(StartingSeconds, starting.Message);
        }
    }

    private async Task<Reply> OpenToReadAsync(RootPath path, OpenOptions options, CancellationToken cancel)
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
        return GiveHandle(new OpenFile(new ReadFile(reader), from.Grant.Capability.Open, path), options);
    }

    private async Task<Reply> OpenToWriteAsync(RootPath path, OpenOptions options, CancellationToken cancel)
    {
        var order = CopyOrder.Find(path, session);
        var admitted = server.Admit(path.Value(FstProtocol.CapabilityQuery), CapabilityOperation.Write, null);
        if (admitted.Value is not { } to)
            return Refused(admitted.Refusal!);
        var capability = to.Grant.Capability;
        var opened = await FindOrBeginAsync(to, path, options, cancel);
        if (opened.Value is { } file)
        {
            file.Order = order;
            return GiveHandle(new OpenFile(file, capability.Open, path), options);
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
            await before.DisposeAsync();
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
        var file = new UploadedFile(writer, capability.File, clock.Now, AnnouncedIn(path), _early)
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
        var file = new UpdatedFile(updater, to.Grant.Capability.File, clock.Now, AnnouncedIn(path));
        if ((options & OpenOptions.Fresh) == 0 || await file.SetLengthAsync(0, cancel) is not { } refusal)
            return new(file, null);
        await file.DisposeAsync();
        return new(null, refusal);
    }

    private Reply GiveHandle(OpenFile open, OpenOptions options)
    {
        var handle = (uint)Interlocked.Increment(ref _lastHandle);
        _files[handle] = open;
        return Reply.Opened(handle, options.HasFlag(OpenOptions.ReturnStat) ? StatText.Of(open.File) : null);
    }

    private static bool IsReopening(OpenOptions options) => (options & OpenOptions.FirstOnly) == 0;

    private static long? AnnouncedIn(RootPath path) =>
        long.TryParse(path.AnnouncedLength, NumberStyles.None, null, out var length) ? length : null;
}
