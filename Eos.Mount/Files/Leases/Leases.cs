using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Records that the server resolved a name to a node.</summary>
/// <param name="Parent">The parent directory, or null for the mount's root.</param>
internal sealed record NameObservation(RequestStamp Stamp, Node? Parent, string Name);

/// <summary>
/// Manages the directory leases of a mount. Cached data stays valid until its lease is recalled, but at most for
/// <see cref="MountOptions.Cache"/> after the last renewal, even if the mount is paused or disconnected. With binding
/// leases, changes wait for the recall, so opens can also be served from the cache.
/// </summary>
internal sealed class Leases(NodeTable nodes, TimeSpan cache, IClock clock)
{
    /// <summary>The max age of cached data. Permissions can change without a recall, as when a token expires.</summary>
    private static readonly TimeSpan MaxResponseAge = TimeSpan.FromSeconds(45);

    /// <summary>How long after a change a directory is not leased, since a lease would delay the next change.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(100);

    private readonly HeldLeases _held = new();

    private Instant? _confirmedAt;
    private long _invalidatedAt;
    private long _releasedAt;

    /// <summary>Replaces <see cref="Node.ChangedAt"/> for all leased directories that have no node.</summary>
    private Instant? _dependencyChangedAt;

    /// <summary>A callback that requests an early renewal.</summary>
    public Action RequestRenewal { get; set; } = () => { };

    /// <inheritdoc cref="Terms.IsBinding"/>
    public bool AreBinding { get; private set; }

    /// <summary>Whether the next renewal releases leases.</summary>
    public bool HasPendingReleases => _held.HasPendingReleases;

    /// <summary>The identity of this mount's changes, or null if all of them recall its leases.</summary>
    public MountAuthor? Author { get; init; }

    /// <inheritdoc cref="Renewed.SparesAuthor"/>
    public bool SparesAuthor { get; set; }

    public OwnChangeLog OwnChanges { get; } = new(clock, MaxResponseAge);

    /// <inheritdoc cref="Renewed.HasOpenState"/>
    public bool HasOpenState { get; set; }

    /// <summary>The leases on the rights of the mount's user. If empty, anybody's rights count.</summary>
    public ImmutableArray<ulong> Rights
    {
        get;
        set
        {
            if (!field.SequenceEqual(value))
                InvalidateAll();
            field = value;
        }
    } = [];

    /// <summary>The last time that a lookup used a lease or could have used one.</summary>
    public Instant LastUsedAt { get; private set; } = clock.Now;

    /// <summary>Creates the timestamp for a request. Call this method before sending the request.</summary>
    public RequestStamp Stamp(EosClient caller) => new(caller, nodes.Tick(), clock.Now);

    /// <summary>Returns how long leases allow the kernel to cache a node, or null if they do not cover it.</summary>
    public TimeSpan? TtlOf(Node node, EosClient caller) => TtlOf(node, node.LastLookup, caller);

    public TimeSpan? TtlOf(Node node, NameObservation? lookup, EosClient caller)
    {
        LastUsedAt = clock.Now;
        if (
            lookup is not var (stamp, parent, name)
            || node.IsRemoved
            || stamp.ForName(name).ForAttributesOf(node.Stored) is not { } asked
        )
            return null;
        if (parent is null)
            return TtlOf(node, asked, caller);
        return nodes.Find(parent, name) == node && (!node.IsDirectory || Covers(node, asked))
            ? TtlOfFiles(parent, asked, caller)
            : null;
    }

    /// <summary>Returns how long a lease covers a response about a directory's entries, or null if none does.</summary>
    public TimeSpan? TtlOf(Node directory, RequestStamp asked, EosClient caller) =>
        TtlOf(directory.Stored.Id, asked, caller);

    /// <summary>Returns how long a lease covers the attributes of a directory's files, or null if none does.</summary>
    public TimeSpan? TtlOfFiles(Node directory, RequestStamp asked, EosClient caller) =>
        !Node.IsInSnapshot(directory) ? TtlOf(directory, asked, caller)
        : CoversRights(asked) ? TtlOf(RightsOf(caller)[0], asked, caller)
        : null;

