using Eos.Api;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Renames an S3 object from its escaped name back to its plain name once the directory or link that had the name is
/// gone. This applies to every command, so one key never has two entries.
/// </summary>
internal static class EscapedKeys
{
    public static Decision Add(DirectoryState s, Decision decision)
    {
        if (decision.Events.IsEmpty)
            return decision;

        var names = decision.Events.SelectMany(e => e.TouchedIn(s).Names).Distinct();
        foreach (var name in names.Where(name => s.Entries.Find(name) is ChildEntry or FileEntry { File.IsLink: true }))
        {
            if (ObjectNames.IsPlain(name) && s.Entries.Find(ObjectNames.EscapedFile + name) is FileEntry)
                decision = Unescape(s, name, decision);
        }

        return decision;
    }

    private static Decision Unescape(DirectoryState s, string name, Decision decision)
    {
        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        if (
            after.Entries.Find(ObjectNames.EscapedFile + name) is not FileEntry escaped
            || after.Prepared.ContainsKey(name)
        )
            return decision;

        var stamp = decision.Events[0].Stamp;
        return after.Entries.Find(name) switch
        {
            null => decision.And(new EntryRenamed(stamp, escaped.Name, name)),

            // The object had replaced a hard link, which has now turned back into a plain file as the last name.
            FileEntry { File.IsLink: false } older
                when HardLinkRules.FindLink(s, name) is { } link
                    && s.Entries.Find(link.Link) is FileEntry shared
                    && shared.File.Id == older.File.Id => Delete(
                decision.And(new EntryRenamed(stamp, escaped.Name, name)),
                older
            ),

            // The file that replaced the link also replaces the object with the same key.
            FileEntry { File.IsLink: false } => KeyHistory.NameToKeep(after, escaped, null) is { } version
                ? decision.And(new EntryRenamed(stamp, escaped.Name, version))
                : Delete(decision.And(new FileRemoved(stamp, escaped.Name)), escaped),
            _ => decision,
        };

        Decision Delete(Decision steps, FileEntry file) =>
            steps with
            {
                Effects = steps.Effects.AddRange(DeletionRules.OrdersFor(s.Self!.Id, file.File)),
            };
    }
}
