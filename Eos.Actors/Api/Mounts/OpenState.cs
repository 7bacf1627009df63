using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>Something that a mount has until a time, unless it renews it.</summary>
internal sealed record MountLease(ulong Mount, Instant Until);

/// <summary>
/// What the instance knows of the mounts that have a file open. It is part of the file's record, so it follows renames
/// and survives a failover. Its size does not grow with the number of mounts.
/// </summary>
internal sealed record OpenState
{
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

    /// <summary>The first few mounts that have had it open for longer than a moment.</summary>
    public ImmutableArray<MountLease> Holders { get; init; } = [];

    /// <summary>Until then, mounts that are not among the holders may have it open.</summary>
    public Instant KeptUntil { get; init; }

    /// <summary>No delegation is granted before then.</summary>
    public Instant SharedUntil { get; init; }

    /// <summary>The mount that may buffer writes, until its next commit. Null: there is none.</summary>
    public MountLease? Delegation { get; init; }

    /// <summary>Another client waits for the delegation to end.</summary>
    public bool IsRecalled { get; init; }

    /// <summary>Mounts whose delegation was revoked. What they have buffered cannot be committed.</summary>
    public ImmutableArray<ulong> Fenced { get; init; } = [];

    /// <summary>The file that has taken over this one's inode; 0: there is none.</summary>
    public FileId Successor { get; init; }

    /// <summary>The replicas of a removed file are not deleted before then.</summary>
    public Instant OpenUntil => Holders.Select(holder => holder.Until).Append(KeptUntil).Max();

    public bool IsDelegatedToOther(ulong mount) => Delegation is { } held && held.Mount != mount;

    public bool IsDelegatedTo(ulong mount) => Delegation?.Mount == mount && !IsRecalled;
}
