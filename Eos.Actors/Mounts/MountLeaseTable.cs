using System.Security.Cryptography;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mounts;

/// <summary>Holds a node's state for one mount. Only the user who owns the mount can renew its leases.</summary>
internal sealed class LeaseHolder(ulong mount, uint uid)
{
    public ulong Mount => mount;

    public uint Uid => uid;

    /// <inheritdoc cref="Renewal.Author"/>
    public ulong Author { get; set; }

    public string Host { get; set; } = "";

    public string Location { get; set; } = "";

    /// <summary>The long wait that the last renewal has reported, or zero and an empty name.</summary>
    public (TimeSpan Time, string Node) Wait { get; set; } = (TimeSpan.Zero, "");

    public Instant RenewedAt { get; set; }

    /// <summary>The time between the mount's last two renewals.</summary>
    public TimeSpan RenewalInterval { get; set; }

    public string EvictionReason { get; set; } = "";

    public ulong Epoch { get; set; } = MountLeaseTable.NewId();

    /// <summary>The time until which the mount may rely on its leases without renewing them.</summary>
    public Instant BindingUntil { get; set; }

    /// <inheritdoc cref="PendingRecalls.Suspension"/>
    public Instant SuspendedUntil { get; set; }

    /// <summary>The count of <see cref="MountLeaseTable.Announced"/> that covers all of this mount's leases.</summary>
    public ulong Announced { get; set; }

    public HashSet<ulong> Leases { get; } = [];

    /// <summary>The recalled leases that have not been reported to the mount yet.</summary>
    public List<ulong> Recalled { get; } = [];

    /// <summary>The last renewal's response, which is returned again on a retry.</summary>
    public (ulong Number, Terms Terms, Instant KnownAt) Last { get; set; } = (0, Terms.None, default);

    /// <summary>Clears the recalled leases, and frees the memory of ended leases, which no limit covers.</summary>
    public void ClearRecalled()
    {
        Recalled.Clear();
        Recalled.TrimExcess();
        if (Leases.Count < Leases.Capacity / 4)
            Leases.TrimExcess();
    }
}

/// <summary>
/// Tracks one node's mounts and their leases in memory. Whenever a change may have been missed, a mount gets a new
/// epoch and loses all its leases.
/// </summary>
internal sealed class MountLeaseTable
{
    public const int MaxMounts = 10_000,
        MaxPerMount = 65_536,
        MaxLeases = 500_000,
        MaxTrackedChanges = 65_536;

