using System.Collections.Concurrent;
using System.Collections.Immutable;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// A gateway's cache of the index rows that locate shared entries and their ancestors. A stale row can only hide a
/// moved entry, or show the way to its old location, for the TTL.
/// </summary>
internal sealed class ShareLocations
{
    private const int MaxRows = 100_000;

    /// <summary>The max number of files with one share id. S3 versions of a shared file keep the id.</summary>
    private const int MaxFiles = 100;

    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<
        SharedEntry,
        (Instant Until, ImmutableArray<NamespaceIndex.Spot> Spots)
    > _rows = new();

    private int _added;

    /// <summary>Reads the directories and names of an entry, without the cache.</summary>
    public static async Task<ImmutableArray<NamespaceIndex.Spot>> ReadAsync(
        IOperationContext context,
        SharedEntry entry
    )
    {
        var index = entry.IsFile ? NamespaceIndex.Shares : NamespaceIndex.Directories;
        var rows = await context.ReadRowsAsync(index, NamespaceIndex.Key(new FileId(entry.Id)), default, MaxFiles);
        return rows is null ? [] : [.. rows.Rows.Select(row => NamespaceIndex.SpotOf(row.Value.Span))];
    }

    /// <summary>Returns the directories that hold an entry.</summary>
    public async Task<IEnumerable<DirectoryId>> FindParentsAsync(
        IOperationContext context,
        SharedEntry entry,
        Instant now
    ) => (await FindSpotsAsync(context, entry, now)).Select(spot => spot.Directory);

    /// <summary>Returns the directories and names of an entry.</summary>
    public async Task<ImmutableArray<NamespaceIndex.Spot>> FindSpotsAsync(
        IOperationContext context,
        SharedEntry entry,
        Instant now
    )
    {
        if (!_rows.TryGetValue(entry, out var row) || now >= row.Until)
        {
            row = (now + TimeToLive, await ReadAsync(context, entry));
            if (Interlocked.Increment(ref _added) % MaxRows == 0)
                _rows.Clear();
            _rows[entry] = row;
        }

        return row.Spots;
    }

    /// <summary>Checks whether an entry is a directory, or is somewhere below it.</summary>
    public async Task<bool> IsWithinAsync(
        IOperationContext context,
        SharedEntry entry,
        DirectoryId directory,
        Instant now
    )
    {
        var seen = new HashSet<SharedEntry> { entry };
        var pending = new Stack<SharedEntry>(seen);
        while (pending.TryPop(out var next))
        {
            if (next == new SharedEntry(IsFile: false, directory.Value))
                return true;
            foreach (var parent in await FindParentsAsync(context, next, now))
            {
                if (parent != DirectoryId.Root && seen.Add(new(IsFile: false, parent.Value)))
                    pending.Push(new(IsFile: false, parent.Value));
            }
        }

        return false;
    }

    /// <summary>Returns the shares of an entry, and those of a user below it.</summary>
    public async Task<List<Share>> FindSharesAsync(
        IOperationContext context,
        DirectoryEntry entry,
        uint uid,
        OperationFacts facts
    )
    {
        var table = ShareTable.Of(facts.Instance());
        if (entry is not ChildEntry tree)
            return ((FileEntry)entry).File.ShareId is { } id
                ? [.. table.OfEntry(new(IsFile: true, id)).Where(share => !share.HasExpired(facts.Now))]
                : [];

        var found = new List<Share>();
        var shares = table.OwnedBy(uid).Union(table.OfEntry(new(IsFile: false, tree.Id.Value)));
        foreach (var share in shares.Where(share => !share.HasExpired(facts.Now)))
        {
            if (await IsWithinAsync(context, share.Entry, tree.Id, facts.Now))
                found.Add(share);
        }

        return found;
    }
}
