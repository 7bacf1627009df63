using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Answers lookup and listing queries from the state of a directory.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LookupRules
{
    public static Found Find(DirectoryState s, Lookup q)
    {
        var entry = q.Name.Length == 0 ? null : s.Entries.Find(q.Name);
        return new Found(
            q.Directory,
            q.Op,
            s.Self!,
            s.Counts,
            entry is null ? null : s.WithUnlinkedLocations(entry),
            q.Earlier is { } earlier ? OutcomeOf(s, earlier) : null
        )
        {
            Tree = s.TreeCounts,
            Changes = s.Totals.Changes,
            Writer = q.Writer,
            IsBeingWritten = WriterRules.IsBeingWritten(s, q.Name),
            Private = q.Saver is { } uid ? SaveRules.FindPrivate(s, q.Name, uid, q.SavesAt) : null,
            PrivateBelow = q.Saver is { } saver ? PrivatePaths.Find(s, q.Name, saver, q.SavesAt) : "",
            NextShareId = q is { Saver: { } user, NewName: { } to }
                ? SaveRules.PredictShareId(s, q.Name, to, user, q.SavesAt)
                : null,
        };
    }

    /// <summary>Returns up to one page of entries, limited to the size that fits in a reply.</summary>
    public static Page ReadPage(DirectoryState s, ReadPage q)
    {
        var limit = (int)Math.Clamp(q.Limit, 1, EntryPages.MaxEntries);
        var (entries, more) = s.Entries.PageAfter(q.After, limit);
        return new Page(
            q.Directory,
            q.Op,
            s.Self!,
            s.Unlinked.IsEmpty ? entries : [.. entries.Select(s.WithUnlinkedLocations)],
            more
        )
        {
            Counts = s.Counts,
            Tree = s.TreeCounts,
            Uploads = q is { IncludesUploads: true, After: "" } ? [.. PosixCreation.PredictUploads(s)] : [],
        };
    }

    /// <summary>Returns the names in the page's range that are reserved by pending moves.</summary>
    public static IEnumerable<string> HeldNamesOnPage(DirectoryState s, ReadPage q)
    {
        var page = ReadPage(s, q);
        var last = page.More ? page.Entries[^1].Name : null;
        return s.Prepared.Keys.Where(name => IsAfter(name, q.After) && (last is null || !IsAfter(name, last)));

        static bool IsAfter(string name, string other) => NameOrder.Instance.Compare(name, other) > 0;
    }

    /// <summary>
    /// Returns the reply to an earlier operation, or null if unknown. An operation whose reply the client has
    /// acknowledged is reported as done, because its entry may have changed since.
    /// </summary>
    private static IReply? OutcomeOf(DirectoryState s, OpId op) =>
        s.Seen.AnswerTo(op) ?? (s.Seen.IsAnswered(op) ? new Done(s.Self!.Id, op) : null);
}