    /// <summary>The per-user limits. Root is exempt, since it may have a mount on every machine of a farm.</summary>
    public const int MaxMountsPerUser = MaxMounts / 10,
        MaxLeasesPerUser = MaxLeases / 5;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30),
        MaxActiveRenewalInterval = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(ulong Mount, uint Uid), LeaseHolder> _mounts = [];
    private readonly Dictionary<ulong, HashSet<LeaseHolder>> _holders = [];

    private readonly Dictionary<uint, UserCounts> _userCounts = [];

    /// <summary>Each directory's last change, if its position is above <see cref="_floor"/>.</summary>
    private readonly Dictionary<ulong, LastChange> _changed = [];

    private ulong _floor;
    private ulong _position;
    private int _leases;

    public IReadOnlyCollection<LeaseHolder> Mounts => _mounts.Values;

    /// <summary>The log of leases to register on all nodes, since the last <see cref="DropAll"/>.</summary>
    public ChangeLog Announced { get; private set; } = new();

    /// <summary>The number of announced leases that all nodes have registered.</summary>
    public ulong Registered { get; set; }

    public PendingRecalls Recalls { get; } = new();

    /// <summary>The number of changes recorded so far.</summary>
    public ulong Position => _position;

    /// <summary>Returns a random nonzero number.</summary>
    public static ulong NewId() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1;

    /// <summary>Accepts a renewal, which confirms the previous response, and announces its new leases.</summary>
    public void Receive(Renewal renewal, uint uid, Instant now)
    {
        if (!_mounts.TryGetValue((renewal.Mount, uid), out var holder) || renewal.Number == holder.Last.Number)
            return;

        Recalls.Confirm(holder, now);
        foreach (var lease in renewal.Taken)
            holder.Announced = Announced.Add(new DirectoryId(lease.Directory), renewal.Author);
    }

    /// <summary>Checks whether all nodes have registered a mount's leases.</summary>
    public bool IsRegistered(ulong mount, uint uid) =>
        !(_mounts.GetValueOrDefault((mount, uid))?.Announced > Registered);

    /// <param name="knownAt">The time up to which all changes are known, or null if a node has not replied.</param>
    public Terms Renew(Renewal renewal, uint uid, string host, Instant now, Instant? knownAt)
    {
        if (!_mounts.TryGetValue((renewal.Mount, uid), out var holder))
        {
            if (
                _mounts.Count >= MaxMounts
                || (uid != 0 && _userCounts.GetValueOrDefault(uid)?.Mounts >= MaxMountsPerUser)
            )
                return Terms.None;
            _userCounts.TryAdd(uid, new UserCounts());
            _userCounts[uid].Mounts++;
            _mounts[(renewal.Mount, uid)] = holder = new LeaseHolder(renewal.Mount, uid);
        }

        holder.RenewalInterval = now - holder.RenewedAt;
        (holder.Host, holder.Location, holder.RenewedAt) = (host, renewal.Place, now);
        holder.Wait = (renewal.Wait, renewal.AwaitedNode);
        if (knownAt is not { } known)
            return Terms.None with { Eviction = holder.EvictionReason };

        if (renewal.Number != holder.Last.Number || holder.Last.Terms.Epoch != holder.Epoch)
            holder.Last = (renewal.Number, Apply(holder, renewal, now), known);
        var isBinding = renewal.Binds && holder.Announced <= Registered && now >= holder.SuspendedUntil;
        if (isBinding)
            holder.BindingUntil = holder.Last.KnownAt + BindingTime;
        return holder.Last.Terms with
        {
            Lag = now - holder.Last.KnownAt,
            Eviction = holder.EvictionReason,
            IsBinding = isBinding,
        };
    }

    /// <param name="author">The <see cref="MountAuthor"/> of the change, which keeps its lease, or 0.</param>
    public void NoteChange(ulong directory, Instant now, ulong author = 0)
    {
        if (_changed.Count >= MaxTrackedChanges)
        {
            _changed.Clear();
            _floor = _position;
        }

        _changed[directory] = new LastChange(++_position, author, FindLastChangeOfOthers(directory, author));
        foreach (var holder in _holders.GetValueOrDefault(directory)?.ToList() ?? [])
        {
            if (author != 0 && holder.Author == author)
                continue;

            End(holder, directory);
            holder.Recalled.Add(directory);
            Recalls.Add(holder, _position - 1, now);
        }
    }

    public void DropAll(Instant now)
    {
        (Announced, Registered) = (new ChangeLog(), 0);
        foreach (var holder in _mounts.Values)
        {
            Drop(holder, now);
            holder.Announced = 0;
        }
    }

    public void Drop(LeaseHolder holder, Instant now)
    {
        Recalls.Add(holder, _position, now);
        foreach (var directory in holder.Leases.ToList())
            End(holder, directory);
        holder.ClearRecalled();
        holder.Epoch = NewId();
    }

    public void RemoveIdleMounts(Instant now)
    {
        foreach (var holder in _mounts.Values.Where(one => now - one.RenewedAt > IdleTimeout).ToList())
        {
            Drop(holder, now);
            _mounts.Remove((holder.Mount, holder.Uid));
            if (--_userCounts[holder.Uid].Mounts == 0)
                _userCounts.Remove(holder.Uid);
        }
    }

    public void UpdateCounts(MountCounts counts, Instant now)
    {
        counts.Mounts = _mounts.Count;
        counts.Active = Mounts.Count(one =>
            one.RenewalInterval < MaxActiveRenewalInterval && now - one.RenewedAt < MaxActiveRenewalInterval
        );
        counts.Leases = _leases;
    }

    private Terms Apply(LeaseHolder holder, Renewal renewal, Instant now)
    {
        var isInStep =
            renewal.Epoch == holder.Epoch
            && renewal.Number == holder.Last.Number + 1
            && renewal.Author == holder.Author;
        holder.Author = renewal.Author;
        if (isInStep)
        {
            foreach (var directory in renewal.GivenUp)
                End(holder, directory);
            foreach (var lease in renewal.Taken)
                Take(holder, lease);
        }

        if (!isInStep || holder.Recalled.Count > MaxInMessage)
            Drop(holder, now);
        var terms = new Terms(holder.Epoch, _position, TimeSpan.Zero, [.. holder.Recalled])
        {
            IsAwaited = Recalls.MarkSent(holder),
        };
        holder.ClearRecalled();
        return terms;
    }

    private void Take(LeaseHolder holder, Lease lease)
    {
        var hasRoom =
            _leases < MaxLeases
            && holder.Leases.Count < MaxPerMount
            && (holder.Uid == 0 || _userCounts[holder.Uid].Leases < MaxLeasesPerUser);
        if (!hasRoom || FindLastChangeOfOthers(lease.Directory, holder.Author) > lease.Since)
        {
            End(holder, lease.Directory);
            holder.Recalled.Add(lease.Directory);
        }
        else if (holder.Leases.Add(lease.Directory))
        {
            _holders.TryAdd(lease.Directory, []);
            _holders[lease.Directory].Add(holder);
            _leases++;
            _userCounts[holder.Uid].Leases++;
        }
    }

    private ulong FindLastChangeOfOthers(ulong directory, ulong author)
    {
        if (!_changed.TryGetValue(directory, out var last))
            return _floor;
        return author != 0 && last.Author == author ? last.PositionOfOthers : last.Position;
    }

    private void End(LeaseHolder holder, ulong directory)
    {
        if (!holder.Leases.Remove(directory))
            return;

        _leases--;
        _userCounts[holder.Uid].Leases--;
        var others = _holders[directory];
        others.Remove(holder);
        if (others.Count == 0)
            _holders.Remove(directory);
    }

    /// <param name="PositionOfOthers">The position of the last change that is not of this author.</param>
    private readonly record struct LastChange(ulong Position, ulong Author, ulong PositionOfOthers);

    /// <summary>Counts one user's mounts and leases.</summary>
    private sealed class UserCounts
    {
        public int Mounts { get; set; }

        public int Leases { get; set; }
    }
}