    /// <summary>
    /// Checks whether prefetched files may be opened. Access to a snapshot depends on directories that the mount does
    /// not know, so no lease covers it, and a check lasts for the cache lifetime instead.
    /// </summary>
    public bool CoversPrefetch(Node directory, RequestStamp asked, EosClient caller) =>
        Node.IsInSnapshot(directory)
            ? asked.Caller == caller && asked.Tick > _invalidatedAt && clock.Now - asked.SentAt < cache
            : IsCurrent(directory, asked, caller);

    /// <inheritdoc cref="TtlOf(Node, RequestStamp, EosClient)"/>
    public TimeSpan? TtlOf(ulong directory, RequestStamp asked, EosClient caller)
    {
        var now = LastUsedAt = clock.Now;
        var life = cache - (now - _confirmedAt);
        var isGood = asked.Caller == caller && asked.Tick > _invalidatedAt && !IsTooOld(asked);
        var isCovered = Covers(directory, asked) && asked.Dependencies.All(id => Covers(id, asked));
        return life is { Ticks: > 0 } && isGood && isCovered && OwnChanges.IsReflected(directory, asked) ? life : null;
    }

    /// <summary>Checks whether a response has outlived its max age, or the token or proxy of its request.</summary>
    public bool IsTooOld(RequestStamp asked) =>
        clock.Now - asked.SentAt >= MaxResponseAge || asked.Caller is { Link: GridLink { IsConnected: false } };

    /// <summary>Checks whether a response about a directory's entries reflects all acknowledged changes.</summary>
    /// <param name="isOfNames">True if no file access is granted, so a later request may confirm the path.</param>
    public bool IsCurrent(Node directory, RequestStamp asked, EosClient caller, bool isOfNames = false) =>
        TtlOf(directory, asked, caller) is not null
        && AreBinding
        && clock.Now - _confirmedAt < BindingTime
        && CoversRights(asked)
        && (
            CoversPath(directory, asked)
            || (
                isOfNames
                && directory.LastPathRequest is { } later
                && later.Caller == caller
                && CoversPath(directory, later)
            )
        );

    /// <summary>Checks whether a node's name and attributes reflect all acknowledged changes.</summary>
    public bool IsCurrent(Node node, EosClient caller) =>
        TtlOf(node, caller) is not null
        && node.LastLookup is { Parent: { } directory, Stamp: var asked } seen
        && IsCurrent(directory, asked.ForName(seen.Name), caller);

    /// <summary>Acquires all leases that make a response to a request by path current.</summary>
    /// <param name="isUrgent">Whether similar requests are likely to follow immediately.</param>
    /// <returns>False if the directory is not leased.</returns>
    public bool AcquirePath(Node directory, RequestStamp asked, bool isUrgent)
    {
        if (!Acquire(directory, asked) || !HasOpenState)
            return false;

        if (!(directory.LastPathRequest?.Tick > asked.Tick))
            directory.LastPathRequest = asked;
        var ancestors = NodeTable.AncestorsOf(directory) ?? [];
        foreach (var above in ancestors)
            Acquire(above, asked);
        foreach (var id in asked.Dependencies.AddRange(ancestors.LastOrDefault(directory).ItemPath))
            Acquire(id, asked);
        if (isUrgent && _held.HasPendingAcquisitions)
            RequestRenewal();
        return true;
    }

    /// <summary>Returns how long a response may still be cached without a lease, or null if it has expired.</summary>
    /// <param name="ignoresOwnChanges">True if the response only decides whether to prefetch.</param>
    public TimeSpan? UnleasedTtlOf(RequestStamp? asked, EosClient caller, bool ignoresOwnChanges = false) =>
        asked?.Caller == caller
        && asked.Tick > _invalidatedAt
        && (asked.OwnTick >= OwnChanges.LastTick || ignoresOwnChanges)
        && cache - (clock.Now - asked.SentAt) is { Ticks: > 0 } rest
            ? rest
            : null;

