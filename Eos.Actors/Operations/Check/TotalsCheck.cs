using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The totals that a walk has counted for one directory's own entries.</summary>
internal sealed record OwnSums(DirectoryCounts Counts, ImmutableArray<OwnerUsage> Usage)
{
    public static readonly OwnSums None = new(default, UsageTable.Empty);

    public OwnSums With(DirectoryEntry entry) =>
        entry is FileEntry { File: var file }
            ? new(
                Counts with
                {
                    Files = Counts.Files + 1,
                    Bytes = Counts.Bytes + file.Content.Size,
                },
                Usage.Plus(file.Owner, Namespace.Usage.Measure(file))
            )
            : this with
            {
                Counts = Counts with { Directories = Counts.Directories + 1 },
            };
}

/// <summary>
/// Compares a directory's totals with its entries, its children's reports and its row in its parent. If all directories
/// pass, every total is correct or still propagating. A propagating total is listed in the report, but is not an error.
/// </summary>
internal sealed class TotalsCheck(IOperationContext context, CheckFindings findings, OperationFacts facts)
{
    /// <summary>Reads the totals, or returns null if the directory is removed or not yet initialized.</summary>
    public static async Task<TotalsRead?> ReadAsync(IOperationContext context, DirectoryId id, OperationFacts facts) =>
        await context.AskDirectoryAsync(new ReadTotals(id, facts.NewOp()) { InSleep = true }) as TotalsRead;

    public async Task RunAsync(TreeNode directory, OwnSums counted)
    {
        if (await ReadAsync(directory) is not { } read)
            return;

        var faults = CompareOwn(directory.Counts, read, counted);
        if (faults.Count > 0)
            faults = await RecountAsync(directory, read);
        if (faults is null)
            findings.AddUnsettled(directory);
        foreach (var fault in (faults ?? []).Concat(CompareTree(read)))
            findings.AddMismatch(directory, fault);
    }

    /// <summary>Compares a directory with its row in its parent, unless its own totals are already wrong.</summary>
    /// <param name="row">The parent's row, read after <paramref name="read"/>.</param>
    public async Task CompareRowAsync(TreeNode directory, TotalsRead read, ChildTotals row)
    {
        var now = read.Report.Row;
        if (!IsBehind(row, now))
            return;

        // A directory that was moved away and back in the meantime has an empty row and a new version.
        if (((read.IsDue || row.IsAwaited) && row.Version < now.Version) || await HasChangedAsync(directory, read))
            findings.AddUnsettled(directory);
        else if (CompareTree(read) is [] && await RecountAsync(directory, read) is [])
            findings.AddMismatch(
                directory,
                $"its parent counts {FullText(row.Totals)}, but it has {FullText(now.Totals)}"
            );
    }

    private static List<string> CompareTree(TotalsRead read)
    {
        if (Text(read.Tree) != Text(read.Summed))
            return [$"records {Text(read.Tree)} for its tree, but the tree has {Text(read.Summed)}"];
        return Text(read.Tree.Usage) == Text(read.Summed.Usage)
            ? []
            : [DescribeUsageMismatch(read.Tree.Usage, read.Summed.Usage)];
    }

    private static bool IsBehind(ChildTotals row, ChildTotals now) =>
        row.Version <= now.Version && FullText(row.Totals) != FullText(now.Totals);

    private static List<string> CompareOwn(DirectoryCounts said, TotalsRead read, OwnSums counted)
    {
        if (said != counted.Counts)
            return [$"records {Text(said)}, but has {Text(counted.Counts)}"];
        return Text(read.Own) == Text(counted.Usage) ? [] : [DescribeUsageMismatch(read.Own, counted.Usage)];
    }

    /// <summary>Recounts a directory, which the walk may have read during a change or only in part.</summary>
    /// <returns>The errors, or null if the directory is changing.</returns>
    private async Task<List<string>?> RecountAsync(TreeNode directory, TotalsRead before)
    {
        var counted = OwnSums.None;
        var recorded = default(DirectoryCounts);
        await foreach (var page in context.PeekPagesAsync(facts, directory.Id))
        {
            if (page is null)
                return [];

            counted = page.Entries.Aggregate(counted, (sums, entry) => sums.With(entry));
            recorded = page.Counts;
        }

        var faults = CompareOwn(recorded, before, counted);
        return faults.Count > 0 && await HasChangedAsync(directory, before) ? null : faults;
    }

    private async Task<bool> HasChangedAsync(TreeNode directory, TotalsRead before) =>
        (await ReadAsync(directory))?.Report.Row.Version != before.Report.Row.Version;

    private Task<TotalsRead?> ReadAsync(TreeNode directory) => ReadAsync(context, directory.Id, facts);

    private static string DescribeUsageMismatch(ImmutableArray<OwnerUsage> said, ImmutableArray<OwnerUsage> found) =>
        $"records a quota usage of {Text(said)}, but the actual usage is {Text(found)}";

    private static string FullText(TreeTotals tree) => $"{Text(tree)} (usage {Text(tree.Usage)})";

    private static string Text(TreeTotals tree) => Text(new DirectoryCounts(tree.Files, tree.Directories, tree.Bytes));

    private static string Text(DirectoryCounts c) => $"{c.Files} files, {c.Directories} directories, {c.Bytes} bytes";

    private static string Text(ImmutableArray<OwnerUsage> table) =>
        string.Join(
            ' ',
            table
                .Where(u => u.Usage.Files > 0)
                .Select(u => $"{u.Owner.Uid}:{u.Owner.Gid}={u.Usage.Files},{u.Usage.Logical},{u.Usage.Physical}")
        );
}
