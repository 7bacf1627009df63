using System.Security.Cryptography;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Records that an entry was moved, renamed, replaced or removed, with its permissions at that time.</summary>
/// <param name="Last">The entry's new name, or the one under which it ended.</param>
/// <param name="Mover">The user who moved the entry, or 0 if it has not left its directory.</param>
[Wire("departure")]
internal sealed partial record Departure([Field(1)] DirectoryId From, [Field(2)] TreeName Last, [Field(3)] uint Mover)
{
    /// <summary>The permissions of a file, with its inode as the id. Null for a directory.</summary>
    [Field(4)]
    public FileRecord? File { get; init; }

    /// <summary>The record of a removed directory, or null.</summary>
    [Field(5)]
    public DirectoryRecord? Directory { get; init; }

    /// <summary>The directory to which the entry has moved, or 0.</summary>
    public DirectoryId Target => Last.Directory == From ? default : Last.Directory;
}

/// <summary>
/// Produces the rows that keep an entry's last permissions and location in force for earlier snapshots. A row replaces
/// an earlier one with the same key, so repeated changes of a name add no rows.
/// </summary>
internal static class DepartureRules
{
    private const int DigestLength = 16;

    /// <summary>
    /// Returns the rows of a decision. They must be stored after its undo rows, on which they depend.
    /// </summary>
    public static List<IndexOp> RowsFor(DirectoryState before, object message, Decision decision, DirectoryState after)
    {
        List<IndexOp> rows = [];
        if (before.Self is not { Snapshots: { Value: > 0 } mark } self || TreeSnapshotIds.IsStore(mark, self.Id))
            return rows;

        var names = decision
            .Events.SelectMany(e => e.TouchedIn(before).Names)
            .Distinct()
            .Where(UndoRules.IsRecorded)
            .ToList();
        foreach (var old in names.Select(name => before.Entries.Find(name)).OfType<DirectoryEntry>())
        {
            var move = decision.Events.OfType<EntryMoved>().FirstOrDefault(e => e.Name == old.Name);
            var departure =
                move is not null && message is ICommand command
                    ? new Departure(self.Id, new(move.Target, move.NewName), command.Call.Caller.Uid)
                    : new Departure(self.Id, new(self.Id, FindNewName(old, names, after) ?? old.Name), 0);
            if (old is FileEntry file)
                rows.AddRange(FileRows(before, file, (after.Entries.Find(old.Name) as FileEntry)?.File, departure));
            else if (move is not null)
                rows.Add(DirectoryRow(mark, ((ChildEntry)old).Id, departure));
        }

        if (after.Life == Life.Gone && before.Life != Life.Gone)
            rows.Add(DirectoryRow(mark, self.Id, new(self.Parent, new(self.Parent, ""), 0) { Directory = self }));
        return rows;
    }

    private static string? FindNewName(DirectoryEntry old, List<string> names, DirectoryState after) =>
        old is FileEntry { File.Inode: var inode }
            ? names.Find(name => (after.Entries.Find(name) as FileEntry)?.File.Inode == inode)
            : null;

    private static IEnumerable<IndexOp> FileRows(
        DirectoryState before,
        FileEntry old,
        FileRecord? now,
        Departure departure
    )
    {
        var (file, mark) = (old.File, before.Self!.Snapshots);
        var hasLeft = now?.Inode != file.Inode;
        if (!hasLeft && now!.Owner.Uid == file.Owner.Uid)
            yield break;

        var target = file.IsHardLink ? HardLinkRules.FindShared(before, file.Link)?.File ?? file : file;
        var permissions = PermissionsOf(PosixRules.Leaving(before.Self, target));
        departure = departure with { File = permissions with { Id = new(target.Inode) } };
        ReadOnlyMemory<byte>[] shown = [UndoKeys.InodeLocation(mark, file.Inode), UndoKeys.Generations(mark, file.Id)];
        if (hasLeft && !file.IsHardLink)
            yield return Row(UndoKeys.FileDepartures(mark, file.Inode), departure, shown);

        // Later files under this name stand for the one in the snapshot, so each distinct ending is kept.
        var ofName = UndoKeys.NameDepartures(mark, new(departure.From, old.Name));
        var digest = SHA256.HashData(RecordShapes.File.Encode(permissions))[..DigestLength];
        yield return Row([.. ofName, .. digest], departure, [.. shown, ofName]);
    }

    private static FileRecord PermissionsOf(FileRecord file)
    {
        var attributes = file.Attributes.RemoveRange(file.Attributes.Keys.Where(key => !IsPermission(key)));
        return new(default, default, file.Owner, file.Mode, default, new(0, Checksum.None, default, []), attributes);
    }

    private static bool IsPermission(string key) =>
        key
            is EntryAcl.SysKey
                or EntryAcl.UserKey
                or EntryAcl.EvaluateKey
                or EntryAcl.OwnerKey
                or PosixAcl.AccessKey
                or PosixRules.Key
                or PrivateEntries.InheritedKey;

    /// <summary>
    /// A directory that no snapshot shows gets its row too, because an older entry may have moved into it.
    /// </summary>
    private static IndexOp DirectoryRow(DirectoryId mark, DirectoryId directory, Departure departure) =>
        Row(UndoKeys.DirectoryDepartures(mark, directory), departure, []);

    private static IndexOp Row(byte[] prefix, Departure departure, ReadOnlyMemory<byte>[] conditions) =>
        UndoRules.Row(
            [.. prefix, .. Keys.Number(departure.Target.Value), .. Keys.Number(departure.Mover)],
            new(Departure.Codec.Encode(departure)) { Conditions = [.. conditions] }
        );
}