    /// <summary>Acquires the leases that cover a response about a node under its newest name.</summary>
    public void RecordLookup(Node node, RequestStamp asked)
    {
        if (!TryObserve(node, asked))
            return;

        AcquireRights(asked);
        if (node.LastLookup!.Parent is { } parent)
            Acquire(parent, asked);
        if (node.IsDirectory)
            Acquire(node, asked);
        AcquireHome(node.Stored, asked);
    }

    /// <summary>Acquires the lease on the directory that stores a file with links in several directories.</summary>
    public void AcquireHome(Entry entry, RequestStamp asked)
    {
        if (entry.Home != 0)
            Acquire(entry.Home, asked);
    }

    /// <summary>Leases a directory that the kernel may not know, such as one outside the mount.</summary>
    public void Acquire(ulong id, RequestStamp asked)
    {
        if (nodes.FindDirectory(id) is { } directory)
            Acquire(directory, asked);
        else if (!(AreBinding && asked.SentAt < _dependencyChangedAt + QuietTime))
            Acquire(id, null, asked);
    }

    /// <summary>Acquires the lease that covers a response about a directory.</summary>
    /// <returns>Whether the lease is held or will be requested.</returns>
    public bool Acquire(Node directory, RequestStamp asked) =>
        !(AreBinding && asked.SentAt < directory.ChangedAt + QuietTime)
        && Acquire(directory.Stored.Id, directory, asked);

    /// <summary>Returns the directory whose lease covers a node's attributes, or null if it is unknown.</summary>
    public static Node? DirectoryOf(Node node) =>
        node.IsDirectory ? node
        : node.Names is [.., var named] ? named.Parent
        : null;

    /// <summary>Checks whether a lease is kept through own changes. Other writers would have to recall it.</summary>
    public bool Keeps(Node directory) => SparesAuthor && !directory.OtherWriters.AreExpected(clock.Now);

    /// <summary>Checks whether a directory's lease waits only for the response to a renewal.</summary>
    public bool IsPending(Node directory) =>
        _held.Contains(directory.Stored.Id) && !_held.Covers(directory.Stored.Id, long.MaxValue);

    public void BeginChange(Node directory)
    {
        directory.OtherWriters.OnOwnChange(clock.Now);
        if (!Keeps(directory))
            ReleaseAtOnce(directory);
    }

    public void EndChange(Node directory)
    {
        if (!Keeps(directory))
            Release(directory);
    }

    /// <summary>
    /// Awaits a change that may affect other directories, and releases the leases that cover its node.
    /// </summary>
    public async Task TrackChangeAsync(Node node, Task change)
    {
        if (DirectoryOf(node) is { } leased)
            ReleaseAtOnce(leased);
        try
        {
            await change;
        }
        catch (Exception failure)
        {
            OnChangeFailed(failure);
            throw;
        }
        finally
        {
            OwnChanges.AddInode(Node.InodeOf(node.Stored), nodes.Tick());
            node.LastLookup = null;
            if (node.Stored.Home != 0)
                Release(node.Stored.Home);
            if (DirectoryOf(node) is { } directory)
                Release(directory);
            else if (!node.IsRemoved)
                InvalidateAll(); // The parent directory is unknown.
        }
    }

    public void OnChangeFailed(Exception failure)
    {
        if (failure is not EosException { Why: not Errno.NoNetwork })
            DisownChanges();
    }

    /// <summary>
    /// Gives up all leases after an unknown outcome. If that change is applied late, it recalls new ones.
    /// </summary>
    public void DisownChanges()
    {
        Author?.BeginTerm();
        _held.Clear();
        InvalidateAll();
    }

    /// <summary>Releases a directory that this mount is changing, and starts its <see cref="QuietTime"/>.</summary>
    public void Release(Node changed)
    {
        changed.ChangedAt = clock.Now;
        Release(changed.Stored.Id);
    }

    public void Release(ulong directory)
    {
        _releasedAt = nodes.Tick();
        _held.Release(directory);
    }

