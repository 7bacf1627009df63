using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The physical bytes that the snapshots of one tree, or the recycle bin, hold for a quota node.</summary>
/// <param name="Owner">The ids of the home's user or of the team, whose limits are charged.</param>
[Wire("history-charge")]
internal sealed partial record HistoryCharge(
    [Field(1)] DirectoryId Mark,
    [Field(2)] Owner Owner,
    [Field(3)] ulong Bytes,
    [Field(4, 5)] HistoryAllowance Allowance
)
{
    /// <summary>Checks for the charge of the recycle bin. Its mark is the root directory, which no tree has.</summary>
    public bool IsOfBin => Mark == DirectoryId.Root;

    /// <summary>Returns a recycle bin's charge. Without an allowance, it is empty and removes the stored one.</summary>
    public static HistoryCharge OfBin(Owner owner, ulong bytes, HistoryAllowance? allowance) =>
        new(DirectoryId.Root, owner, allowance is null ? 0 : bytes, allowance ?? new HistoryAllowance(0, 0));
}

/// <summary>What snapshots, or the recycle bin, hold under one volume limit, in bytes.</summary>
/// <param name="Excess">The part that counts as used.</param>
internal readonly record struct HistoryUse(ulong Held, ulong Allowed, ulong Excess)
{
    /// <summary>Returns the use of snapshots.</summary>
    public static HistoryUse Of(QuotaNode node, QuotaSubject subject) => Sum(node, subject, isOfBin: false);

    /// <summary>Returns the use of snapshots under the limit with the largest excess.</summary>
    public static HistoryUse Of(QuotaNode node) => Largest(node, isOfBin: false);

    public static HistoryUse OfBin(QuotaNode node, QuotaSubject subject) => Sum(node, subject, isOfBin: true);

    /// <summary>Returns the use of the recycle bin under the limit with the largest excess.</summary>
    public static HistoryUse OfBin(QuotaNode node) => Largest(node, isOfBin: true);

    /// <summary>Returns the excess of snapshots and of the recycle bin together.</summary>
    public static ulong ExcessOf(QuotaNode node, QuotaSubject subject) =>
        Of(node, subject).Excess + OfBin(node, subject).Excess;

    /// <summary>Converts physical bytes to file sizes.</summary>
    public HistoryUse In(LayoutId layout) =>
        new(layout.LogicalOf(Held), layout.LogicalOf(Allowed), layout.LogicalOf(Excess));

    private static HistoryUse Sum(QuotaNode node, QuotaSubject subject, bool isOfBin)
    {
        var sum = default(HistoryUse);
        foreach (var charge in node.History)
        {
            var quota = node.Limits.GetValueOrDefault(subject).Volume;
            if (quota == 0 || charge.IsOfBin != isOfBin || !subject.Includes(charge.Owner))
                continue;

            var allowed = charge.Allowance.BytesFor(quota);
            var excess = charge.Bytes - Math.Min(charge.Bytes, allowed);
            sum = new(sum.Held + charge.Bytes, sum.Allowed + allowed, sum.Excess + excess);
        }
        return sum;
    }

    private static HistoryUse Largest(QuotaNode node, bool isOfBin) =>
        node.Limits.Keys.Select(one => Sum(node, one, isOfBin)).DefaultIfEmpty().MaxBy(use => (use.Excess, use.Held));
}
