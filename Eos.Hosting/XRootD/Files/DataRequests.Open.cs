using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <remarks>
/// After a lost connection, a writer reopens its file at this port and resends only unacknowledged writes. Any error
/// makes it abort its copy.
/// </remarks>
internal sealed partial class DataRequests
{
    private const int StartupRetrySeconds = 1;

    private async Task<Reply> OpenAsync(Request request, CancellationToken cancel)
    {
        var path = RootPath.Parse(request.Text);
        var options = (OpenOptions)request.UInt16(6);
        if (RootHost.Parse(path.Value(RedirectKeys.Manager)) is { } manager)
            session.Manager = manager;
        session.Opened.Add(request);
        if (_files.Count >= maxFiles)
            return Reply.Error(RootError.OverQuota, $"a client may have at most {maxFiles} files open");
        var capability = SignedCapability.Peek(path.Value(FstProtocol.CapabilityQuery));
        var share = budget.Take(capability, this, pins: true);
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
            return Reply.Wait(StartupRetrySeconds, starting.Message);
        }
        finally
        {
            if (reply?.Status != ResponseStatus.Ok)
                share.Dispose();
        }
    }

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
            return ToErrorReply(admitted.Refusal!);
        from = from.WithAccounting(hearsCalls: true);
        var opened = default(TransferOutcome<FileReader>);
        try
        {
            opened = await PinnedReads.OpenAsync(server, from, path, cancel);
        }
        finally
        {
            if (opened.Value is null)
                from.Account?.Dispose();
        }
        if (opened.Value is not { } reader)
            return WaitIfBusy(opened.Refusal!);

        if (path.Value("tpc.dst").Length > 0 && session.Network.HasCopies)
            grants.Add(copyKey, path.Path, capability);
        return AssignHandle(new ReadFile(reader, from, handles.Server), from.Grant.Capability, path, options, share);
    }

    private async Task<Reply> OpenToWriteAsync(
        RootPath path,
        OpenOptions options,
        IDisposable share,
        CancellationToken cancel
    )
    {
        var order = ThirdPartyCopyJob.Find(path, session);
        var text = path.Value(FstProtocol.CapabilityQuery);
        var capability = SignedCapability.Peek(text);
        if (order is not null && capability is not null)
            session.Network.CheckCopy(capability.Grant.Uid); // The open verifies the signature.
        var (file, refusal) = await FindOrBeginAsync(text, path, options, cancel);
        if (file is not null)
        {
            file.CopyJob = order;
            return AssignHandle(file, capability!, path, options, share);
        }

        if (!IsReopening(options) || capability is null)
            return refusal!.Failed is null ? WaitIfBusy(refusal) : ToErrorReply(refusal);
        if (!capability.HasDraft && (refusal!.Failed is not null || refusal.Why == Errno.Busy))
            return OpenFile.RedirectToRestart(path, capability.File, refusal, session.Manager) ?? ToErrorReply(refusal);
        var mayWait = refusal!.Why == Errno.TryAgain && (!capability.HasDraft || HasChanged(path, options));
        return mayWait ? Reply.Wait(StartupRetrySeconds, refusal.Text) : ToErrorReply(refusal);
    }

    private static Reply WaitIfBusy(TransferRefusal refusal) =>
        refusal.Reason == ErrorReason.DiskBusy ? Reply.Wait(seconds: 1, refusal.Text) : ToErrorReply(refusal);

    private async Task<TransferOutcome<ServedFile>> FindOrBeginAsync(
        string capability,
        RootPath path,
        OpenOptions options,
        CancellationToken cancel
    )
    {
        if (waiting.Take(capability) is { } before)
        {
            if ((options & OpenOptions.Fresh) == 0)
            {
                before.Resume();
                return new(before, null);
            }
            await before.EndAsync();
        }
        var request = new HandleRequest(capability)
        {
            Checks = grant => UploadChecks.Read(grant.Capability, path.Value, [], null),
            AnnouncedLength = Digits.TryParse(path.AnnouncedLength, out long length) ? length : null,
            ReportsCalls = true,
            IsReopening = IsReopening(options),
            HasChanged = HasChanged(path, options),
        };
        var (handle, refusal) = await handles.Server.OpenAsync(request, cancel);
        return new(handle is null ? null : new WrittenFile(handle, handles), refusal);
    }

    private Reply AssignHandle(
        ServedFile file,
        Capability capability,
        RootPath path,
        OpenOptions options,
        IDisposable share
    )
    {
        var open = new OpenFile(file, path) { Attributes = new OpenAttributes(gateway, capability) };
        open.File.Share?.Dispose(); // Release the share held for the previous connection.
        open.File.Share = share;
        var handle = (uint)Interlocked.Increment(ref _lastHandle);
        _files[handle] = open;
        return Reply.Opened(handle, options.HasFlag(OpenOptions.ReturnStat) ? StatText.Of(open.File) : null);
    }

    private static bool IsReopening(OpenOptions options) => (options & OpenOptions.FirstOnly) == 0;

    private static bool HasChanged(RootPath path, OpenOptions options) =>
        IsReopening(options) && path.OriginalOptions != OpenOptions.None;
}
