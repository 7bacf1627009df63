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
internal sealed class FileLocks(OpenFile file, MountContext mount)
{
    private readonly AsyncFifoMutex _changeMutex = new();

    /// <summary>Serializes lock claims, so that a renewal cannot undo a change.</summary>
    private readonly AsyncFifoMutex _claimMutex = new();

    private ImmutableList<LocalLock> _held = [];
    private ImmutableArray<RangeLock> _claimed = [];
    private Instant _claimedAt;
    private EosClient? _holder;

    /// <summary>Whether the server has recorded the last claim, which it does not for a removed file.</summary>
    private bool _isRecorded;

    /// <summary>Whether another mount has taken a conflicting lock while this one was silent.</summary>
    public bool AreLost { get; private set; }

    public bool NeedRenewal => _claimMutex.IsFree && IsRenewalDue;

    private bool IsRenewalDue => !_claimed.IsEmpty && SystemClock.Instance.Now - _claimedAt > LockClaim.Lifetime / 3;

    /// <summary>Restores the locks of open files from the previous worker.</summary>
    /// <returns>The files for which <see cref="ReclaimAsync"/> must be called.</returns>
    public static List<OpenFile> Inherit(MountContext parts, Dictionary<ulong, OpenFile> open)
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
            file.Locks.AreLost = row.AreLost;
            locked.Add(file);
        }

        return locked;
    }

    /// <summary>Resends a claim that the previous worker may not have finished. Throws EIO if it expired.</summary>
    public async Task ReclaimAsync()
    {
        using var turn = await _claimMutex.AcquireAsync();
        if (!AreLost)
            await SendClaimAsync(_claimed);
        ThrowIfLost();
    }

    /// <summary>Claims the locks of a file that has just received a name, so that they apply to other mounts.</summary>
    public Task PublishAsync()
    {
        _claimed = [];
        return ClaimAsync(_held);
    }

    /// <summary>Allows writes again, after all descriptors that had lost their locks are closed.</summary>
    public void ForgetLoss()
    {
        if (!AreLost)
            return;
        AreLost = false;
        SaveLocks([]);
    }

    /// <summary>Removes the locks of a closed file from the journal.</summary>
    public void RemoveFromJournal()
    {
        if (_holder is not null)
            mount.Journal.Remove(Table.Locks, file.Node.Id);
    }

    /// <summary>Returns a lock that conflicts with the requested one, or null if there is none.</summary>
    public async Task<LocalLock?> FindConflictAsync(EosClient client, LocalLock wanted)
    {
        if (FindLocalConflict(wanted) is { } local)
            return local;
        if (file.Node.IsRemoved)
            return null;

        var path = await mount.Locator.LocateAsync(file.Node, client);
        var others = await client.AskAsync<Locks>(head => new ReadLocks(head, path, mount.MountId), default);
        return others.Held.FirstOrDefault(wanted.Range.ConflictsWith) is { } range
            ? new LocalLock(range, 0, 0, 0)
            : null;
    }

    /// <summary>Acquires a lock. Returns false if a conflicting lock is held.</summary>
    public async Task<bool> TryAcquireAsync(EosClient client, LocalLock wanted)
    {
        using var turn = await _changeMutex.AcquireAsync();
        ThrowIfLost();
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

        SaveLocks(next);
        await RefreshAsync(client);
        return true;
    }

    /// <summary>Releases the owner's locks in a range, even if the preceding commit fails.</summary>
    public Task ReleaseAsync(LocalLock range) => ReleaseAsync(() => Without(range));

    public Task ReleaseAsync(Predicate<LocalLock> ends) => ReleaseAsync(() => _held.RemoveAll(ends));

    /// <summary>Renews the locks if they are due. Fails with EIO if another mount may have locked the file.</summary>
    public async Task ConfirmAsync()
    {
        if (IsRenewalDue)
        {
            using var turn = await _claimMutex.AcquireAsync();
            if (IsRenewalDue)
                await SendClaimAsync(_claimed);
        }

        ThrowIfLost();
    }

    public void ThrowIfLost()
    {
        if (AreLost)
            throw new EosException(
                Errno.InputOutput,
                "the file's locks were not renewed in time; writes are rejected until it is closed"
            );
    }

    private async Task ReleaseAsync(Func<ImmutableList<LocalLock>> rest)
    {
        if (_held.IsEmpty && _changeMutex.IsFree)
            return;

        using var turn = await _changeMutex.AcquireAsync();
        var next = rest();
        if (next.SequenceEqual(_held))
            return;

        try
        {
            await CommitAsync();
        }
        finally
        {
            SaveLocks(next);
            await ClaimAsync(next);
        }
    }

    private static ImmutableArray<RangeLock> RangesOf(IEnumerable<LocalLock> locks) =>
        [.. locks.Select(one => one.Range).Distinct()];

    private void SaveLocks(ImmutableList<LocalLock> locks)
    {
        _held = locks;
        var row = new Row([.. locks], mount.Callers.LoginOf(_holder!), AreLost);
        mount.Journal.Put(Table.Locks, file.Node.Id, Row.Codec, row);
        mount.Save();
    }

    private async Task CommitAsync()
    {
        using var turn = await file.Mutex.AcquireAsync();
        await file.CommitAsync();
        await file.Hold.ReturnDelegationAsync();
    }

    /// <summary>Revalidates the file's name, attributes and data, which the last holder may have changed.</summary>
    private async Task RefreshAsync(EosClient client)
    {
        var node = file.Node;
        if (!node.IsRemoved && !await mount.Locator.IsAtItsNameAsync(node, client))
        {
            mount.Nodes.ForgetNames(node);
            await file.Hold.DetectRemovalAsync(client);
        }

        mount.Channel.InvalidateAttributes(node.Id);
        await KernelNames.AwaitInvalidationAsync(node);
        if (node.IsRemoved || Node.IsSameVersion(node.Cached, node.Stored))
            return;

        node.Cached = node.Stored;
        await mount.Channel.InvalidateDataAsync(node.Id);
    }

    private async Task ClaimAsync(ImmutableList<LocalLock> locks)
    {
        using var turn = await _claimMutex.AcquireAsync();
        var ranges = RangesOf(locks);
        if (AreLost || ranges.SequenceEqual(_claimed))
            return;

        var isRelease = ranges.IsEmpty;
        try
        {
            await SendClaimAsync(ranges);
        }
        finally
        {
            if (isRelease)
                _claimed = []; // If the server did not receive the release, the locks expire.
        }

        ThrowIfLost();
    }

    /// <summary>Sends a lock claim. A removed file needs none, because no other mount can lock it.</summary>
    private async Task SendClaimAsync(ImmutableArray<RangeLock> ranges)
    {
        var claim = new LockClaim(mount.MountId, ranges, IsRenewal: !_claimed.IsEmpty && !ranges.IsEmpty);
        var sentAt = SystemClock.Instance.Now;
        var path = file.Node.IsRemoved ? null : await PathAsync();
        var retries = new TransferRetryPolicy(_holder!);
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
                await retries.DelayOrThrowAsync(moved);
                path = await TryLocateAsync(_holder!);
            }
            catch (EosException late) when (late.Why == Errno.TimedOut)
            {
                Lose();
                return;
            }
        }

        // Whoever removed the file while the locks were expired may have taken them first.
        var isRemovedElsewhere = path is null && file.Node is not { IsRemoved: true, IsRemovedElsewhere: false };
        if (
            isRemovedElsewhere
            && _isRecorded
            && claim.IsRenewal
            && SystemClock.Instance.Now - _claimedAt > LockClaim.Lifetime - TimeSpan.FromSeconds(1)
        )
            Lose();
        else
            (_claimed, _claimedAt, _isRecorded) = (ranges, sentAt, path is not null);

        void Lose()
        {
            (AreLost, _claimed) = (true, []);
            SaveLocks(_held);
        }

        async Task<string?> PathAsync() =>
            NodeTable.PathOf(file.Node) is null ? await TryLocateAsync(_holder!) : Address.Of(file.Node).Path;
    }

    private async Task<string?> TryLocateAsync(EosClient client)
    {
        try
        {
            return await mount.Locator.LocateAsync(file.Node, client);
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            return null;
        }
    }

    public LocalLock? FindLocalConflict(LocalLock wanted) =>
        _held.Find(held => held.Owner != wanted.Owner && held.Range.ConflictsWith(wanted.Range));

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
