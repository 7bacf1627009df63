using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>A lease that a mount holds until the specified time, unless the mount renews it.</summary>
internal sealed record MountLease(ulong Mount, Instant Until);

/// <summary>
/// Tracks the mounts that have a file open. The state is part of the file record, so it follows renames and survives a
/// failover. Its size does not grow with the number of mounts.
/// </summary>
internal sealed record OpenState
{
    /// <summary>How long a silent mount keeps its locks and its write ticket if nothing conflicts.</summary>
    public static readonly TimeSpan MaxSilence = TimeSpan.FromDays(7);

    public static readonly OpenState None = new();

    private static readonly Shape<MountLease> LeaseCodec = new(
        "mount-lease",
        (v, w) =>
        {
            w.UInt(1, v.Mount);
            w.At(2, v.Until);
        },
        r => new MountLease(r.UInt(1), r.At(2))
    );

    public static readonly Shape<OpenState> Codec = new(
        "open-state",
        (v, w) =>
        {
            w.Parts(1, LeaseCodec, v.Holders);
            w.At(2, v.KeptUntil);
            w.At(3, v.SharedUntil);
            w.Part(4, LeaseCodec, v.Delegation);
            w.Flag(5, v.IsRecalled);
            w.UInts(6, v.Fenced);
            w.UInt(7, v.Successor.Value);
        },
        r => new OpenState
        {
            Holders = r.Parts(1, LeaseCodec),
            KeptUntil = r.At(2),
            SharedUntil = r.At(3),
            Delegation = r.OptionalPart(4, LeaseCodec),
            IsRecalled = r.Flag(5),
            Fenced = r.UInts(6),
            Successor = new FileId(r.UInt(7)),
        }
    );

    /// <summary>The first few mounts that have kept the file open for more than a moment.</summary>
    public ImmutableArray<MountLease> Holders { get; init; } = [];

    /// <summary>The time until which mounts that are not in <see cref="Holders"/> may have the file open.</summary>
    public Instant KeptUntil { get; init; }

    /// <summary>The time before which no delegation is granted.</summary>
    public Instant SharedUntil { get; init; }

    /// <summary>The lease of the mount that may buffer writes until its next commit, or null.</summary>
    public MountLease? Delegation { get; init; }

    /// <summary>Whether another client is waiting for the delegation to end.</summary>
    public bool IsRecalled { get; init; }

    /// <summary>The mounts whose delegation was revoked. Their buffered writes cannot be committed.</summary>
    public ImmutableArray<ulong> Fenced { get; init; } = [];

    /// <summary>The file that has taken over this file's inode, or 0 if there is none.</summary>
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
