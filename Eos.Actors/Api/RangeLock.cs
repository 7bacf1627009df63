using System.Collections.Immutable;
using Eos.Wire;

namespace Eos.Api;

/// <summary>The <c>fcntl</c> and <c>flock</c> lock types, which do not interact. Only append new values.</summary>
internal enum LockKind
{
    Read = 0,
    Write = 1,
    Shared = 2,
    Exclusive = 3,
}

/// <summary>A lock on an inclusive byte range.</summary>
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

    public bool IsFlock => Kind is LockKind.Shared or LockKind.Exclusive;

    private bool IsExclusive => Kind is LockKind.Write or LockKind.Exclusive;

    public bool Overlaps(RangeLock other) => IsFlock == other.IsFlock && First <= other.Last && other.First <= Last;

    /// <summary>Checks whether the two locks conflict when they have different owners.</summary>
    public bool ConflictsWith(RangeLock other) => Overlaps(other) && (IsExclusive || other.IsExclusive);

    /// <summary>Checks whether every lock that conflicts with the other one also conflicts with this one.</summary>
    public bool Covers(RangeLock other) =>
        IsFlock == other.IsFlock && First <= other.First && other.Last <= Last && (IsExclusive || !other.IsExclusive);
}

/// <summary>All locks that the programs on one mount hold on one file.</summary>
/// <param name="Mount">The random id of the mount.</param>
/// <param name="IsRenewal">Whether the mount already holds locks on the file. ETIMEDOUT if they were lost.</param>
internal sealed record LockClaim(ulong Mount, ImmutableArray<RangeLock> Locks, bool IsRenewal)
{
    /// <summary>The time after which other mounts may take the locks, unless the claim is renewed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    public static readonly Shape<LockClaim> Codec = new(
        "lock-claim",
        (v, w) =>
        {
            w.UInt(1, v.Mount);
            w.Parts(2, RangeLock.Codec, v.Locks);
            w.Flag(3, v.IsRenewal);
            w.Parts(4, RangeLock.Codec, v.Delegation);
        },
        r => new LockClaim(r.UInt(1), r.Parts(2, RangeLock.Codec), r.Flag(3))
        {
            Delegation = r.Parts(4, RangeLock.Codec),
        }
    );

    /// <summary>
    /// Wider locks within which the mount wants to lock and unlock without requests. They are stored instead of
    /// <see cref="Locks"/> if no other mount uses the file. A claim without them returns the delegation.
    /// </summary>
    public ImmutableArray<RangeLock> Delegation { get; init; } = [];
}
