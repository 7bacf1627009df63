using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Advises the user of a full home or team directory. A deleted file moves to the allowance of the bin, and a purged
/// one may move to that of snapshots, so a step is named only if it frees enough even then.
/// </summary>
/// <param name="mark">The mark of the tree whose snapshots include the directory, or 0.</param>
internal sealed class QuotaAdvice(
    HistoryHolder holder,
    DirectoryId mark,
    LayoutId layout,
    OperationFacts facts,
    IOperationContext context
)
{
    private const string AskAdministrator = "ask an administrator for a larger quota";

    /// <summary>The advice if only the number of files is too high.</summary>
    public const string ForFiles = $"delete files, or {AskAdministrator}";

    private bool IsTeam => holder.Kind == "team";

    private string Purge => IsTeam ? $"eos recycle purge --team {holder.Name}" : "eos recycle purge";

    private string Raise =>
        IsTeam ? $"eos quota set -g 99 -v SIZE -p {holder.Path}" : $"eos user set {holder.Name} --quota SIZE";

    /// <summary>The tree, if it has snapshots that can count against the quota.</summary>
    private TreeSnapshotSettings? Tree =>
        facts.Snapshots[mark] is { Allowance: not null, Snapshots.IsEmpty: false } tree ? tree : null;

    /// <summary>Returns the advice for storing a file of some size.</summary>
    public async Task<string> ForBytesAsync(QuotaUse use, ulong size)
    {
        var step = FindStep(use, use.Used + size + 1 - Math.Min(use.Max, use.Used + size));
        var note = await DescribeReleaseAsync(use) ?? (step is null && use.Bin.Excess > 0 ? DescribeBin() : null);
        var advice = step is null ? AskAdministrator : $"{step}, or {AskAdministrator}";
        return note is null ? advice : $"{note}; {advice} ('{Raise}')";
    }

    /// <summary>Says when snapshots return their excess. Returns null if they have none.</summary>
    public async Task<string?> DescribeReleaseAsync(QuotaUse use)
    {
        if (use.History.Excess == 0 || facts.Snapshots[mark] is not { } tree)
            return null;

        var held = await new HistoryLedger(mark, facts, context).ReadTotalsAsync(holder);
        return HistoryRelease.Of(tree, held, layout.PhysicalOf(use.History.Excess), facts.Now.Seconds).Describe();
    }

    private static ulong Remainder(ulong whole, ulong part) => whole - Math.Min(whole, part);

    /// <summary>Returns a step that is sure to free the needed bytes, or null if there is none.</summary>
    private string? FindStep(QuotaUse use, ulong needed)
    {
        var hasFiles = Remainder(use.Used, use.History.Excess + use.Bin.Excess) >= needed;
        var inSnapshots = Tree is { Allowance: { } allowance }
            ? Remainder(layout.LogicalOf(allowance.BytesFor(layout.PhysicalOf(use.Max))), use.History.Held)
            : ulong.MaxValue;
        var inBin = RecycleBin.PolicyOf(facts.Instance()) switch
        {
            { Enabled: false } => inSnapshots,
            { Allowance: { } ofBin } => Remainder(
                layout.LogicalOf(ofBin.BytesFor(layout.PhysicalOf(use.Max))),
                use.Bin.Held
            ),
            _ => ulong.MaxValue,
        };
        if (hasFiles && inBin >= needed)
            return "delete files";

        // A member can purge only a part of a team's bin.
        if (!IsTeam && Remainder(use.Bin.Excess, Remainder(use.Bin.Held, inSnapshots)) >= needed)
            return $"purge deleted files with '{Purge}'";
        return hasFiles && inSnapshots >= needed + use.Bin.Held ? $"delete files and purge them with '{Purge}'" : null;
    }

    private string DescribeBin()
    {
        var preview = $"'{Purge} --preview' shows what a purge would free";
        if (Tree is not { } tree)
            return $"the bin's excess is purged after a day's notice, and {preview}";

        var end = HistoryRelease.OfAll(tree, facts.Now.Seconds) is { } time
            ? $"until {UtcTime.Format(time)} at the latest"
            : "until an administrator removes those that do not expire";
        return $"snapshots may hold the deleted files {end}, and {preview}";
    }
}
