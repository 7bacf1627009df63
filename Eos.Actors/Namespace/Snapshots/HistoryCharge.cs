using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>The physical bytes that the snapshots of one tree hold for a quota node.</summary>
/// <param name="Owner">The ids of the home's user or of the team, whose limits are charged.</param>
[Wire("history-charge")]
internal sealed partial record HistoryCharge(
    [Field(1)] DirectoryId Mark,
    [Field(2)] Owner Owner,
    [Field(3)] ulong Bytes,
    [Field(4, 5)] HistoryAllowance Allowance
) { }

/// <summary>The history under one volume limit, in bytes.</summary>
/// <param name="Excess">The part that counts as used.</param>
internal readonly record struct HistoryUse(ulong Held, ulong Allowed, ulong Excess)
{
    public static HistoryUse Of(QuotaNode node, QuotaSubject subject)
    {
        var sum = default(HistoryUse);
        foreach (var charge in node.History)
        {
            var quota = node.Limits.GetValueOrDefault(subject).Volume;
            if (quota == 0 || !subject.Includes(charge.Owner))
                continue;

            var allowed = charge.Allowance.BytesFor(quota);
            var excess = charge.Bytes - Math.Min(charge.Bytes, allowed);
            sum = new(sum.Held + charge.Bytes, sum.Allowed + allowed, sum.Excess + excess);
        }
        return sum;
    }

    /// <summary>Returns the use under the limit with the largest excess.</summary>
    public static HistoryUse Of(QuotaNode node) =>
        node.Limits.Keys.Select(subject => Of(node, subject)).DefaultIfEmpty().MaxBy(use => (use.Excess, use.Held));

    /// <summary>Converts physical bytes to file sizes.</summary>
    public HistoryUse In(LayoutId layout) =>
        new(layout.LogicalOf(Held), layout.LogicalOf(Allowed), layout.LogicalOf(Excess));
}
