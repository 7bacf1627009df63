using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Holds the totals that the subdirectories of one directory have reported to it. They show which of many homes or bins
/// have changed, without a query to any of them.
/// </summary>
internal sealed class ChildReports
{
    private const int ChildrenPerQuery = 512;

    private DirectoryProtocol.Found? _seen;
    private List<(DirectoryId Id, string Name)> _children = [];

    public Dictionary<string, ChildTotals> ByName { get; private set; } = [];

    /// <summary>Reads the reports if the totals have changed. The next call repeats a failed read.</summary>
    /// <returns>The names of the subdirectories that are new, changed or gone.</returns>
    public async Task<List<string>> RefreshAsync(DirectorySession session, DirectoryProtocol.Found directory)
    {
        var hasSameChildren =
            _seen is { } seen
            && seen.Directory == directory.Directory
            && seen.Counts == directory.Counts
            && seen.Self.Times.Modified == directory.Self.Times.Modified;
        if (hasSameChildren && _seen!.Tree == directory.Tree)
            return [];

        var children = hasSameChildren ? _children : await ListAsync(session, directory.Directory);
        if (children is null || await ReadAsync(session, directory.Directory, children) is not { } reports)
            return [];

        var changed = reports
            .Keys.Union(ByName.Keys)
            .Where(name => reports.GetValueOrDefault(name)?.Version != ByName.GetValueOrDefault(name)?.Version)
            .ToList();
        _seen = directory;
        _children = children;
        ByName = reports;
        return changed;
    }

    private static async Task<List<(DirectoryId Id, string Name)>?> ListAsync(DirectorySession session, DirectoryId id)
    {
        var children = new List<(DirectoryId Id, string Name)>();
        await foreach (var (page, error) in session.ReadPagesAsync(id))
        {
            if (error is not null)
                return null;
            children.AddRange(page.Entries.OfType<ChildEntry>().Select(child => (child.Id, child.Name)));
        }

        return children;
    }

    private static async Task<Dictionary<string, ChildTotals>?> ReadAsync(
        DirectorySession session,
        DirectoryId directory,
        List<(DirectoryId Id, string Name)> children
    )
    {
        var rows = new Dictionary<DirectoryId, ChildTotals>();
        for (var next = 0; next < children.Count; )
        {
            var ids = children.Skip(next).Take(ChildrenPerQuery).Select(child => child.Id).ToList();
            var query = new ReadReport(directory, session.Facts.NewOp(), ids[0]) { Others = [.. ids.Skip(1)] };
            if (await session.AskAsync(query) is not ReportRead read)
                return null;

            if (read.Report is { } first)
                rows[first.Child] = first.Row;
            foreach (var report in read.Others)
                rows[report.Child] = report.Row;

            // The response has only as many reports as fit.
            next += read.Others.IsEmpty ? 1 : ids.IndexOf(read.Others[^1].Child) + 1;
        }

        return children
            .Where(child => rows.ContainsKey(child.Id))
            .ToDictionary(child => child.Name, child => rows[child.Id]);
    }
}
