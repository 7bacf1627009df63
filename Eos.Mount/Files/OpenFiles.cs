using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>The file handle for one <c>open</c> call.</summary>
internal sealed record Handle(ulong Id, OpenFile File, StoredReader Reader, bool Writes)
{
    public EosClient Client => Reader.Client;

    /// <summary>The access rights, which are empty if a request uses the file without a descriptor.</summary>
    public Rights Rights => (File.Readers.Contains(Reader) ? Rights.Read : default) | (Writes ? Rights.Write : default);

    /// <summary>Whether the file was opened for appending.</summary>
    public bool Appends { get; init; }

    public bool ReadsAndAppends => Appends && Rights.HasFlag(Rights.Read);

    /// <summary>Whether nothing else uses the file. Other opens and closes can change this at any await.</summary>
    public bool IsLastUser => File.Users == 1;

    /// <summary>A reader that leaves the file to others changes nothing, and must not wait for their reads.</summary>
    public bool CommitsOnClose => Writes || IsLastUser;

    /// <summary>Whether the handle is recorded in the journal.</summary>
    public bool IsJournaled { get; set; }
}

/// <summary>Tracks the open files of a mount, commits old or large changes, and renews locks and tickets.</summary>
internal sealed partial class OpenFiles(MountContext mount)
{
    /// <summary>The number of spooled bytes above which writers wait for a commit.</summary>
    private const long MaxSpooled = 1 << 30;

    private const int MaxRanges = 65_536;

    /// <summary>The max time before changes are committed, which matches the writeback delay of Linux.</summary>
    private static readonly TimeSpan MaxCommitDelay = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The idle time after which a truncate to 0, or a mode without data, is committed for others to see.
    /// </summary>
    private static readonly TimeSpan MaxIdleTruncate = TimeSpan.FromMilliseconds(500);

    private readonly HashSet<OpenFile> _files = [];
    private readonly Dictionary<ulong, Handle> _handles = [];
    private ulong _lastId;
    private long _writtenSinceCount;

    public Handle this[ulong id] => _handles[id];

    public IEnumerable<OpenFile> All => _files;

    public static Rights RightsOf(OpenFlags flags) =>
        (flags.HasFlag(OpenFlags.WriteOnly) ? default : Rights.Read)
        | ((flags & (OpenFlags.WriteOnly | OpenFlags.ReadWrite | OpenFlags.Truncate)) == 0 ? default : Rights.Write);

    /// <summary>Returns the handle, or null if it is closed.</summary>
    public Handle? Find(ulong id) => _handles.GetValueOrDefault(id);

    public Handle Open(Node node, EosClient client, OpenFlags flags)
    {
        var rights = RightsOf(flags);
        var writes = rights.HasFlag(Rights.Write);
        var appends = writes && flags.HasFlag(OpenFlags.Append);
        return Add(++_lastId, node, client, rights.HasFlag(Rights.Read), writes, appends);
    }

    /// <summary>Journals a handle that is about to be returned to the kernel.</summary>
    public void JournalHandle(Handle handle)
    {
        var reads = handle.File.Readers.Contains(handle.Reader);
        var row = new Row(
            handle.File.Node.Id,
            mount.Callers.LoginOf(handle.Client),
            reads,
            handle.Writes,
            handle.Appends
        );
        mount.Journal.Put(Table.Handles, handle.Id, Row.Codec, row);
        handle.IsJournaled = true;
    }

    /// <summary>Reopens the files that the previous worker had open.</summary>
    /// <returns>The tasks that reclaim their locks.</returns>
    public List<Task> Inherit()
    {
        foreach (var (id, row) in mount.Journal.Inherited(Table.Handles, Row.Codec))
        {
            _lastId = Math.Max(_lastId, id);
            if (mount.Nodes.Find(row.Node) is not { } node) // The file was closed in the meantime.
            {
                mount.Journal.Remove(Table.Handles, id);
                continue;
            }

            Add(id, node, mount.Callers.ClientOf(row.Login), row.Reads, row.Writes, row.Appends).IsJournaled = true;
            node.OpenedBy = uint.MaxValue; // The thread is not recorded.
        }

        var open = _files.ToDictionary(file => file.Node.Id);
        OpenFile.Inherit(mount, open);
        foreach (var writer in _handles.Values.Where(handle => handle.Writes))
            writer.File.Hold.Reclaim(writer.Client);
        return [.. FileLocks.Inherit(mount, open).Select(file => RunAndLogErrorsAsync(file, file.Locks.ReclaimAsync))];
    }

