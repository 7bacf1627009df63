using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>A file lock that a local process holds.</summary>
/// <param name="Owner">The kernel's lock owner id, which identifies a process or an open file.</param>
/// <param name="Handle">The file handle through which the lock was taken.</param>
internal sealed record LocalLock(RangeLock Range, ulong Owner, ulong Handle, uint Pid)
{
    public static readonly Shape<LocalLock> Codec = new(
        "mount-lock",
        (v, w) =>
        {
            w.Part(1, RangeLock.Codec, v.Range);
            w.UInt(2, v.Owner);
            w.UInt(3, v.Handle);
            w.UInt(4, v.Pid);
        },
        r => new LocalLock(r.Part(1, RangeLock.Codec), r.UInt(2), r.UInt(3), r.UInt32(4))
    );
}

/// <summary>
/// Manages the locks on an open file. The mount resolves local conflicts and claims the combined locks from the server.
/// Changes are committed before an unlock, and cached data is revalidated after a lock is acquired.
/// </summary>
internal sealed class FileLocks(OpenFile file, MountParts parts)
{
    private readonly Turns _changes = new();

    /// <summary>Serializes lock claims, so that a renewal cannot undo a change.</summary>
    private readonly Turns _claims = new();

    private ImmutableList<LocalLock> _held = [];
    private ImmutableArray<RangeLock> _claimed = [];
    private Instant _claimedAt;
    private EosClient? _holder;
    private bool _areLost;

    public bool NeedRenewal => _claims.IsFree && IsOld;

    private bool IsOld => !_claimed.IsEmpty && SystemClock.Instance.Now - _claimedAt > LockClaim.Life / 3;

    /// <summary>Restores the locks of open files from the previous worker.</summary>
    /// <returns>The files for which <see cref="ReclaimAsync"/> must be called.</returns>
    public static List<OpenFile> Inherit(MountParts parts, Dictionary<ulong, OpenFile> open)
    {
        var locked = new List<OpenFile>();
        foreach (var (id, row) in parts.Journal.Inherited(Table.Locks, Row.Codec))
        {
            if (!open.TryGetValue(id, out var file))
            {
                parts.Journal.Remove(Table.Locks, id);
                continue;
            }

            file.Locks._held = [.. row.Held];
            file.Locks._claimed = RangesOf(row.Held);
            file.Locks._holder = parts.Callers.ClientOf(row.Holder);
            file.Locks._areLost = row.AreLost;
            locked.Add(file);
        }

        return locked;
    }

    /// <summary>Resends a claim that the previous worker may not have finished. Throws EIO if it expired.</summary>
    public async Task ReclaimAsync()
    {
        using var turn = await _claims.TakeAsync();
        if (!_areLost)
            await SendAsync(_claimed);
        RefuseIfLost();
    }

    /// <summary>Claims the locks of a file that has just received a name, so that they apply to other mounts.</summary>
    public Task PublishAsync()
    {
        _claimed = [];
        return ClaimAsync(_held);
    }

    /// <summary>Removes the locks of a closed file from the journal.</summary>
    public void Forget()
    {
        if (_holder is not null)
            parts.Journal.Remove(Table.Locks, file.Node.Id);
    }

    /// <summary>Returns a lock that conflicts with the requested one, or null if there is none.</summary>
    public async Task<LocalLock?> FindConflictAsync(EosClient client, LocalLock wanted)
    {
        if (FindLocalConflict(wanted) is { } local)
            return local;
        if (file.Node.IsRemoved)
            return null;

        var path = await parts.Finder.LocateAsync(file.Node, client);
        var others = await client.AskAsync<Locks>(head => new ReadLocks(head, path, parts.Mount), default);
        return others.Held.FirstOrDefault(wanted.Range.Excludes) is { } range ? new LocalLock(range, 0, 0, 0) : null;
    }

    /// <summary>Acquires a lock. Returns false if a conflicting lock is held.</summary>
    public async Task<bool> TryTakeAsync(EosClient client, LocalLock wanted)
    {
        using var turn = await _changes.TakeAsync();
        RefuseIfLost();
        if (FindLocalConflict(wanted) is not null)
            return false;

        var next = Without(wanted).Add(wanted);
        if (wanted.Range.Kind is LockKind.Read or LockKind.Shared || _held.IsEmpty)
            await CommitAsync();
        var before = _holder;
        try
        {
            _holder = client;
            await ClaimAsync(next);
        }
        catch (EosException refused)
        {
            _holder = before ?? client;
            if (refused.Why == Errno.TryAgain)
                return false;
            throw;
        }

        Hold(next);
        await RefreshAsync(client);
        return true;
    }

    /// <summary>Releases the owner's locks in a range, even if the preceding commit fails.</summary>
    public Task ReleaseAsync(LocalLock range) => ReleaseAsync(() => Without(range));

    public Task ReleaseAsync(Predicate<LocalLock> ends) => ReleaseAsync(() => _held.RemoveAll(ends));

    /// <summary>Renews the locks if they are due. Fails with EIO if another mount may have locked the file.</summary>
    public async Task ConfirmAsync()
    {
        if (IsOld)
        {
            using var turn = await _claims.TakeAsync();
            if (IsOld)
                await SendAsync(_claimed);
        }

        RefuseIfLost();
    }

