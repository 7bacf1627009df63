using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Api.FeedProtocol;

namespace Eos.Services;

/// <summary>
/// The changes of a former source that may not have reached the other site before its promotion. Only these can be
/// conflicts in a failback.
/// </summary>
internal sealed class UnsentChanges(bool hadHistory)
{
    private readonly HashSet<TreeName> _names = [];
    private readonly HashSet<ulong> _files = [];

    /// <summary>The directories with a change anywhere below them.</summary>
    private readonly HashSet<DirectoryId> _directories = [];

    /// <summary>The directories that came with contents, for which the feed has no rows.</summary>
    private readonly HashSet<DirectoryId> _arrivals = [];

    /// <summary>Reads the local feed from the other site's last position. Returns null if that is impossible.</summary>
    public static async Task<UnsentChanges?> ReadAsync(
        TreeDependencies dependencies,
        DirectoryId top,
        AppliedChanges? applied,
        CancellationToken cancel
    )
    {
        if (applied is null)
            return null;
        var unsent = new UnsentChanges(applied.HasHistory);
        foreach (var (directory, name) in applied.Missing)
            unsent.Add(new TreeName(new(directory), name));
        try
        {
            for (var page = new ChangePage([], applied.Cursor, HasMore: true); page.HasMore; )
            {
                var changes = await dependencies.Client.AskAsync<Changes>(
                    head => new ReadChanges(head, $"cid:{top.Value}", page.Cursor) { WantsRows = true },
                    cancel
                );
                foreach (var row in changes.Rows)
                    unsent.Add(row);
                page = changes.Page;
            }
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            return null;
        }

        var waiting = new Stack<DirectoryId>(unsent._directories);
        while (waiting.TryPop(out var directory))
            if (
                directory != top
                && await dependencies.RunAsync(steps => steps.ParentOfAsync(directory), cancel) is { } parent
                && unsent._directories.Add(parent)
            )
                waiting.Push(parent);
        return unsent;
    }

    public bool Includes(DirectoryId directory, TreeEntry entry) =>
        _names.Contains(new(directory, entry.Name))
        || _arrivals.Contains(directory)
        || (entry.IsDirectory ? _directories.Contains(new(entry.Id)) : _files.Contains(entry.Id))
        || (!hadHistory && EntryRoles.OfName(entry.Name).IsObjectHistory());

    /// <summary>Checks whether a directory's own properties have changed.</summary>
    public bool IncludesSelf(DirectoryId directory) => _names.Contains(new(directory, ""));

    private void Add(TreeName name)
    {
        _names.Add(name);
        _directories.Add(name.Directory);
    }

    private void Add(FeedRow row)
    {
        Add(row.At);
        if (!row.IsDirectory)
            _files.Add(row.Id);
        if (row.Kind == ChangeKind.Arrived)
            _arrivals.Add(row.At.Directory);
    }
}
