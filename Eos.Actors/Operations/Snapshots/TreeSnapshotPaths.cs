using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Finds a path to the entry with a virtual id, which is what a file handle below <c>.snap</c> holds.
/// </summary>
internal sealed class TreeSnapshotPaths(DirectorySession session, PathWalker walker)
{
    private OperationFacts Facts => session.Facts;

    public static bool Handles(EntryNumber number, OperationFacts facts) =>
        TreeSnapshotRouter.Handles(IdOf(number), facts);

    /// <returns>Null if no snapshot has the entry, or the caller may not see it.</returns>
    public async Task<EosPath?> FindAsync(EntryNumber number)
    {
        if (await FindAnyAsync(number) is not { } path)
            return null;

        // Limits let everybody pass through a directory, but must hide its name.
        var (found, _) = await new EntryFinder(session, walker).StatEntryAsync(path);
        return found switch
        {
            DirectoryClient.FoundFile { Record.InSnapshot: not null } => path,
            DirectoryClient.FoundDirectory { Record: { InSnapshot: { } item } record }
                when item.Limits.IsEmpty || session.Authorize(EntryAction.List, path, record) is null => path,
            _ => null,
        };
    }

    private static DirectoryId IdOf(EntryNumber number) => number.Directory ?? new(number.File!.Value.Value);

    private async Task<EosPath?> FindAnyAsync(EntryNumber number)
    {
        var (slot, real) = (TreeSnapshotIds.SlotOf(IdOf(number).Value), TreeSnapshotIds.Real(IdOf(number)));
        if (slot == TreeSnapshotIds.ListSlot && number.File is null)
            return await session.AscendAsync(real, new([TreeSnapshotSettings.DirectoryName]));

        foreach (var (mark, settings) in Facts.Snapshots.Trees)
        {
            if (settings.Snapshots.FirstOrDefault(one => one.Slot == slot) is not { } snapshot)
                continue;
            var name = number.File is null
                ? new(real, "")
                : await new NameHistories(mark, Facts, session.Context).FindNameAsync(real.Value, snapshot.Epoch);
            var reader = new TreeSnapshotReader(mark, settings, snapshot.Epoch, Facts, session.Context);
            if (name is { } at && await reader.ReadWayAsync(at.Directory) is { } way)
                return await PathOfAsync(snapshot, way, at.Name);
        }

        return null;
    }

    /// <summary>
    /// Uses the deepest <c>.snap</c> that exists, so that the path stays within a mounted subdirectory.
    /// </summary>
    private async Task<EosPath?> PathOfAsync(TreeSnapshot snapshot, List<PastLocation> way, string file)
    {
        var below = new Stack<string>(file.Length > 0 ? [file] : []);
        var proc = RecycleBin.Root(Facts.Settings.Instance).Parent;
        foreach (var directory in way)
        {
            var live = await session.AscendAsync(
                directory.Record.Id,
                new([snapshot.Name, TreeSnapshotSettings.DirectoryName])
            );
            if (live is not null && !RecycleBin.IsInside(live, proc))
                return below.Aggregate(live, (path, name) => path.Child(name));
            below.Push(directory.Name.Name);
        }

        return null;
    }
}
