using System.ComponentModel;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>What a directory says of itself and of its entries.</summary>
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
            entry is null ? null : s.Shown(entry),
            q.Earlier is { } earlier ? OutcomeOf(s, earlier) : null
        )
        {
            Tree = s.TreeCounts,
            Writer = q.Writer,
            IsBeingWritten = WriterRules.IsBeingWritten(s, q.Name),
        };
    }

    /// <summary>At most a page of entries, and no more bytes of them than fit into an answer.</summary>
    public static Page ReadPage(DirectoryState s, ReadPage q)
    {
        var limit = (int)Math.Clamp(q.Limit, 1, EntryPages.MaxEntries);
        var (entries, more) = s.Entries.PageAfter(q.After, limit);
        return new Page(q.Directory, q.Op, s.Self!, s.Unlinked.IsEmpty ? entries : [.. entries.Select(s.Shown)], more)
        {
            Counts = s.Counts,
            Tree = s.TreeCounts,
        };
    }

    /// <summary>Names under which an entry may come that the page would lack.</summary>
    public static IEnumerable<string> HeldNamesOnPage(DirectoryState s, ReadPage q)
    {
        var page = ReadPage(s, q);
        var last = page.More ? page.Entries[^1].Name : null;
        return s.Prepared.Keys.Where(name => IsAfter(name, q.After) && (last is null || !IsAfter(name, last)));

        static bool IsAfter(string name, string other) => NameOrder.Instance.Compare(name, other) > 0;
    }

    /// <summary>
    /// What became of an operation. One whose client has had the answer is done: nobody waits for this one, and what it
    /// was about may be something else by now.
    /// </summary>
    private static IReply? OutcomeOf(DirectoryState s, OpId op) =>
        s.Seen.AnswerTo(op) ?? (s.Seen.IsAnswered(op) ? new Done(s.Self!.Id, op) : null);
}
