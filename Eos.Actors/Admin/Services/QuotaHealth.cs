using Eos.Instance;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// Reports the names that the <see cref="QuotaCensus"/> has stored. What a quota already limits leaves the status OK,
/// because any user can cause it, and administrators wait for OK between the steps of their maintenance.
/// </summary>
internal static class QuotaHealth
{
    private const string AllowanceCommand = "'eos recycle config --allowance 100%'";

    public static async Task<List<HealthProblem>> ReadAsync(IOperationContext context, OperationFacts facts)
    {
        var problems = new List<HealthProblem>();
        var reply = await context.AskInstanceAsync(new InstanceProtocol.ReadRows(QuotaCensus.RowPrefix));
        if (reply is not InstanceProtocol.Rows rows)
            return problems;

        var hasAllowance = RecycleBin.PolicyOf(facts.Instance()).Allowance is not null;
        Add(
            HealthLevel.Ok,
            QuotaCensus.FullRow,
            "homes or team directories are full or nearly full",
            "See what fills one with 'eos quota left PATH', or raise its limit with 'eos user set NAME --quota SIZE' "
                + "or 'eos quota set'."
        );
        if (hasAllowance)
            Add(
                HealthLevel.Ok,
                QuotaCensus.OversizedRow,
                "recycle bins exceed their allowance, and the excess counts against the quota",
                "Entries are purged after a day's notice. Raise the limit with 'eos recycle config --allowance' "
                    + "to keep them."
            );
        else
            Add(
                HealthLevel.Warning,
                QuotaCensus.OversizedRow,
                "recycle bins hold more than the quota",
                $"Limit them with {AllowanceCommand}."
            );
        Add(
            HealthLevel.Warning,
            QuotaCensus.UnlimitedRow,
            $"recycle bins without a limit hold more than {QuotaCensus.MaxDiskPercent}% of the disks each",
            (hasAllowance ? "" : $"Limit those of homes and teams with {AllowanceCommand}. ")
                + "Limit all bins with 'eos recycle config --size SIZE', or shorten their '--lifetime'."
        );
        return problems;

        void Add(HealthLevel level, string row, string text, string advice)
        {
            if (rows.Values.TryGetValue(row, out var names))
                problems.Add(new(level, "quota", $"{text}: {names}", advice));
        }
    }
}
