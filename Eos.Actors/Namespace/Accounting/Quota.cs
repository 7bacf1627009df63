using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Specifies whether a limit applies to a user or a group. Only append new values.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum QuotaKind
{
    User = 1,
    Group = 2,
}

/// <summary>A user or group with a quota. <see cref="Project"/> covers the files of all owners.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("quota-subject")]
public readonly partial record struct QuotaSubject([Field(1)] QuotaKind Kind, [Field(2)] uint Id)
    : IComparable<QuotaSubject>
{
    public static readonly QuotaSubject Project = new(QuotaKind.Group, 99);

    public bool Includes(Owner owner) =>
        this == Project || (Kind == QuotaKind.User ? owner.Uid == Id : owner.Gid == Id);

    public int CompareTo(QuotaSubject other) =>
        Kind != other.Kind ? Kind.CompareTo(other.Kind) : Id.CompareTo(other.Id);

    /// <summary>Formats the subject as <c>uid=3</c> or <c>gid=4</c>.</summary>
    public override string ToString() =>
        FormattableString.Invariant($"{(Kind == QuotaKind.User ? "uid" : "gid")}={Id}");
}

/// <summary>The max physical bytes and the max number of files. Zero means unlimited.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("quota-limit")]
public readonly partial record struct QuotaLimit([Field(1)] ulong Volume, [Field(2)] ulong Inodes);

/// <summary>An adjustment that is added to a subject's usage until the next recount.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("quota-correction")]
public readonly partial record struct QuotaCorrection(
    [Field(1)] long Files,
    [Field(2)] long Logical,
    [Field(3)] long Physical
);

/// <summary>Holds the limits and usage corrections of a quota node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record QuotaNode
{
    public static readonly QuotaNode Empty = new();

    public ImmutableSortedDictionary<QuotaSubject, QuotaLimit> Limits { get; init; } =
        ImmutableSortedDictionary<QuotaSubject, QuotaLimit>.Empty;

    public ImmutableSortedDictionary<QuotaSubject, QuotaCorrection> Corrections { get; init; } =
        ImmutableSortedDictionary<QuotaSubject, QuotaCorrection>.Empty;

    /// <summary>The charges of the recycle bin and the trees that have an allowance, ordered by mark.</summary>
    internal ImmutableArray<HistoryCharge> History { get; init; } = [];

    internal QuotaNode WithHistory(HistoryCharge charge)
    {
        var charges = History.Where(other => other.Mark != charge.Mark).Append(charge);
        return this with { History = [.. charges.Where(one => one.Bytes > 0).OrderBy(one => one.Mark)] };
    }

    /// <summary>Sets a subject's limits, or removes them if both are 0.</summary>
    public QuotaNode WithLimit(QuotaSubject subject, QuotaLimit limit) =>
        this with
        {
            Limits = limit == default ? Limits.Remove(subject) : Limits.SetItem(subject, limit),
        };

    public QuotaNode WithCorrection(QuotaSubject subject, QuotaCorrection correction) =>
        this with
        {
            Corrections = Corrections.SetItem(subject, correction),
        };

    public QuotaNode WithoutCorrections() => this with { Corrections = Corrections.Clear() };

    /// <summary>Returns a subject's corrected usage from the tables, never below zero. O(owners).</summary>
    public Usage UsageOf(QuotaSubject subject, params ReadOnlySpan<ImmutableArray<OwnerUsage>> tables)
    {
        var sum = default(Usage);
        foreach (var table in tables)
        {
            foreach (var (owner, usage) in table)
                if (subject.Includes(owner))
                    sum += usage;
        }
        if (!Corrections.TryGetValue(subject, out var correction))
            return sum;
        return sum with
        {
            Files = Corrected(sum.Files, correction.Files),
            Logical = Corrected(sum.Logical, correction.Logical),
            Physical = Corrected(sum.Physical, correction.Physical),
        };
    }

    private static ulong Corrected(ulong sum, long correction) => (ulong)Int128.Max(0, (Int128)sum + correction);
}
