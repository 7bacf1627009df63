using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds the last permissions of a snapshot's entries, and those of the directories to which their owners have moved
/// them. A move by another user does not count, so that nobody can hide the history of other users' files.
/// </summary>
internal sealed class LastPermissions(
    DirectoryId mark,
    DirectoryId top,
    ulong epoch,
    OperationFacts facts,
    IOperationContext context
)
{
    private readonly PresentDirectories _present = new(facts, context);

    /// <param name="way">A directory, followed by its ancestors in the snapshot.</param>
    public async ValueTask<ImmutableArray<HistoryLimit>> OfDirectoryAsync(List<PastLocation> way)
    {
        var limits = ImmutableArray<HistoryLimit>.Empty;
        foreach (var (then, present, name) in way)
        {
            var last = await ReadLastAsync(present) ?? then;
            if (!UndoRules.HasSameSettings(then, last))
                limits = limits.Add(new(then.Owner.Uid) { Directory = last, IsAbove = then.Id != way[0].Record.Id });
            if (then.Id == top || last.Parent == name.Directory)
                continue;

            var target = await FindTargetAsync(await _present.ReadDeparturesAsync(present), then.Owner, last.Owner);
            if (target is not null && target.Id != name.Directory)
                limits = limits.AddRange(await OfTargetAsync(target, then.Owner, null, then.Id == way[0].Record.Id));
        }

        return limits;
    }

    /// <summary>Adds today's records of a file and its last permissions to its item.</summary>
    /// <param name="live">The live directory's reply to a lookup of the file's name in the snapshot.</param>
    public async Task<TreeSnapshotItem> AddFileAsync(TreeSnapshotItem item, FileRecord file, IReply live, string name)
    {
        var (named, home) = await ResolveAsync(live);
        if (named?.Id == file.Id)
            return item with { Files = named.IsLink ? [] : [named], Holder = (home, named) };

        // Editors save by replacing a file, so its owner's new file under the same name counts as the same file.
        var located = await new PreservedFiles(mark, facts, context).LocateAsync(file.Id);
        var same = TreeSnapshotIds.IsStore(mark, located.Directory) ? null : located.File;
        FileRecord?[] today = [named?.Owner.Uid == file.Owner.Uid ? named : null, same];
        var limits =
            named?.Inode == file.Inode
                ? [new(file.Owner.Uid) { File = named }]
                : await OfDepartedAsync(file, new(live.Directory, name), located);
        return item with
        {
            Files = [.. today.OfType<FileRecord>().Where(one => !one.IsLink)],
            Limits = item.Limits.AddRange(limits),
            Holder = located.File is { } stored ? (located.Directory, stored) : null,
        };
    }

    private async Task<List<HistoryLimit>> OfDepartedAsync(
        FileRecord file,
        TreeName name,
        PreservedFiles.Location located
    )
    {
        var departures = await _present.ReadDeparturesAsync(UndoKeys.FileDepartures(mark, file.Inode));
        var limits = await OfSuccessorsAsync(file, name, fromOrder: 0);
        if (departures is not [var latest, ..] || latest.Epoch < epoch)
        {
            // A file that ended in format 6 has no departure, but its preserved data still has its mode.
            if (located.File is { } kept)
                limits.Add(new(file.Owner.Uid) { File = file with { Owner = kept.Owner, Mode = kept.Mode } });
            return limits;
        }

        var isLive = located.File?.Inode == file.Inode && !TreeSnapshotIds.IsStore(mark, located.Directory);
        var last = isLive ? located.File! : latest.Value.File!;
        if (latest.Value.Last is var lastName && lastName != name)
        {
            var there = await ReadFileAsync(lastName);
            if (there?.Inode == file.Inode)
                last = there;
            else
                limits.AddRange(await OfSuccessorsAsync(file, lastName, latest.Order));
            if (there?.Owner.Uid == file.Owner.Uid)
                limits.Add(new(file.Owner.Uid) { File = there });
        }

        limits.AddRange(await OfFileAsync(file.Owner, last, departures, name.Directory));
        return limits;
    }

    /// <summary>Returns the limits of the owner's later files that have had a name, and have left it too.</summary>
    private async Task<List<HistoryLimit>> OfSuccessorsAsync(FileRecord file, TreeName name, ulong fromOrder)
    {
        var limits = new List<HistoryLimit>();
        foreach (var departure in await _present.ReadDeparturesAsync(UndoKeys.NameDepartures(mark, name)))
        {
            var later = departure.Value.File!;
            var isLater = departure.Epoch >= epoch && departure.Order >= fromOrder && later.Inode != file.Inode;
            if (isLater && later.Owner.Uid == file.Owner.Uid)
                limits.AddRange(await OfFileAsync(file.Owner, later, [departure], name.Directory));
        }

        return limits;
    }

    private async Task<List<HistoryLimit>> OfFileAsync(
        Owner owner,
        FileRecord last,
        List<StoredDeparture> departures,
        DirectoryId origin
    ) =>
        await FindTargetAsync(departures, owner, last.Owner) is { } target && target.Id != origin
            ? await OfTargetAsync(target, owner, last, isOwnMove: true)
            : [new(owner.Uid) { File = last }];

    /// <summary>
    /// Returns the last directory of the tree to which the owner or root has moved an entry, or null.
    /// </summary>
    private async Task<PresentDirectory?> FindTargetAsync(List<StoredDeparture> departures, Owner then, Owner last)
    {
        foreach (var (_, _, move) in departures.Where(one => one.Epoch >= epoch && one.Value.Target != default))
        {
            if (move.Mover != 0 && move.Mover != then.Uid && move.Mover != last.Uid)
                continue;
            var target = await _present.ReadAsync(move.Target);
            if (target.Mark == mark)
                return target;
        }

        return null;
    }

    /// <summary>
    /// Returns the limits of a move's target and its ancestors, as they are or last were in the tree.
    /// </summary>
    /// <param name="isOwnMove">Whether the entry itself has moved, and not a directory above it.</param>
    private async Task<List<HistoryLimit>> OfTargetAsync(
        PresentDirectory at,
        Owner owner,
        FileRecord? file,
        bool isOwnMove
    )
    {
        var movedTo = isOwnMove ? at.Id : default;
        List<HistoryLimit> limits = file is null ? [] : [new(owner.Uid) { File = file }];
        var visited = new HashSet<DirectoryId>();
        while (visited.Add(at.Id) && await ReadLastAsync(at) is { } record)
        {
            limits.Add(
                new(owner.Uid)
                {
                    Directory = record,
                    File = file,
                    IsAbove = file is null,
                    MovedTo = movedTo,
                }
            );
            if (at.Id == top)
                return limits;
            at = await ReadLastParentAsync(at, record) ?? at;
            file = null;
        }

        return [HistoryLimit.Unknown(owner)];
    }

    /// <summary>
    /// Returns the parent, or the one that a directory has left for the recycle bin. Null if unknown.
    /// </summary>
    private async Task<PresentDirectory?> ReadLastParentAsync(PresentDirectory directory, DirectoryRecord record)
    {
        var parent = await _present.ReadAsync(record.Parent);
        if (parent.Mark == mark)
            return parent;
        var move = (await _present.ReadDeparturesAsync(directory)).Find(one => one.Value.Target != default);
        return move is null ? null : await _present.ReadAsync(move.Value.From);
    }

    /// <returns>Null for a directory that was removed in format 6.</returns>
    private async ValueTask<DirectoryRecord?> ReadLastAsync(PresentDirectory directory) =>
        directory.Today
        ?? (await _present.ReadDeparturesAsync(directory))
            .Select(one => one.Value.Directory)
            .FirstOrDefault(record => record is not null);

    /// <summary>Reads a live file, in a form whose mode applies in any directory if it does in its own.</summary>
    private async Task<FileRecord?> ReadFileAsync(TreeName name)
    {
        var live = await TreeSnapshotReader.LookupLiveAsync(name, facts, context);
        var (file, _) = await ResolveAsync(live);
        return file is null ? null : PosixRules.Leaving(((Found)live!).Self, file);
    }

    private async Task<(FileRecord? File, DirectoryId Home)> ResolveAsync(IReply? live)
    {
        if (live is not Found { Entry: FileEntry entry })
            return default;
        var outcome = await new SharedFiles(DirectorySession.OfRoot(facts, context)).ResolveAsync(
            live.Directory,
            entry
        );
        return outcome is LinkOutcome.Present(var target, var home)
            ? ((target as FileEntry)?.File, home)
            : (null, live.Directory);
    }
}