    /// <summary>Invalidates all cached responses, because one proved stale before its recall arrived.</summary>
    public void InvalidateAll() => _invalidatedAt = nodes.Tick();

    /// <summary>Requests a renewal with the leases acquired so far, and waits for its response.</summary>
    public Task RenewAsync()
    {
        var next = _held.AwaitNextRenewalAsync();
        RequestRenewal();
        return next;
    }

    /// <summary>Builds the next renewal request. Pass its response to <see cref="Accept"/>.</summary>
    public Renewal NextRenewal(ulong mount, string place) =>
        _held.NextRenewal(mount, place) with
        {
            Author = Author?.Id ?? 0,
        };

    /// <param name="sentAt">The time at which the renewal was sent.</param>
    public void Accept(Terms terms, Instant sentAt)
    {
        _confirmedAt = sentAt - terms.Lag;
        AreBinding = terms.IsBinding;
        foreach (var directory in _held.Accept(terms, nodes.Tick()))
        {
            directory?.OtherWriters.OnRecalled(clock.Now);
            if (directory is null)
                _dependencyChangedAt = clock.Now;
            else
                directory.ChangedAt = clock.Now;
        }

        if (terms.Recalled.Any(id => id == Configuration || RightsLeases.Contains(id)))
            InvalidateAll(); // A share or a membership may have ended.
    }

    /// <summary>Acquires a lease even if the directory has just changed.</summary>
    /// <param name="directory">The leased directory, or null if it has no node.</param>
    public bool Acquire(ulong id, Node? directory, RequestStamp asked)
    {
        AcquireRights(asked);
        return !TreeSnapshotIds.IsVirtual(id) && Hold(id, directory, asked);
    }

    /// <summary>Releases a lease before a change, which then need not wait for its recall.</summary>
    private void ReleaseAtOnce(Node directory)
    {
        if (!AreBinding || !_held.Contains(directory.Stored.Id))
            return;

        Release(directory);
        RequestRenewal();
    }

    /// <summary>Returns the leases on the rights of a caller, which may be a role of the user who mounted.</summary>
    private ImmutableArray<ulong> RightsOf(EosClient caller) =>
        Rights.IsEmpty ? [Configuration]
        : caller.Claim is { RoleUid: { } uid, RoleGid: { } gid }
            ? [.. Rights, RightsLeases.OfUser(uid), RightsLeases.OfGroup(gid)]
        : Rights;

    private bool CoversRights(RequestStamp asked) => RightsOf(asked.Caller).All(id => Covers(id, asked));

    private void AcquireRights(RequestStamp asked)
    {
        foreach (var id in HasOpenState ? RightsOf(asked.Caller) : [])
            Hold(id, null, asked);
    }

    private bool Hold(ulong id, Node? directory, RequestStamp asked) =>
        _held.Contains(id)
        || (asked.Tick > _releasedAt && cache > TimeSpan.Zero && _held.TryAdd(id, directory, asked.Tick));

    private bool CoversPath(Node directory, RequestStamp asked) =>
        NodeTable.AncestorsOf(directory) is { } ancestors
        && ancestors.TrueForAll(above => Covers(above, asked))
        && ancestors.LastOrDefault(directory).ItemPath.All(id => Covers(id, asked));

    private bool Covers(Node directory, RequestStamp asked) => Covers(directory.Stored.Id, asked);

    private bool Covers(ulong id, RequestStamp asked) => _held.Covers(id, asked.Tick);

    /// <summary>Records a lookup. Returns false if the node has no known name or a newer lookup exists.</summary>
    private bool TryObserve(Node node, RequestStamp asked)
    {
        if (node.LastLookup?.Stamp.OwnTick > asked.OwnTick)
            return false;

        node.LastLookup = node switch
        {
            { IsLeaseRoot: true } => new NameObservation(asked, null, ""),
            { FullPath: null, Names: [.., var (parent, name)] } => new NameObservation(asked, parent, name),
            _ => null,
        };
        return node.LastLookup is not null;
    }
}