    public void RefuseIfLost()
    {
        if (_areLost)
            throw new EosException(
                Errno.InputOutput,
                "the file's locks were not renewed in time; writes are rejected until it is closed"
            );
    }

    private async Task ReleaseAsync(Func<ImmutableList<LocalLock>> rest)
    {
        if (_held.IsEmpty && _changes.IsFree)
            return;

        using var turn = await _changes.TakeAsync();
        var next = rest();
        if (next.SequenceEqual(_held))
            return;

        try
        {
            await CommitAsync();
        }
        finally
        {
            Hold(next);
            await ClaimAsync(next);
        }
    }

    private static ImmutableArray<RangeLock> RangesOf(IEnumerable<LocalLock> locks) =>
        [.. locks.Select(one => one.Range).Distinct()];

    private void Hold(ImmutableList<LocalLock> locks)
    {
        _held = locks;
        var row = new Row([.. locks], parts.Callers.LoginOf(_holder!), _areLost);
        parts.Journal.Put(Table.Locks, file.Node.Id, Row.Codec, row);
        parts.Save();
    }

    private async Task CommitAsync()
    {
        using var turn = await file.Turns.TakeAsync();
        await file.CommitAsync();
        await file.Hold.ReturnAsync();
    }

    private async Task RefreshAsync(EosClient client)
    {
        var node = file.Node;
        if (node.IsRemoved || await TryLocateAsync(client) is null || Node.IsSameVersion(node.Cached, node.Stored))
            return;

        node.Cached = node.Stored;
        await parts.Channel.ExpireBytesAsync(node.Id);
    }

    private async Task ClaimAsync(ImmutableList<LocalLock> locks)
    {
        using var turn = await _claims.TakeAsync();
        var ranges = RangesOf(locks);
        if (_areLost || ranges.SequenceEqual(_claimed))
            return;

        var isRelease = ranges.IsEmpty;
        try
        {
            await SendAsync(ranges);
        }
        finally
        {
            if (isRelease)
                _claimed = []; // If the server did not receive the release, the locks expire.
        }

        RefuseIfLost();
    }

    /// <summary>Sends a lock claim. A removed file needs none, because no other mount can lock it.</summary>
    private async Task SendAsync(ImmutableArray<RangeLock> ranges)
    {
        var claim = new LockClaim(parts.Mount, ranges, IsRenewal: !_claimed.IsEmpty && !ranges.IsEmpty);
        var sentAt = SystemClock.Instance.Now;
        var path = file.Node.IsRemoved ? null : await PathAsync();
        var retries = new Retries(_holder!);
        while (path is not null)
        {
            try
            {
                await _holder!.AskAsync<Done>(
                    head => new HoldLocks(head, path, Node.FileInodeOf(file.Node.Stored), claim),
                    default
                );
                break;
            }
            catch (EosException moved) when (moved.Why is Errno.Stale or Errno.NoEntry or Errno.NotADirectory)
            {
                await retries.AfterAsync(moved);
                path = await TryLocateAsync(_holder!);
            }
            catch (EosException late) when (late.Why == Errno.TimedOut)
            {
                _areLost = true;
                _claimed = [];
                Hold(_held);
                return;
            }
        }

        _claimed = ranges;
        _claimedAt = sentAt;

        async Task<string?> PathAsync() =>
            NodeTable.PathOf(file.Node) is null ? await TryLocateAsync(_holder!) : Address.Of(file.Node).Path;
    }

    private async Task<string?> TryLocateAsync(EosClient client)
    {
        try
        {
            return await parts.Finder.LocateAsync(file.Node, client);
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            return null;
        }
    }

    public LocalLock? FindLocalConflict(LocalLock wanted) =>
        _held.Find(held => held.Owner != wanted.Owner && held.Range.Excludes(wanted.Range));

    /// <summary>Returns the held locks, minus the given lock's range for its owner.</summary>
    private ImmutableList<LocalLock> Without(LocalLock cut)
    {
        return
        [
            .. _held.SelectMany(held =>
                held.Owner == cut.Owner && held.Range.Overlaps(cut.Range) ? Beside(held) : [held]
            ),
        ];

        IEnumerable<LocalLock> Beside(LocalLock held)
        {
            var before = held.Range with { Last = cut.Range.First - 1 };
            var behind = held.Range with { First = cut.Range.Last + 1 };
            if (held.Range.First < cut.Range.First)
                yield return held with
                {
                    Range = before,
                };
            if (held.Range.Last > cut.Range.Last)
                yield return held with
                {
                    Range = behind,
                };
        }
    }

    private sealed record Row(ImmutableArray<LocalLock> Held, Login Holder, bool AreLost)
    {
        public static readonly Shape<Row> Codec = new(
            "mount-locks",
            (v, w) =>
            {
                w.Parts(1, LocalLock.Codec, v.Held);
                w.Part(2, Login.Codec, v.Holder);
                w.Flag(3, v.AreLost);
            },
            r => new Row(r.Parts(1, LocalLock.Codec), r.Part(2, Login.Codec), r.Flag(3))
        );
    }
}
