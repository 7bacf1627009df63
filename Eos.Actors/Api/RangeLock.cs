using System.Collections.Immutable;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Locks of `fcntl`, and those of `flock`, which know nothing of each other. Append only.</summary>
internal enum LockKind
{
    Read = 0,
    Write = 1,
    Shared = 2,
    Exclusive = 3,
}

/// <summary>A lock on the bytes from the first to the last, both included.</summary>
internal sealed record RangeLock(LockKind Kind, long First, long Last)
{
    public static readonly Shape<RangeLock> Codec = new(
        "range-lock",
        (v, w) =>
        {
            w.UInt(1, (ulong)v.Kind);
            w.UInt(2, (ulong)v.First);
            w.UInt(3, (ulong)v.Last);
        },
        r => new RangeLock((LockKind)r.UInt(1), (long)r.UInt(2), (long)r.UInt(3))
    );

    public bool IsOfFlock => Kind is LockKind.Shared or LockKind.Exclusive;

    private bool IsAlone => Kind is LockKind.Write or LockKind.Exclusive;

    public bool Overlaps(RangeLock other) => IsOfFlock == other.IsOfFlock && First <= other.Last && other.First <= Last;

    /// <summary>Whether two owners can't have both.</summary>
    public bool Excludes(RangeLock other) => Overlaps(other) && (IsAlone || other.IsAlone);
}

/// <summary>All locks that the programs of one mount have on one file.</summary>
/// <param name="Mount">A random number of the mount.</param>
/// <param name="IsRenewal">The mount has locks on the file already: ETIMEDOUT if they are lost.</param>
internal sealed record LockClaim(ulong Mount, ImmutableArray<RangeLock> Locks, bool IsRenewal)
{
    /// <summary>After this time without a new claim, other mounts may take the locks.</summary>
    public static readonly TimeSpan Life = TimeSpan.FromSeconds(30);

    public static readonly Shape<LockClaim> Codec = new(
        "lock-claim",
        (v, w) =>
        {
            w.UInt(1, v.Mount);
            w.Parts(2, RangeLock.Codec, v.Locks);
            w.Flag(3, v.IsRenewal);
        },
        r => new LockClaim(r.UInt(1), r.Parts(2, RangeLock.Codec), r.Flag(3))
    );
}
