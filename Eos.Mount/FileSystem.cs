using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Dispatches FUSE requests to their handlers. It runs on one thread at a time and needs no locks.</summary>
internal sealed class FileSystem
{
    private readonly MountContext _mount;
    private readonly OpenFiles _files;
    private readonly NodeEvictor _evictor;
    private readonly KilledCallers _killed;
    private readonly RouteNotices _routes;
    private readonly TopFolderRequests? _top;
    private readonly Dictionary<Opcode, Func<FuseRequest, Task>> _handlers;
    private readonly HashSet<Task> _work = [];
    private bool _isStopping;

    public FileSystem(MountContext parts)
    {
        _mount = parts;
        parts.Channel.BeforeResponse = Save;
        parts.Nodes.OnNameChanged = parts.Names.OnNameChanged;
        _evictor = new NodeEvictor(parts);
        _top = parts.Top is { } top ? new TopFolderRequests(parts, top) : null;
        _files = new OpenFiles(parts);
        _killed = new KilledCallers(parts.PendingRequests);
        _routes = new RouteNotices(parts.Log, BootClock.Instance);
        Waits = new LongWaits(parts, _files);
        var opens = new FileRequests(parts, _files);
        var lookups = new LookupRequests(parts);
        var names = new NameRequests(parts, _files, opens, lookups);
        var removals = new RemovalRequests(parts, _files);
        var attributes = new AttributeRequests(parts);
        var extended = new ExtendedRequests(parts);
        var directories = new DirectoryRequests(parts);
        _handlers = new()
        {
            [Opcode.Lookup] = lookups.LookupAsync,
            [Opcode.MakeDirectory] = names.MakeDirectoryAsync,
            [Opcode.MakeNode] = names.MakeNodeAsync,
            [Opcode.MakeSymbolicLink] = names.MakeSymbolicLinkAsync,
            [Opcode.Link] = names.LinkAsync,
            [Opcode.Create] = names.CreateAsync,
            [Opcode.CreateUnnamed] = names.CreateUnnamedAsync,
            [Opcode.Unlink] = removals.UnlinkAsync,
            [Opcode.RemoveDirectory] = removals.RemoveDirectoryAsync,
            [Opcode.Rename] = removals.RenameAsync,
            [Opcode.RenameWithFlags] = removals.RenameAsync,
            [Opcode.GetAttributes] = attributes.GetAsync,
            [Opcode.SetAttributes] = new SetAttributeRequests(parts, _files).SetAsync,
            [Opcode.Access] = attributes.AccessAsync,
            [Opcode.ReadLink] = attributes.ReadLinkAsync,
            [Opcode.StatFilesystem] = attributes.StatFilesystemAsync,
            [Opcode.GetExtended] = extended.GetAsync,
            [Opcode.ListExtended] = extended.ListAsync,
            [Opcode.SetExtended] = extended.SetAsync,
            [Opcode.RemoveExtended] = extended.RemoveAsync,
            [Opcode.OpenDirectory] = directories.OpenAsync,
            [Opcode.ReadDirectory] = directories.ReadAsync,
            [Opcode.ReleaseDirectory] = directories.ReleaseAsync,
            [Opcode.Open] = opens.OpenAsync,
            [Opcode.Read] = opens.ReadAsync,
            [Opcode.Write] = opens.WriteAsync,
            [Opcode.Allocate] = opens.AllocateAsync,
            [Opcode.Seek] = opens.SeekAsync,
            [Opcode.Flush] = opens.FlushAsync,
            [Opcode.Sync] = opens.SyncAsync,
            [Opcode.Release] = opens.ReleaseAsync,
            [Opcode.GetLock] = opens.GetLockAsync,
            [Opcode.SetLock] = opens.SetLockAsync,
            [Opcode.AwaitLock] = opens.SetLockAsync,
        };
    }

    public LongWaits Waits { get; }

    /// <summary>Resumes from the state of the previous worker.</summary>
    public void TakeOver()
    {
        foreach (var task in _files.Inherit())
            Track(task);
        if (_mount.PendingRequests.TakeOver() is > 0 and var failed)
            _mount.Log(
                $"{failed} calls failed when the previous worker exited, because this kernel cannot resend them"
            );
    }

    /// <inheritdoc cref="OpenFiles.ReportOpensAsync"/>
    public Task ReportOpensAsync() => _files.ReportOpensAsync();

    public Task AwaitWorkAsync() => Task.WhenAll(_work);

