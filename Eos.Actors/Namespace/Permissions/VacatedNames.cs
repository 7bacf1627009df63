using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Records the first step of a save, in which a shared or private file loses its name.</summary>
internal static class VacatedNames
{
    /// <summary>Extends an accepted command that renames, replaces or removes a file.</summary>
    public static Decision Track(DirectoryState s, ICommand c, Decision decision, Facts facts)
    {
        if (c is Rename rename)
        {
            var successor = (s.Entries.Find(rename.From) as FileEntry)?.File.Inode ?? 0;
            var isBackup = EntryRoles.OfName(rename.To).IsListed() && TemporaryNames.IsBackup(rename.To);
            var backup = isBackup && MayBeEditor(c.Call) ? rename.To : "";
            decision = Record(s, c, FindFile(s, rename.From), decision, facts, backup);
            return Record(s, c, FindFile(s, rename.To), decision, facts, successor: successor);
        }

        if (c is CommitMove move && decision.Reply is MoveCommitted)
            return Record(s, c, FindFile(s, move.Name), decision, facts, movedTo: move.Target);

        var name = c switch
        {
            RemoveFile remove => remove.Name,
            HandOverFile recycle => recycle.Name,
            KeyCommands.AlterKey { Change.Action: KeyAction.Remove } marker => marker.Name,
            _ => null,
        };
        return name is null ? decision : Record(s, c, FindFile(s, name), decision, facts);
    }

    /// <summary>Adds the step to a decision if a later step may need it, or if it outdates an earlier one.</summary>
    public static Decision Record(
        DirectoryState s,
        ICommand c,
        FileEntry? old,
        Decision decision,
        Facts facts,
        string newName = "",
        ulong successor = 0,
        DirectoryId movedTo = default
    )
    {
        if (old is null || !EntryRoles.OfName(old.Name).IsListed())
            return decision;

        var caller = c.Call.Caller;
        var hasPrivacy = SaveRules.IsPrivate(s, old.File) || old.File.Attributes.ContainsKey(PrivatePaths.Key);
        var passesPrivacy = caller.HasNoModes && successor == 0 && hasPrivacy;
        var passesShares =
            old.File.ShareId >= SaveRules.SurvivesSaves && (newName.Length > 0 || successor != 0 || movedTo != default);
        var isKnown = s.Saves.Find(old.Name, caller.Uid, facts.Now) is not null;
        if (!passesPrivacy && !passesShares && !isKnown)
            return decision;

        var attributes = RestoredProperties.Merge(old.File.Attributes.Clear(), old.File.Attributes, key =>
            RestoredProperties.IsPermission(key) || key is AttributeKeys.ShareId or PrivatePaths.Key
        );
        var file = EntryRules.EmptyFile(s, c.Call, old.File.Id, old.File.Mode, default, facts);
        file = file with { Owner = old.File.Owner, Attributes = attributes };
        var stamp = SaveRules.StampOf(facts);
        if (isKnown || !s.Saves.IsFullFor(caller.Uid, facts.Now))
            return decision.And(
                new NameVacated(stamp, old.Name, caller.Uid, file, newName, successor) { MovedTo = movedTo }
            );
        return passesPrivacy
            ? decision.And(new NameVacated(stamp, "", caller.Uid, file with { Mode = 0 }, "", 0))
            : decision;
    }

    /// <summary>Returns the file behind a name, or null if there is none in this directory.</summary>
    public static FileEntry? FindFile(DirectoryState s, string name)
    {
        var entry = s.Entries.Find(name) as FileEntry;
        if (entry is not { File.IsHardLink: true })
            return entry;
        return HardLinkRules.FindShared(s, entry.File.Link) is { } target ? new(name, target.File.Unshared()) : null;
    }

    /// <summary>Editors use a mount or WebDAV. A file that any other client renames keeps its shares.</summary>
    private static bool MayBeEditor(Call call) => call.Caller.HasNoModes || MountAuthor.Of(call.Op) != 0;
}
