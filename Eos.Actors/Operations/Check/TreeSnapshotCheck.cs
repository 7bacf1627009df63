using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>An earlier state of a file that a snapshot shows.</summary>
/// <param name="Path">The path in the latest such snapshot.</param>
internal sealed record PastFile(DirectoryId Mark, FileRecord File, string Path);

/// <summary>Finds the files in snapshots whose data no file holds, and the old paths of preserved files.</summary>
internal sealed class TreeSnapshotCheck(OperationFacts facts, IOperationContext context)
{
    /// <summary>The max number of references in a page.</summary>
    private const int PageRows = 128;

    /// <summary>The max number of lost files in a page. Their paths must fit in one message.</summary>
    private const int MaxLost = 8;

    private static readonly int NameLength = UndoKeys.Contents(default, default).Length;

    private readonly DirectorySession _session = DirectorySession.OfRoot(facts, context);

    /// <summary>Checks one page of the references of all trees.</summary>
    /// <param name="after">The key to continue after, or empty.</param>
    /// <returns>Also the key to continue after, or null after the last page.</returns>
    public async Task<(List<PastFile> Lost, byte[]? Next)> FindLostAsync(byte[] after)
    {
        var first = after.Length < UndoKeys.MarkLength ? 0 : Keys.Number(after.AsSpan(0, UndoKeys.MarkLength));
        foreach (var mark in facts.Snapshots.Trees.Keys.Where(mark => mark.Value >= first).Order())
        {
            var allShards = UndoKeys.Shard(mark, 0)[..^1];
            var page = await UndoPage.ReadAsync(context, allShards, mark.Value == first ? after : default, PageRows);
            if (page.Rows.IsEmpty)
                continue;

            var lost = new List<PastFile>();
            foreach (var reference in page.Rows.TakeWhile(_ => lost.Count < MaxLost))
            {
                after = reference.Key.ToArray();
                if (await FindLostAsync(mark, reference.Key) is { } file)
                    lost.Add(file);
            }

            return (lost, after);
        }

        return ([], null);
    }

    /// <summary>Returns a path in a snapshot that a preserved file serves, or null for any other file.</summary>
    public async Task<string?> FindOldPathAsync(DirectoryId directory, string name)
    {
        if (MarkOfStore(directory) is not { Value: > 0 } mark || PreservedName.Parse(name) is not { } preserved)
            return null;

        var page = await UndoPage.ReadAsync(context, UndoKeys.Contents(mark, preserved));
        foreach (var reference in page.Rows.OrderByDescending(row => UndoKeys.EpochOf(row.Key.Span)))
        {
            if (await ReadShownAsync(mark, reference.Key) is var (file, snapshot))
                return await PathOfAsync(mark, snapshot, file, reference.Key);
        }

        return null;
    }

    /// <summary>Returns the mark of the tree whose preserved files the directory holds, or 0.</summary>
    public DirectoryId MarkOfStore(DirectoryId directory) =>
        facts.Snapshots.Trees.Keys.FirstOrDefault(mark => TreeSnapshotIds.IsStore(mark, directory));

    private async Task<PastFile?> FindLostAsync(DirectoryId mark, ReadOnlyMemory<byte> reference)
    {
        if (await ReadShownAsync(mark, reference) is not var (file, _))
            return null;
        if (
            await new PreservedFiles(mark, facts, context).FindDataAsync(file) is not { File: null, IsInTransit: false }
        )
            return null;

        // The snapshot may have been removed meanwhile, and its data with it.
        if (await ReadShownAsync(mark, reference) is not var (_, snapshot))
            return null;
        return new(mark, file, await PathOfAsync(mark, snapshot, file, reference));
    }

    /// <summary>Reads the row of a reference. Returns null if it serves no snapshot.</summary>
    private async Task<(FileRecord File, TreeSnapshot Latest)?> ReadShownAsync(
        DirectoryId mark,
        ReadOnlyMemory<byte> reference
    )
    {
        var epoch = UndoKeys.EpochOf(reference.Span);
        if (facts.Snapshots[mark]?.Snapshots.LastOrDefault(one => one.Epoch <= epoch) is not { } snapshot)
            return null;

        var at = UndoKeys.NameOf(reference.Span, NameLength);
        var item = UndoKeys.Entry(mark, at.Directory, at.Name);
        var page = await UndoPage.ReadAsync(context, item, UndoKeys.At(item, snapshot.Epoch - 1), limit: 1);
        return
            page.Rows is [var row]
            && page.Epochs.Snapshots.Contains(snapshot.Epoch)
            && UndoKeys.EpochOf(row.Key.Span) == epoch
            && UndoRow.Codec.Decode(row.Value).Previous is { IsEmpty: false } previous
            && EntryShapes.Entry.Decode(previous) is FileEntry entry
            ? (entry.File, snapshot)
            : null;
    }

    private async Task<string> PathOfAsync(
        DirectoryId mark,
        TreeSnapshot snapshot,
        FileRecord file,
        ReadOnlyMemory<byte> reference
    )
    {
        var at = UndoKeys.NameOf(reference.Span, NameLength);
        if (SharedNames.HasLinks(file))
            at = await new NameHistories(mark, facts, context).FindNameAsync(file.Inode, snapshot.Epoch) ?? at;

        var path = at.Name;
        while (at.Directory.Value != facts.Snapshots[mark]?.Top)
        {
            if (path.Length > EosPath.MaxPath || await LocateAsync(mark, snapshot, at.Directory) is not { } above)
                return $"/{path}"; // The directory was outside the tree, such as in the recycle bin.
            at = above;
            path = $"{at.Name}/{path}";
        }

        var top = await _session.AscendAsync(at.Directory, []);
        return $"{top}/{TreeSnapshotSettings.DirectoryName}/{snapshot.Name}/{path}";
    }

    /// <summary>Returns the first location that a directory has left since the snapshot, or else today's.</summary>
    private async Task<TreeName?> LocateAsync(DirectoryId mark, TreeSnapshot snapshot, DirectoryId directory)
    {
        var today = await _session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory));
        var prefix = UndoKeys.Location(mark, directory);
        var left = (await UndoPage.ReadAsync(context, prefix))
            .Rows.Select(row => row.Key)
            .Where(key => UndoKeys.EpochOf(key.Span) >= snapshot.Epoch)
            .OrderBy(key => UndoKeys.EpochOf(key.Span))
            .FirstOrDefault();
        if (!left.IsEmpty)
            return UndoKeys.NameOf(left.Span, prefix.Length);
        return today is { Name.Length: > 0 } spot ? new(spot.Directory, spot.Name) : null;
    }
}
