using System.Security.Cryptography;
using Eos.Kernel;
using static Eos.Api.LeaseProtocol;

namespace Eos.Mounts;

/// <summary>A mount as its node knows it. It belongs to one user: no other renews in its name.</summary>
internal sealed class LeaseHolder(ulong mount, uint uid)
{
    public ulong Mount => mount;

    public uint Uid => uid;

    public string Host { get; set; } = "";

    public string Place { get; set; } = "";

    public Instant Heard { get; set; }

    /// <summary>The time between its last two renewals.</summary>
    public TimeSpan Pause { get; set; }

    public string Eviction { get; set; } = "";

    public ulong Epoch { get; set; } = LeaseBook.NewNumber();

    /// <summary>Until then it may rely on its leases without asking.</summary>
    public Instant BindingUntil { get; set; }

    /// <inheritdoc cref="PendingRecalls.Suspension"/>
    public Instant SuspendedUntil { get; set; }

    /// <summary>All its leases are among so many of <see cref="LeaseBook.Announced"/>.</summary>
    public ulong Announced { get; set; }

    public HashSet<ulong> Leases { get; } = [];

    /// <summary>Leases that have ended, of which the mount has not been told.</summary>
    public List<ulong> Recalled { get; } = [];

    /// <summary>What a repetition of the last renewal is answered.</summary>
    public (ulong Number, Terms Terms, Instant KnownAt) Last { get; set; } = (0, Terms.None, default);

    /// <summary>Also gives back the room of leases that have ended, which no limit counts.</summary>
    public void ForgetRecalled()
    {
        Recalled.Clear();
        Recalled.TrimExcess();
        if (Leases.Count < Leases.Capacity / 4)
            Leases.TrimExcess();
    }
}

/// <summary>
/// The mounts of one node and their leases. Nothing of it is stored: whenever a change may have been missed, a mount
/// gets a new epoch, and so loses all its leases.
/// </summary>
internal sealed class LeaseBook
{
    public const int MaxMounts = 10_000,
        MaxPerMount = 65_536,
        MaxLeases = 500_000,
        MaxRemembered = 65_536;

    /// <summary>For each user but root, who may have a mount on each machine of a farm.</summary>
    public const int MaxMountsPerUser = MaxMounts / 10,
        MaxLeasesPerUser = MaxLeases / 5;

    private static readonly TimeSpan Silence = TimeSpan.FromSeconds(30),
        LongestActivePause = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(ulong Mount, uint Uid), LeaseHolder> _mounts = [];
    private readonly Dictionary<ulong, HashSet<LeaseHolder>> _holders = [];

    private readonly Dictionary<uint, Share> _shares = [];

    /// <summary>The position of the last change of each directory, if that lies above <see cref="_floor"/>.</summary>
    private readonly Dictionary<ulong, ulong> _changed = [];

    private ulong _floor;
    private ulong _position;
    private int _leases;

    public IReadOnlyCollection<LeaseHolder> Mounts => _mounts.Values;

    /// <summary>The leases that all nodes are told of, since the last <see cref="DropAll"/>.</summary>
    public ChangeLog Announced { get; private set; } = new();

    /// <summary>So many of them are known to all nodes.</summary>
    public ulong Registered { get; set; }

    public PendingRecalls Recalls { get; } = new();

    /// <summary>The count of the changes that were noted.</summary>
    public ulong Position => _position;

