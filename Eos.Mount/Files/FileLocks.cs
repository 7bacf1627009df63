using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Manages the locks on an open file. The mount resolves local conflicts and claims the combined locks from the server.
/// Changes are committed before an unlock, and cached data is revalidated after a lock is acquired. Locks within a
/// <see cref="LockDelegation"/> need no claim.
/// </summary>
internal sealed partial class FileLocks(OpenFile file, MountContext mount)
{
    private readonly AsyncFifoMutex _changeMutex = new();

    /// <summary>Serializes lock claims, so that a renewal cannot undo a change.</summary>
    private readonly AsyncFifoMutex _claimMutex = new();

    private readonly LockDelegation _delegation = new(file.Node, mount);
    private readonly LockedFileCache _cache = new(file, mount);
    private ImmutableList<LocalLock> _held = [];

    /// <summary>The locks that the server protects, either one by one or through the delegation.</summary>
    private ImmutableArray<RangeLock> _claimed = [];

    private Instant _claimedAt;
    private EosClient? _holder;

    /// <summary>Whether the server has recorded the last claim, which it does not for a removed file.</summary>
    private bool _isRecorded;

    /// <summary>Whether another mount has taken a conflicting lock while this one was silent.</summary>
    public bool AreLost { get; private set; }

    public bool HasWriteLock => _held.Exists(held => held.Range.Kind == LockKind.Write);

    public bool NeedRenewal =>
        _claimMutex.IsFree && (IsRenewalDue || (_delegation.MayBeStored && (IsClaimOld || !_delegation.IsWatched)));

    private bool IsRenewalDue => !_claimed.IsEmpty && IsClaimOld;

    private bool IsClaimOld => SystemClock.Instance.Now - _claimedAt > LockClaim.Lifetime / 3;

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
            await SendClaimAsync(_claimed, mayDelegate: false);
        ThrowIfLost();
    }

    /// <summary>Claims the locks of a file that has just received a name, so that they apply to other mounts.</summary>
    public Task PublishAsync()
    {
        _claimed = [];
        _delegation.Suspend();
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
        if (file.Node.IsRemoved || IsDelegated([wanted.Range]))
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
        var wasDelegated = IsDelegated(RangesOf(next));
        try
        {
            _holder = client;
            await ClaimAsync(next, mayDelegate: true);
        }
        catch (EosException refused)
        {
            _holder = before ?? client;
            if (refused.Why != Errno.TryAgain)
                throw;
            _delegation.RecordConflict();
            return false;
        }

        var previous = _held;
        SaveLocks(next);
        _delegation.RecordLock();
        try
        {
            if (_delegation.IsGranted && !wasDelegated)
                await _cache.AcquireLeasesAsync(client);
            await _cache.RevalidateAsync(client, usesLeases: _delegation.IsGranted);
        }
        catch (EosException) when (IsDelegated(RangesOf(previous)))
        {
            // The server would have refused a claim too, for example because the user is banned.
            _holder = before ?? client;
            await ClaimAsync(previous);
            SaveLocks(previous);
            throw;
        }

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
                await SendClaimAsync(_claimed, _delegation.IsGranted);
        }

        ThrowIfLost();
    }

    /// <summary>Renews the locks and the delegation if they are due, and answers a recall.</summary>
    public async Task RenewAsync()
    {
        using (await _claimMutex.AcquireAsync())
        {
            if (IsRenewalDue || (_delegation.IsGranted && IsClaimOld))
                await SendClaimAsync(_claimed, _delegation.IsGranted);
            else
                await _delegation.CheckAsync(_holder!);
        }

        if (!_delegation.IsGranted)
            await ReturnDelegationAsync();
        ThrowIfLost();
    }

    /// <summary>Replaces the delegation with the actual locks. If that fails, the delegation expires.</summary>
    public async Task ReturnDelegationAsync()
    {
        using var turn = await _claimMutex.AcquireAsync();
        try
        {
            if (_delegation.MayBeStored)
                await SendClaimAsync(_claimed, mayDelegate: false);
        }
        finally
        {
            _delegation.MayBeStored = false;
        }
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

    private bool IsDelegated(ImmutableArray<RangeLock> ranges) => !IsClaimOld && _delegation.Covers(ranges);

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

    private async Task ClaimAsync(ImmutableList<LocalLock> locks, bool mayDelegate = false)
    {
        using var turn = await _claimMutex.AcquireAsync();
        var ranges = RangesOf(locks);
        if (AreLost || ranges.SequenceEqual(_claimed))
            return;
        if (IsDelegated(ranges))
        {
            _claimed = ranges;
            return;
        }

        var isRelease = ranges.IsEmpty;
        try
        {
            await SendClaimAsync(ranges, mayDelegate || _delegation.IsGranted);
        }
        finally
        {
            if (isRelease)
                _claimed = []; // If the server did not receive the release, the locks expire.
        }

        ThrowIfLost();
    }

    /// <summary>Sends a lock claim. A removed file needs none, because no other mount can lock it.</summary>
    private async Task SendClaimAsync(ImmutableArray<RangeLock> ranges, bool mayDelegate)
    {
        var claim = new LockClaim(mount.MountId, ranges, IsRenewal: !_claimed.IsEmpty && !ranges.IsEmpty)
        {
            Delegation = mayDelegate ? _delegation.Propose(ranges) : [],
        };
        _delegation.Suspend();
        _delegation.MayBeStored |= !claim.Delegation.IsEmpty;
        var sentAt = SystemClock.Instance.Now;
        var path = file.Node.IsRemoved ? null : await PathAsync();
        var retries = MountRetries.For(_holder!);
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
        await _delegation.OnClaimedAsync(_holder!, path is null ? [] : claim.Delegation);

        void Lose()
        {
            (AreLost, _claimed) = (true, []);
            _delegation.MayBeStored = false;
            SaveLocks(_held);
        }

        async Task<string?> PathAsync() =>
            NodeTable.PathOf(file.Node) is null ? await TryLocateAsync(_holder!) : Address.Of(file.Node).Path;
    }

    private async Task<string?> TryLocateAsync(EosClient client)
    {
        try
        {
            // A file in another user's private directory still exists, so its locks must not become local.
            return await mount.Locator.LocateAsync(file.Node, client, ifHidden: Errno.AccessDenied);
        }
        catch (EosException gone) when (gone.Why == Errno.Stale)
        {
            return null;
        }
    }

    public LocalLock? FindLocalConflict(LocalLock wanted) =>
        _held.Find(held => held.Owner != wanted.Owner && held.Range.ConflictsWith(wanted.Range));

    /// <summary>Returns the held locks, minus the given lock's range for its owner.</summary>
    private ImmutableList<LocalLock> Without(LocalLock cut) => [.. _held.SelectMany(held => held.Without(cut))];

    [Wire("mount-locks")]
    private sealed partial record Row(
        [Field(1)] ImmutableArray<LocalLock> Held,
        [Field(2)] Login Holder,
        [Field(3)] bool AreLost
    ) { }
}