    public void Dispatch(FuseRequest request)
    {
        switch (request.Opcode)
        {
            case Opcode.Forget:
                Forget(request.Node, request.U64());
                break;
            case Opcode.ForgetMany:
                for (var left = (uint)request.U64(); left > 0; left--)
                    Forget(request.U64(), request.U64());
                break;
            case Opcode.Interrupt:
                _mount.PendingRequests.Interrupt(request.U64());
                break;
            default:
                Track(ServeAsync(request));
                _killed.OnStarted(request);
                return;
        }

        request.Dispose();
    }

    public void Tick()
    {
        _killed.Tick();
        Waits.Tick();
        foreach (var task in _files.StartDueWork())
            Track(task);
        Track(_mount.Callers.CloseUnusedAsync());
        _evictor.Evict();
        _mount.Names.RemoveExpired();
        _mount.Save();
    }

    /// <summary>Rejects further requests and commits all written data.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        foreach (var request in _mount.PendingRequests.Running)
            request.IsInterrupted = true;
        await AwaitWorkAsync();
        await _files.CloseAllAsync();
    }

    /// <inheritdoc cref="OpenFiles.KeepChanges"/>
    public void KeepChanges() => _files.KeepChanges();

    private static bool NeedsCaller(Opcode opcode) =>
        opcode
            is not (
                Opcode.ReadDirectory
                or Opcode.ReleaseDirectory
                or Opcode.Read
                or Opcode.Write
                or Opcode.Allocate
                or Opcode.Seek
                or Opcode.Flush
                or Opcode.Sync
                or Opcode.Release
                or Opcode.GetLock
                or Opcode.SetLock
                or Opcode.AwaitLock
            );

    private void Forget(ulong inode, ulong lookups)
    {
        _mount.Nodes.Forget(inode, lookups);
        _mount.TemporaryInodes.Forget(inode);
    }

    private void Save(FuseRequest request, int code, ReadOnlySpan<byte> body)
    {
        NodeRow.JournalChanges(_mount.Nodes, _mount.Journal);
        _mount.Names.OnResponse(request, (Errno)(-code));
        _mount.PendingRequests.Save(request, code, body);
    }

    private void Track(Task task)
    {
        if (task.IsCompletedSuccessfully)
            return;

        _work.Add(task);
        _ = task.ContinueWith(Untrack, TaskScheduler.Current);
    }

    private void Untrack(Task task)
    {
        _work.Remove(task);
        if (task.Exception?.InnerException is { } failure and not EosException)
            _mount.LogError(failure, "background work failed");
    }

    /// <summary>Runs a request's handler, and replies with success if the handler has not replied.</summary>
    private async Task ServeAsync(FuseRequest request)
    {
        _mount.PendingRequests.Begin(request);
        _mount.Names.OnRequest(request);
        try
        {
            if (_handlers.ContainsKey(request.Opcode) && NeedsCaller(request.Opcode))
                request.Caller = await _mount.Callers.FindAsync(request);
            if (_isStopping)
                request.Fail(Errno.InputOutput);
            else if (_handlers.TryGetValue(request.Opcode, out var handle))
                await (_top?.ServeAsync(request, handle) ?? handle(request));
            else
                request.Fail(Errno.NotImplemented);
            request.Respond();
        }
        catch (Exception failure)
        {
            var why = ErrnoOf(request.Opcode, failure);
            var text = failure is EosException ? failure.Message : $"{failure}";
            if (why == Errno.InputOutput || request.Opcode is Opcode.Flush or Opcode.Sync or Opcode.Write)
                _mount.Log($"{request.Opcode} of process {request.Pid}: {text}");
            if (failure is RoutedException routed)
                _routes.Add(routed);
            if (why == Errno.Stale)
            {
                await _mount.Names.DelayRetryAsync(request, _mount.Nodes.Find(request.Node));
                _mount.Leases.InvalidateAll(); // The kernel retries the lookup only once, so the result must be fresh.
            }

            request.Fail(why);
        }
        finally
        {
            _mount.PendingRequests.End(request);
            request.Dispose();
            _mount.Names.StartInvalidations();
        }
    }

    /// <summary>
    /// Maps an exception to an errno. The server's EPERM becomes EACCES as in POSIX, except for <c>setattr</c> and
    /// <c>link</c>. ENOSYS is avoided because the kernel would disable the operation.
    /// </summary>
    private static Errno ErrnoOf(Opcode opcode, Exception failure) =>
        failure switch
        {
            EosException { Why: Errno.NotPermitted } when opcode is not (Opcode.SetAttributes or Opcode.Link) =>
                Errno.AccessDenied,
            EosException { Why: Errno.NotImplemented or Errno.None } => Errno.InputOutput,
            EosException refusal => refusal.Why,
            IOException { HResult: (int)Errno.NoSpace or (int)Errno.QuotaExceeded } => Errno.NoSpace,
            _ => Errno.InputOutput,
        };
}
