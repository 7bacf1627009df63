using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What a walk has counted of one directory's own entries.</summary>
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
/// Compares the sums of one directory with its entries, with its children's reports, and with its row in its parent.
/// Where that holds for all directories, every total is right or on its way. One that is on its way becomes a row of
/// the report, and is no fault.
/// </summary>
internal sealed class TotalsCheck(IOperationContext context, TreeReport report, OperationFacts facts)
{
    public async Task RunAsync(TreeNode directory, OwnSums counted)
    {
        if (await ReadAsync(directory) is not { } read)
            return;

        var faults = CompareOwn(directory.Counts, read, counted);
        if (faults.Count > 0)
            faults = await RecountAsync(directory, read);
        var isSettled = faults is not null;
        faults ??= [];
        if (Text(read.Tree) != Text(read.Summed))
            faults.Add($"says that its tree has {Text(read.Tree)}, but it has {Text(read.Summed)}");
        else if (Text(read.Tree.Usage) != Text(read.Summed.Usage))
            faults.Add(OfUsage(read.Tree.Usage, read.Summed.Usage));

        // the parent is asked last: it has stored what the child knows to be stored
        if (await ReadRowAsync(directory) is { } row && IsBehind(row, read.Report.Row))
        {
            if (read.IsDue && row.Version < read.Report.Row.Version)
                isSettled = false;
            else if (faults.Count == 0)
                faults.Add($"its parent counts {FullText(row.Totals)}, but it has {FullText(read.Report.Row.Totals)}");
        }

        foreach (var fault in faults)
            report.Fail(directory.Path, Errno.BadMessage, $"{directory.Path}: {fault}");
        if (!isSettled)
            report.Add(new TreeRow(directory.Path, EntryKind.Directory, ""));
    }

    private static bool IsBehind(ChildTotals row, ChildTotals now) =>
        row.Version <= now.Version && FullText(row.Totals) != FullText(now.Totals);

    private static List<string> CompareOwn(DirectoryCounts said, TotalsRead read, OwnSums counted)
    {
        if (said != counted.Counts)
            return [$"says that it has {Text(said)}, but has {Text(counted.Counts)}"];
        return Text(read.Own) == Text(counted.Usage) ? [] : [OfUsage(read.Own, counted.Usage)];
    }

    /// <summary>The walk may have met it while it changed, or have begun in its middle.</summary>
    /// <returns>Null: it is changing.</returns>
    private async Task<List<string>?> RecountAsync(TreeNode directory, TotalsRead before)
    {
        var counted = OwnSums.None;
        var after = "";
        DirectoryProtocol.Page? page;
        do
        {
            var peek = new DirectoryProtocol.Peek(directory.Id, facts.NewOp(), after, EntryPages.MaxEntries);
            page = await context.AskDirectoryAsync(peek) as DirectoryProtocol.Page;
            if (page is null)
                return [];

            counted = page.Entries.Aggregate(counted, (sums, entry) => sums.With(entry));
            after = page.More ? page.Entries[^1].Name : "";
        } while (page.More);

        var faults = CompareOwn(page.Counts, before, counted);
        return faults.Count == 0 || (await ReadAsync(directory))?.Report.Row.Version == before.Report.Row.Version
            ? faults
            : null;
    }

    private async Task<TotalsRead?> ReadAsync(TreeNode directory) =>
        await context.AskDirectoryAsync(new ReadTotals(directory.Id, facts.NewOp())) as TotalsRead;

    private async Task<ChildTotals?> ReadRowAsync(TreeNode directory) =>
        directory.Parent is { } parent
        && await context.AskDirectoryAsync(new ReadReport(parent.Id, facts.NewOp(), directory.Id)) is ReportRead read
            ? read.Report?.Row
            : null;

    private static string OfUsage(ImmutableArray<OwnerUsage> said, ImmutableArray<OwnerUsage> found) =>
        $"says that its quota usage is {Text(said)}, but it is {Text(found)}";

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
