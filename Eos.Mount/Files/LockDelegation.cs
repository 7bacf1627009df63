using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>
/// Tracks the whole-file locks that the server holds for this mount, so that programs can lock and unlock within them
/// without requests. They protect like any other claim. A directory lease only serves to notice their recall early.
/// </summary>
internal sealed class LockDelegation(Node node, MountContext mount)
{
    /// <summary>More locks are claimed one by one, so that the server can enforce its limit.</summary>
    private const int MaxLocks = 64;

    /// <summary>A delegation is requested and renewed only if the previous lock was taken within this time.</summary>
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(10);

    /// <summary>How long no delegation is requested after a recall, a denial or a conflict.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(10);

    private ImmutableArray<RangeLock> _granted = [];
    private Instant? _lockedAt;
    private Instant? _conflictAt;

    /// <summary>The last request that confirmed the delegation, and the directory whose lease covers it.</summary>
    private (RequestStamp Asked, ulong Directory)? _lastCheck;

    public bool IsGranted => !_granted.IsEmpty;

    /// <summary>Whether the server may have a delegation on record, which the mount must renew or return.</summary>
    public bool MayBeStored { get; set; }

    /// <summary>Whether a lease shows that the delegation was not recalled.</summary>
    public bool IsWatched =>
        IsGranted
        && _lastCheck is var (asked, directory)
        && mount.Leases.TtlOf(directory, asked, asked.Caller) is not null;

    public bool Covers(ImmutableArray<RangeLock> locks) =>
        IsGranted && locks.Length <= MaxLocks && locks.All(one => _granted.Any(range => range.Covers(one)));

    public void RecordLock() => _lockedAt = BootClock.Instance.Now;

    public void RecordConflict() => _conflictAt = BootClock.Instance.Now;

    /// <summary>Returns the delegation to request with a claim of the given locks, which may be none.</summary>
    public ImmutableArray<RangeLock> Propose(ImmutableArray<RangeLock> locks)
    {
        var now = BootClock.Instance.Now;
        var isWorthwhile = now - _lockedAt < MaxIdleTime && !(now - _conflictAt < Backoff) && locks.Length <= MaxLocks;
        return isWorthwhile ? [.. _granted.Union(locks.Select(one => new RangeLock(one.Kind, 0, long.MaxValue)))] : [];
    }

    /// <summary>Stops using the delegation, because a claim is about to replace it.</summary>
    public void Suspend() => _granted = [];

    /// <summary>Asks whether a successful claim has stored the proposed delegation. Older nodes ignore it.</summary>
    public async Task OnClaimedAsync(EosClient client, ImmutableArray<RangeLock> proposed)
    {
        MayBeStored = !proposed.IsEmpty;
        if (MayBeStored && await ConfirmAsync(client))
            _granted = proposed;
    }

    /// <summary>Stops using the delegation if it was recalled.</summary>
    public async Task CheckAsync(EosClient client)
    {
        if (IsGranted && !await ConfirmAsync(client))
            Suspend();
    }

    private async Task<bool> ConfirmAsync(EosClient client)
    {
        var asked = mount.Leases.Stamp(client);
        if (await FindDirectoryAsync(client) is not { } directory)
        {
            RecordConflict();
            return false;
        }

        // This mount's changes of other names cannot have moved the file.
        var isHere = node.Names is [var (parent, _)] && parent.Stored.Id == directory;
        _lastCheck = (isHere ? asked.ForName(node.Names[0].Name) : asked, directory);
        mount.Leases.Acquire(directory, asked);
        return true;
    }

    /// <returns>The directory that stores the delegation, or null if the server does not confirm it.</returns>
    private async Task<ulong?> FindDirectoryAsync(EosClient client)
    {
        try
        {
            var path = Address.Of(node).Path;
            var locks = await client.AskAsync<Locks>(
                head => new ReadLocks(head, path, mount.MountId) { DelegatedInode = Node.FileInodeOf(node.Stored) },
                default
            );
            return locks.DelegatedIn == 0 ? null : locks.DelegatedIn;
        }
        catch (EosException)
        {
            return null; // The claim that returns the delegation follows a rename, and reports other errors.
        }
    }
}
