using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Lets several uploads of one name run at once. An upload ends the earlier ones only with its commit, so one that is
/// canceled or abandoned affects no other. Of those that finish, the one opened last determines the contents.
/// </summary>
internal static class ConcurrentUploads
{
    /// <summary>The max opens of one name. A further one ends them all, which bounds the work for each event.</summary>
    internal const int MaxOpens = 256;

    /// <summary>Returns the opens of a name, oldest first.</summary>
    public static ImmutableArray<OpenRecord> OpensOf(DirectoryState s, string name)
    {
        if (!s.Current.TryGetValue(name, out var id))
            return [];
        var latest = s.Opens[id];
        return latest.Rank == 0
            ? [latest]
            : [.. s.Opens.Values.Where(open => open.Name == name).OrderBy(open => open.Rank)];
    }

    /// <summary>Ends the attempt that an open repeats, whose head could otherwise store the file again.</summary>
    /// <returns>Null if the open repeats none, or that attempt has ended.</returns>
    public static OpensEnded? EndResent(DirectoryState s, OpenFile c, Facts facts) =>
        c.Resends != default && OpensOf(s, c.Name).FirstOrDefault(open => open.File == c.Resends) is { } resent
            ? new OpensEnded(c.StampAt(facts), [resent.Id])
            : null;

    /// <summary>Ranks a new open after the running uploads of its name, or leaves it to end them.</summary>
    /// <param name="mayReplace">Checks whether the caller could have opened the name if it had this entry.</param>
    public static OpenRecord Rank(DirectoryState s, OpenRecord open, Facts facts, Func<FileEntry, bool> mayReplace)
    {
        var earlier = OpensOf(s, open.Name);
        if (
            earlier.Length is 0 or >= MaxOpens
            || !earlier.Append(open).All(one => one.Plan is { Updates: null, Converts: null })
        )
            return open;

        var ranked = open with { Rank = earlier[^1].Rank + 1 };
        if (earlier.All(other => mayReplace(EntryAfterCommit(other, facts.Now))))
            return ranked;

        // The caller must not overwrite what an earlier upload stores, so its commit requires today's entry.
        return s.Entries.Find(open.Name) is FileEntry present
            ? ranked with
            {
                Plan = open.Plan with { Replaces = present.File.Id },
            }
            : ranked with
            {
                Fresh = true,
            };
    }

    /// <summary>Returns a file with the owner and mode that an upload will store. It is not empty.</summary>
    private static FileEntry EntryAfterCommit(OpenRecord open, Instant now)
    {
        var content = new Content(1, Checksum.None, open.Plan.Layout, open.Plan.Locations);
        var attributes = ImmutableSortedDictionary<string, string>.Empty;
        return new(open.Name, new(open.File, open.Id, open.Owner, open.Mode, Times.At(now), content, attributes));
    }
}
