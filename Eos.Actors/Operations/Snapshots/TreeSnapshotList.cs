using Eos.Api;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>A directory's <c>.snap</c>, which has one entry for each snapshot that includes the directory.</summary>
internal sealed class TreeSnapshotList(DirectoryRecord parent, TreeSnapshotSettings settings, OperationFacts facts)
{
    /// <summary>The record of <c>.snap</c>, with the permissions of its parent.</summary>
    public DirectoryRecord Record { get; } =
        TreeSnapshotView.ToVirtual(parent, TreeSnapshotIds.ListSlot, new(parent.Snapshots)) with
        {
            Parent = parent.Id,
            // No ctime tells the path cache when a snapshot is removed, so this one never looks unchanged.
            Times = parent.Times.ModifiedAt(facts.Now),
        };

    /// <summary>Returns the list of a live directory, or null if it is not in a tree with snapshots.</summary>
    public static TreeSnapshotList? Of(DirectoryRecord directory, OperationFacts facts) =>
        facts.Snapshots[directory.Snapshots] is { } settings && directory.Tree.Value == settings.Top
            ? new(directory, settings, facts)
            : null;

    /// <param name="live">The parent's reply to a lookup.</param>
    public async Task<IReply?> AnswerAsync(IQuery query, IReply live, IOperationContext context)
    {
        var counts = new DirectoryCounts(0, (ulong)settings.Snapshots.Length, 0);
        switch (query is Peek peek ? peek.Question : query)
        {
            case Lookup lookup:
                var entry = settings.Find(lookup.Name) is { } named ? await EntryAsync(named) : null;
                return new Found(query.Directory, query.Op, Record, counts, entry, null);
            case ReadPage page:
                var (entries, more) = await ReadAsync(
                    name => name,
                    KeyRange.After(page.After),
                    (int)Math.Min(page.Limit, EntryPages.MaxEntries)
                );
                return new Page(query.Directory, query.Op, Record, [.. entries], more) { Counts = counts };
            case KeyCommands.ReadKeys { Range: var range }:
                (entries, more) = await ReadAsync(name => $"{name}/", range.From, range.Limit);
                var rows = entries.Select(one => new KeyRow($"{one.Name}/", null, IsLatest: false) { Folder = one.Id });
                return new KeyCommands.KeyPage(query.Directory, query.Op, Record, [.. rows], more);
            default:
                return new Found(query.Directory, query.Op, Record, counts, null, null);
        }

        // One snapshot is read at a time, because the first caches the ancestors for all others.
        async Task<(List<ChildEntry>, bool More)> ReadAsync(Func<string, string> keyOf, string from, int limit)
        {
            var found = new List<ChildEntry>();
            var snapshots = settings.Snapshots.Where(one => NameOrder.Instance.Compare(keyOf(one.Name), from) >= 0);
            foreach (var snapshot in snapshots.OrderBy(one => keyOf(one.Name), NameOrder.Instance))
            {
                if (found.Count >= Math.Max(limit, 1))
                    return (found, true);
                if (await EntryAsync(snapshot) is { } child)
                    found.Add(child);
            }

            return (found, false);
        }

        Task<ChildEntry?> EntryAsync(TreeSnapshot snapshot) =>
            new TreeSnapshotView(parent.Snapshots, settings, snapshot, facts, context).DescribeTopAsync(live);
    }
}
