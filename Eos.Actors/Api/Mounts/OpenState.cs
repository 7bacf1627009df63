using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>A lease that a mount holds until the specified time, unless the mount renews it.</summary>
[Wire("mount-lease")]
internal sealed partial record MountLease([Field(1)] ulong Mount, [Field(2)] Instant Until);

/// <summary>
/// Tracks the mounts that have a file open. The state is part of the file record, so it follows renames and survives a
/// failover. Its size does not grow with the number of mounts.
/// </summary>
[Wire("open-state")]
internal sealed partial record OpenState
{
    /// <summary>How long a silent mount keeps its locks and its write ticket if nothing conflicts.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromDays(7);

    public static readonly OpenState None = new();

    /// <summary>The first few mounts that have kept the file open for more than a moment.</summary>
    [Field(1)]
    public ImmutableArray<MountLease> Holders { get; init; } = [];

    /// <summary>The time until which mounts that are not in <see cref="Holders"/> may have the file open.</summary>
    [Field(2)]
    public Instant KeptUntil { get; init; }

    /// <summary>The time before which no delegation is granted.</summary>
    [Field(3)]
    public Instant SharedUntil { get; init; }

    /// <summary>The lease of the mount that may buffer writes until its next commit, or null.</summary>
    [Field(4)]
    public MountLease? Delegation { get; init; }

    /// <summary>Whether another client is waiting for the delegation to end.</summary>
    [Field(5)]
    public bool IsRecalled { get; init; }

    /// <summary>The mounts whose delegation was revoked. Their buffered writes cannot be committed.</summary>
    [Field(6)]
    public ImmutableArray<ulong> Fenced { get; init; } = [];

    /// <summary>The file that has taken over this file's inode, or 0 if there is none.</summary>
    [Field(7)]
    public FileId Successor { get; init; }

    /// <summary>The time until which the replicas are kept if the file is removed.</summary>
    public Instant OpenUntil => Holders.Select(holder => holder.Until).Append(KeptUntil).Max();

    /// <summary>Checks whether a client must wait for another mount to commit its buffered writes.</summary>
    public bool Blocks(ulong mount, Instant now) => Delegation is { } held && held.Mount != mount && !IsOverdue(now);

    /// <summary>Checks whether the holder has not answered a recall. It is fenced only if the file changes.</summary>
    public bool IsOverdue(Instant now) => IsRecalled && Delegation?.Until <= now;

    /// <summary>Checks whether another client has the file open, or has just recalled its delegation.</summary>
    public bool IsShared(ulong mount, Instant now) =>
        SharedUntil > now || Holders.Any(holder => holder.Mount != mount && holder.Until > now);

    public bool IsDelegatedTo(ulong mount) => Delegation?.Mount == mount && !IsRecalled;
}