    /// <summary>
    /// Checks access to a removed file locally: the caller must have it open with that access, or be its only user.
    /// </summary>
    public void RequireEquivalentOpen(OpenFile file, EosClient caller, bool reads, bool writes, Handle? asking = null)
    {
        var others = _handles.Values.Where(one => one.File == file && one != asking).ToList();
        var own = others.FindAll(one => one.Client == caller);
        var needed = (reads ? Rights.Read : default) | (writes ? Rights.Write : default);
        var isOnlyUser = own.Count == others.Count;
        if (!isOnlyUser && !own.Exists(one => one.Rights.HasFlag(needed)))
            throw new EosException(Errno.AccessDenied, "the file was removed, and another user has it open");
    }

    /// <summary>Gets tickets for readers if the file has a writer, which may invalidate their inline data.</summary>
    public async Task HoldForReadersAsync(OpenFile file)
    {
        if (file.Users == 1 || file.Node.IsRemoved || !_handles.Values.Any(one => one.File == file && one.Writes))
            return;

        foreach (var reader in file.Readers.ToList().Where(one => file.Hold.TicketOf(one.Client) is null))
            await file.Hold.OpenAsync(reader.Client, Rights.Read);
    }

    /// <summary>Closes a handle. Errors are only logged, as the preceding <c>close</c> reports them.</summary>
    public async Task CloseAsync(Handle handle)
    {
        var file = handle.File;
        Unregister(handle);
        await RunAndLogErrorsAsync(file, () => file.Locks.ReleaseAsync(held => held.Handle == handle.Id));

        using var turn = handle.CommitsOnClose ? await file.Mutex.AcquireAsync() : null;
        handle.Reader.Dispose();
        if (handle.CommitsOnClose)
            await RunAndLogErrorsAsync(file, file.CommitAsync);

        // An open that is already waiting must not find the rejected writes or lost locks of earlier descriptors.
        if (handle.IsLastUser || LeavesFailureBehind(handle))
        {
            file.AbandonChanges();
            file.Locks.ForgetLoss();
        }

        if (handle.IsLastUser)
            await RunAndLogErrorsAsync(file, file.Locks.ReturnDelegationAsync);
        if (handle.IsLastUser)
            await RunAndLogErrorsAsync(file, file.Hold.CloseAsync);
        if (handle.IsJournaled)
            mount.Journal.Remove(Table.Handles, handle.Id);

        file.Users--;
        if (file.Users == 0)
            Discard(file);
    }

    private void Unregister(Handle handle)
    {
        _handles.Remove(handle.Id);
        if (handle.ReadsAndAppends)
            handle.File.Position.Descriptors--;
        handle.File.Readers.Remove(handle.Reader);
    }

    /// <summary>Checks whether a writer was the last descriptor of a file with rejected writes or lost locks.</summary>
    private bool LeavesFailureBehind(Handle closed)
    {
        var file = closed.File;
        var hasFailure = file.Changes is not null || file.Locks.AreLost;
        return closed.Writes && hasFailure && !file.Node.IsRemoved && !HasDescriptors(file);
    }

    private void Discard(OpenFile file)
    {
        _files.Remove(file);
        file.Node.Open = null;
        file.Node.OpenedBy = null;
        file.Locks.RemoveFromJournal();
        file.Dispose();
    }

    /// <summary>Runs an action under the file's mutex, whether or not a program has the file open.</summary>
    public async Task UseAsync(Node node, EosClient client, Func<OpenFile, Task> use)
    {
        var handle = Add(++_lastId, node, client, reads: false, writes: false);
        try
        {
            using var turn = await handle.File.Mutex.AcquireAsync();
            await use(handle.File);
        }
        finally
        {
            await CloseAsync(handle);
        }
    }

    /// <summary>Commits before a write if the spool is full, so errors fail that write. Requires the mutex.</summary>
    public async Task EnforceSpoolLimitsAsync(OpenFile file, int bytes)
    {
        if (file.Changes?.Written.All.Count >= MaxRanges)
            await file.CommitAsync();
        _writtenSinceCount += bytes;
        if (_writtenSinceCount < MaxSpooled / 64)
            return;

        _writtenSinceCount = 0;
        if (_files.Where(one => !one.Node.IsRemoved).Sum(one => one.Changes?.Written.Bytes ?? 0) > MaxSpooled)
            await file.CommitAsync();
    }

