using System.Collections.Immutable;
using Eos.Kernel;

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
[Wire("range-lock")]
internal sealed partial record RangeLock(
    [Field(1)] LockKind Kind,
    [Field(2, Signed = false)] long First,
    [Field(3, Signed = false)] long Last
)
{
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
[Wire("lock-claim")]
internal sealed partial record LockClaim(
    [Field(1)] ulong Mount,
    [Field(2)] ImmutableArray<RangeLock> Locks,
    [Field(3)] bool IsRenewal
)
{
    /// <summary>The time after which other mounts may take the locks, unless the claim is renewed.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Wider locks within which the mount wants to lock and unlock without requests. They are stored instead of
    /// <see cref="Locks"/> if no other mount uses the file. A claim without them returns the delegation.
    /// </summary>
    [Field(4)]
    public ImmutableArray<RangeLock> Delegation { get; init; } = [];
}