    /// <summary>Random, and not 0.</summary>
    public static ulong NewNumber() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8)) | 1;

    /// <summary>A renewal has arrived. It confirms the last answer, and its leases are announced.</summary>
    public void Receive(Renewal renewal, uint uid, Instant now)
    {
        if (!_mounts.TryGetValue((renewal.Mount, uid), out var holder) || renewal.Number == holder.Last.Number)
            return;

        Recalls.Confirm(holder, now);
        foreach (var lease in renewal.Taken)
            holder.Announced = Announced.Add(new DirectoryId(lease.Directory));
    }

    /// <summary>Whether all nodes know the leases of a mount.</summary>
    public bool IsRegistered(ulong mount, uint uid) =>
        !(_mounts.GetValueOrDefault((mount, uid))?.Announced > Registered);

    /// <param name="knownAt">All changes up to then are counted; null: some node has not told of its changes.</param>
    public Terms Renew(Renewal renewal, uint uid, string host, Instant now, Instant? knownAt)
    {
        if (!_mounts.TryGetValue((renewal.Mount, uid), out var holder))
        {
            if (_mounts.Count >= MaxMounts || (uid != 0 && _shares.GetValueOrDefault(uid)?.Mounts >= MaxMountsPerUser))
                return Terms.None;
            _shares.TryAdd(uid, new Share());
            _shares[uid].Mounts++;
            _mounts[(renewal.Mount, uid)] = holder = new LeaseHolder(renewal.Mount, uid);
        }

        holder.Pause = now - holder.Heard;
        (holder.Host, holder.Place, holder.Heard) = (host, renewal.Place, now);
        if (knownAt is not { } known)
            return Terms.None with { Eviction = holder.Eviction };

        if (renewal.Number != holder.Last.Number || holder.Last.Terms.Epoch != holder.Epoch)
            holder.Last = (renewal.Number, Apply(holder, renewal, now), known);
        var isBinding = renewal.Binds && holder.Announced <= Registered && now >= holder.SuspendedUntil;
        if (isBinding)
            holder.BindingUntil = holder.Last.KnownAt + BindingTime;
        return holder.Last.Terms with
        {
            Lag = now - holder.Last.KnownAt,
            Eviction = holder.Eviction,
            IsBinding = isBinding,
        };
    }

    public void NoteChange(ulong directory, Instant now)
    {
        if (_changed.Count >= MaxRemembered)
        {
            _changed.Clear();
            _floor = _position;
        }

        _changed[directory] = ++_position;
        foreach (var holder in _holders.GetValueOrDefault(directory)?.ToList() ?? [])
        {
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
        holder.ForgetRecalled();
        holder.Epoch = NewNumber();
    }

    public void ForgetSilent(Instant now)
    {
        foreach (var holder in _mounts.Values.Where(one => now - one.Heard > Silence).ToList())
        {
            Drop(holder, now);
            _mounts.Remove((holder.Mount, holder.Uid));
            if (--_shares[holder.Uid].Mounts == 0)
                _shares.Remove(holder.Uid);
        }
    }

    public void Count(MountCounts counts, Instant now)
    {
        counts.Mounts = _mounts.Count;
        counts.Active = Mounts.Count(one => one.Pause < LongestActivePause && now - one.Heard < LongestActivePause);
        counts.Leases = _leases;
    }

    private Terms Apply(LeaseHolder holder, Renewal renewal, Instant now)
    {
        var isInStep = renewal.Epoch == holder.Epoch && renewal.Number == holder.Last.Number + 1;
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
            IsAwaited = Recalls.Tell(holder),
        };
        holder.ForgetRecalled();
        return terms;
    }

    private void Take(LeaseHolder holder, Lease lease)
    {
        var hasRoom =
            _leases < MaxLeases
            && holder.Leases.Count < MaxPerMount
            && (holder.Uid == 0 || _shares[holder.Uid].Leases < MaxLeasesPerUser);
        if (!hasRoom || _changed.GetValueOrDefault(lease.Directory, _floor) > lease.Since)
        {
            End(holder, lease.Directory);
            holder.Recalled.Add(lease.Directory);
        }
        else if (holder.Leases.Add(lease.Directory))
        {
            _holders.TryAdd(lease.Directory, []);
            _holders[lease.Directory].Add(holder);
            _leases++;
            _shares[holder.Uid].Leases++;
        }
    }

    private void End(LeaseHolder holder, ulong directory)
    {
        if (!holder.Leases.Remove(directory))
            return;

        _leases--;
        _shares[holder.Uid].Leases--;
        var others = _holders[directory];
        others.Remove(holder);
        if (others.Count == 0)
            _holders.Remove(directory);
    }

    /// <summary>What one user has.</summary>
    private sealed class Share
    {
        public int Mounts { get; set; }

        public int Leases { get; set; }
    }
}
