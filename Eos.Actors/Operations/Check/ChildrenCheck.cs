using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Compares subdirectories with their parent's records of them. Queries to the parent are batched, because an unloaded
/// parent reads the reports of all its children for each query.
/// </summary>
internal sealed class ChildrenCheck(IOperationContext context, CheckFindings findings, OperationFacts facts)
{
    private readonly TotalsCheck _totals = new(context, findings, facts);
    private readonly ParentCheck _parents = new(context, findings, facts);

    public async Task RunAsync(TreeNode parent, IEnumerable<ChildEntry> entries)
    {
        var children = new List<(TreeNode Node, TotalsRead Read)>();
        foreach (var some in entries.Chunk(facts.Settings.WalkWidth))
        {
            var reads = Array.ConvertAll(some, entry => TotalsCheck.ReadAsync(context, entry.Id, facts));
            foreach (var (entry, reading) in some.Zip(reads))
            {
                if (await reading is not { } read)
                    continue;

                var child = new TreeNode(parent.PathOf(entry.Name), parent.Depth + 1, entry.Id, parent, entry);
                if (read.Parentage is { } said && said.Parent != parent.Id)
                    await _parents.CompareMisplacedAsync(child, said);
                else
                    children.Add((child, read));
            }
        }

        // Query the parent last, so that it has stored every report that it has acknowledged to the children.
        var rows = await ReadRowsAsync(parent.Id, children.ConvertAll(child => child.Node.Id));
        foreach (var (child, read) in children)
        {
            if (rows.TryGetValue(child.Id, out var row))
                await _totals.CompareRowAsync(child, read, row);
        }
    }

    /// <summary>Reads the parent's rows in a loop, as a response may cover only the first child.</summary>
    private async Task<Dictionary<DirectoryId, ChildTotals>> ReadRowsAsync(DirectoryId parent, List<DirectoryId> left)
    {
        var rows = new Dictionary<DirectoryId, ChildTotals>();
        while (left is [var first, .. var others])
        {
            var question = new ReadReport(parent, facts.NewOp(), first) { InSleep = true, Others = [.. others] };
            if (await context.AskDirectoryAsync(question) is not ReportRead read)
                break;

            foreach (var report in read.Others.Append(read.Report).OfType<ChildReport>())
                rows[report.Child] = report.Row;
            left = others.FindAll(child => !rows.ContainsKey(child));
        }

        return rows;
    }
}
