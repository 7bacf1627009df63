using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Ensures that no version is more permissive than a newer one, where file modes apply. Otherwise deleting or replacing
/// a private file would expose its history.
/// </summary>
internal static class VersionModes
{
    public static Decision Add(DirectoryState s, Decision decision)
    {
        if (decision.Events.IsEmpty)
            return decision;
        var names = decision
            .Events.SelectMany(e => e.TouchedIn(s).Names)
            .Where(MayBeVersion)
            .Where(name => s.Entries.Find(name) is null)
            .Distinct()
            .ToList();
        if (names.Count == 0)
            return decision;

        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        var created = names
            .Select(after.Entries.Find)
            .OfType<FileEntry>()
            .Where(entry => after.Self is { } self && PosixRules.ModeApplies(self, entry.File));
        foreach (var entry in created)
            decision =
                EntryRoles.OfName(entry.Name) == EntryRole.ObjectVersion
                    ? Narrow(decision, after.Self!, ObjectHistory(after, entry), isNewestFirst: true)
                : IsFileVersion(entry)
                    ? Narrow(
                        decision,
                        after.Self!,
                        after.Entries.All.OfType<FileEntry>().Where(IsFileVersion).Reverse(),
                        isNewestFirst: false
                    )
                : decision;
        return decision;
    }

    private static bool MayBeVersion(string name) =>
        name is [>= '0' and <= '9', ..] ? name.Contains('.') : EntryRoles.OfName(name) == EntryRole.ObjectVersion;

    private static bool IsFileVersion(FileEntry entry) =>
        EntryRoles.OfFile(EntryRole.VersionDirectory, entry.Name, entry.File) == EntryRole.FileVersion;

    private static IEnumerable<FileEntry> ObjectHistory(DirectoryState s, FileEntry newest)
    {
        var prefix = newest.Name[..(newest.Name.LastIndexOf(ObjectNames.RankSeparator) + 1)];
        var history = KeyOrder
            .Scan(s, prefix, newest.Name[prefix.Length..])
            .Select(one => one.Entry)
            .OfType<FileEntry>();
        return newest.File.IsDeleteMarker() ? [] : history.Where(entry => !entry.File.IsDeleteMarker());
    }

    /// <param name="history">The versions, newest first.</param>
    /// <param name="isNewestFirst">Whether only the first version is new, so the rest are consistent.</param>
    private static Decision Narrow(
        Decision decision,
        DirectoryRecord directory,
        IEnumerable<FileEntry> history,
        bool isNewestFirst
    )
    {
        var stamp = decision.Events[0].Stamp;
        FileRecord? newer = null;
        foreach (var entry in history)
        {
            var mode =
                entry.File.Mode
                & (newer is null ? uint.MaxValue : ~Modes.GroupAndOthers | AllowedBy(newer, entry.File));
            var narrowed = entry.File with { Mode = mode };
            var needsMark =
                newer is not null
                && PosixRules.IsPrivate(directory, newer)
                && PrivateMarks.NeedsMark(directory, narrowed);
            if (mode == entry.File.Mode && !needsMark && newer is not null && isNewestFirst)
                break;

            if (mode != entry.File.Mode)
                decision = decision.And(new ModeChanged(stamp, entry.Name, mode));
            if (needsMark)
                decision = decision.And(new AttributesChanged(stamp, entry.Name, PrivateMarks.Mark, []));
            newer = needsMark ? PrivateMarks.Apply(directory, narrowed) : narrowed;
        }
        return decision;
    }

    /// <summary>Returns the mode bits allowed for an older version. Group bits need the same gid and ACL.</summary>
    public static uint AllowedBy(FileRecord newer, FileRecord older)
    {
        var acl = newer.Attributes.GetValueOrDefault(PosixAcl.AccessKey);
        if (newer.Owner.Gid == older.Owner.Gid && acl == older.Attributes.GetValueOrDefault(PosixAcl.AccessKey))
            return newer.Mode;
        var everybody = acl is null ? newer.Mode & (newer.Mode >> 3) & Modes.OthersBits : 0;
        return (everybody << 3) | everybody;
    }
}
