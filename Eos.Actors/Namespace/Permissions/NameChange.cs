using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// A recent step of what may be a save: a shared or private file has lost its name, or a new file was moved in. A
/// directory derives these from its events, and its snapshots leave them out.
/// </summary>
/// <param name="Name">The lost name, or empty if the file was moved in.</param>
/// <param name="NewName">The file's new name in this directory, or empty if it has none.</param>
/// <param name="Successor">The inode of the file that was renamed over it, or 0.</param>
internal sealed record NameChange(string Name, FileRecord File, Instant At, string NewName, ulong Successor)
{
    /// <summary>The max time between the steps of a save.</summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(30);

    private const int MaxPerDirectory = 32;

    /// <summary>Returns how a shared or private file has just lost the name, or null if none has.</summary>
    public static NameChange? Find(DirectoryState s, string name, Instant now) =>
        s.NameChanges.LastOrDefault(change => change.Name == name && now - change.At <= Lifetime);

    /// <summary>Checks whether a file has just been created in this directory.</summary>
    public static bool IsNewHere(DirectoryState s, FileRecord file, Instant now) =>
        now - file.Times.Born <= Lifetime
        && !s.NameChanges.Any(change => change.Name.Length == 0 && change.File.Times.Born == file.Times.Born);

    /// <summary>Returns a directory's list after an event.</summary>
    public static ImmutableArray<NameChange> After(DirectoryState s, IEvent e)
    {
        var changes = s.NameChanges;
        var now = e.Stamp.At;
        if (changes is [.., var last] && now - last.At > Lifetime)
            changes = [];

        switch (e)
        {
            case EntryRenamed renamed when s.Entries.Find(renamed.From) is FileEntry source:
                Vacate(renamed.From, EntryRoles.OfName(renamed.To).IsListed() ? renamed.To : "", 0);
                Vacate(renamed.To, "", source.File.Inode);
                break;
            case FileRemoved removed:
                Vacate(removed.Name, "", 0);
                break;
            case EntryMoved moved:
                Vacate(moved.Name, "", 0);
                break;
            case MoveFinished { Entry: FileEntry arrived } when now - arrived.File.Times.Born <= Lifetime:
                changes = changes.Add(new("", arrived.File, now, "", 0));
                break;
        }

        return changes.Length > MaxPerDirectory ? changes.RemoveRange(0, changes.Length - MaxPerDirectory) : changes;

        void Vacate(string name, string newName, ulong successor)
        {
            if (s.Entries.Find(name) is not FileEntry { File: var file } || !EntryRoles.OfName(name).IsListed())
                return;
            changes = Without(changes, name);
            if (file.ShareId is not null || PrivateEntries.IsPrivate(file.Mode))
                changes = changes.Add(new(name, file, now, newName, successor));
        }
    }

    private static ImmutableArray<NameChange> Without(ImmutableArray<NameChange> changes, string name) =>
        changes.RemoveAll(change => change.Name == name);
}