    /// <summary>Commits files to free space when the spool's disk is full. Requires the file's mutex.</summary>
    public async Task EmptySpoolAsync(OpenFile file)
    {
        await file.CommitAsync();
        foreach (var other in _files.ToList().Where(one => one is { Mutex.IsFree: true, Changes: not null }))
            await CommitAsync(other);
    }

    /// <summary>Starts the periodic commits, renewals and checks that are due.</summary>
    public IEnumerable<Task> StartDueWork()
    {
        foreach (var file in _files)
            file.Tick();

        var started = new List<Task>();
        foreach (var file in _files.Where(one => one.Locks.NeedRenewal).ToList())
            started.Add(RunAndLogErrorsAsync(file, file.Locks.RenewAsync));
        foreach (var file in _files.Where(IsOverdue).ToList())
            started.Add(CommitAsync(file));
        foreach (var file in _files.Where(one => one.Hold.NeedsCheck).ToList())
            started.Add(RunAndLogErrorsAsync(file, file.Hold.CheckDelegationAsync));
        started.AddRange(RenewHolds(file => file.Hold.NeedsRenewal));
        return started;
    }

    /// <summary>Reports open files to the gateway before the directory leases that covered them expire.</summary>
    public Task ReportOpensAsync() =>
        Task.WhenAll(RenewHolds(file => file.Hold.IsUnreported || file.Position.IsUnwatched));

    /// <summary>Commits all changes and releases all locks when the mount stops.</summary>
    public Task CloseAllAsync() => Task.WhenAll(_handles.Values.ToList().Select(CloseAsync));

    /// <summary>Keeps the writes that are still uncommitted when the mount exits.</summary>
    public void KeepChanges()
    {
        foreach (var file in _files)
            file.KeepChanges();
    }

    private static bool IsOverdue(OpenFile file) =>
        file is { Mutex.IsFree: true, AwaitsRestOfAppend: false, Node.IsRemoved: false, Changes: { } changes }
        && (SystemClock.Instance.Now - changes.WaitingSince > MaxCommitDelay || IsAwaitedByOthers(file, changes));

    /// <summary>Checks for an idle truncate or writes without a delegation, unless their commit has failed.</summary>
    private static bool IsAwaitedByOthers(OpenFile file, Changes changes) =>
        changes.Modified >= changes.WaitingSince
        && (
            (file.Hold.WritesThrough && changes.Written.Bytes > 0)
            || (
                (changes.EmptiedVersion is not null || !changes.HasData)
                && SystemClock.Instance.Now - changes.Modified > MaxIdleTruncate
            )
        );

    private bool HasDescriptors(OpenFile file) => _handles.Values.Any(one => one.File == file && one.IsJournaled);

    private Handle Add(ulong id, Node node, EosClient client, bool reads, bool writes, bool appends = false)
    {
        var file = node.Open ??= new OpenFile(node, mount);
        _files.Add(file);
        file.Users++;
        var handle = new Handle(id, file, new StoredReader(node, client), writes) { Appends = appends };
        if (reads)
            file.Readers.Add(handle.Reader);
        file.Position.Descriptors += handle.ReadsAndAppends ? 1 : 0;
        return _handles[id] = handle;
    }

    private IEnumerable<Task> RenewHolds(Predicate<OpenFile> isDue) =>
        _handles
            .Values.Where(handle => handle.IsJournaled && isDue(handle.File))
            .GroupBy(handle => handle.File)
            .ToList()
            .Select(RenewAsync);

    private Task RenewAsync(IGrouping<OpenFile, Handle> handles)
    {
        var users = handles.GroupBy(
            handle => handle.Client,
            (client, own) => (client, own.Aggregate(Rights.None, (all, one) => all | one.Rights))
        );
        return RunAndLogErrorsAsync(handles.Key, () => handles.Key.Hold.RenewAsync([.. users]));
    }

    private async Task CommitAsync(OpenFile file)
    {
        using var turn = await file.Mutex.AcquireAsync();
        await RunAndLogErrorsAsync(file, file.CommitAsync);
    }

    private async Task RunAndLogErrorsAsync(OpenFile file, Func<Task> act)
    {
        try
        {
            await act();
        }
        catch (Exception failure) when (failure is EosException or IOException)
        {
            mount.Log(ErrorText.WithPath(file.Path, failure.Message));
        }
    }

    [Wire("mount-handle")]
    private sealed partial record Row(
        [Field(1)] ulong Node,
        [Field(2)] Login Login,
        [Field(3)] bool Reads,
        [Field(4)] bool Writes,
        [Field(5)] bool Appends
    ) { }
}
