using Eos.Api;
using Eos.Kernel;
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
                var entries = new List<DirectoryEntry>();
                var snapshots = settings
                    .Snapshots.Where(snapshot => NameOrder.Instance.Compare(snapshot.Name, page.After) > 0)
                    .OrderBy(snapshot => snapshot.Name, NameOrder.Instance);
                foreach (var some in snapshots.Chunk((int)Math.Clamp(page.Limit, 1, facts.Settings.WalkWidth)))
                {
                    if (entries.Count >= page.Limit)
                        return PageOf(more: true);
                    entries.AddRange((await Task.WhenAll(some.Select(EntryAsync))).OfType<ChildEntry>());
                }

                return PageOf(more: false);

                Page PageOf(bool more) =>
                    new(query.Directory, query.Op, Record, [.. entries], more) { Counts = counts };
            case KeyCommands.LookupKey:
                return new Found(query.Directory, query.Op, Record, counts, null, null);
            default:
                // S3 lists a snapshot only by a prefix that names it.
                return new KeyCommands.KeyPage(query.Directory, query.Op, Record, [], More: false);
        }

        Task<ChildEntry?> EntryAsync(TreeSnapshot snapshot) =>
            new TreeSnapshotView(parent.Snapshots, settings, snapshot, facts, context).DescribeTopAsync(live);
    }
}
