using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.HardLinkProtocol;

namespace Eos.Namespace;

/// <summary>
/// Implements hard links. A file with several names is stored under a hidden name in one of their directories, its
/// home. Every visible name links to the hidden one, so data operations see a single record. Links in other directories
/// find the home through <see cref="NamespaceIndex.Homes"/>. They get there by the steps of <see cref="MoveRules"/>,
/// and <see cref="LinkCounts"/> counts them when they leave.
/// </summary>
internal static class HardLinkRules
{
    /// <summary>The attribute that records who created a link, as <c>UID:GID</c>.</summary>
    public const string CreatorKey = "sys.eos.linked-by";

    /// <summary>Returns the user who created a link, or null if that is not recorded.</summary>
    public static Owner? CreatorOf(FileRecord link) => ParseCreator(link.Attributes.GetValueOrDefault(CreatorKey));

    /// <summary>Checks whether the entry is the hidden target of hard links.</summary>
    public static bool IsShared(DirectoryEntry entry) =>
        EntryRoles.OfName(entry.Name) == EntryRole.HardLinkTarget
        && entry is FileEntry file
        && SharedNames.HasLinks(file.File);

    /// <summary>Returns the hidden target with the given name, or null if it is not in this directory.</summary>
    public static FileEntry? FindShared(DirectoryState s, string hidden) =>
        s.Entries.Find(hidden) is FileEntry file && IsShared(file) ? file : null;

    /// <summary>Returns the hard link with the given name, or null if the name is not a hard link.</summary>
    public static FileRecord? FindLink(DirectoryState s, string name) =>
        s.Entries.Find(name) is FileEntry { File: { IsHardLink: true } link } ? link : null;

    /// <summary>Returns EBUSY if hard links prevent removing, renaming or replacing the entry.</summary>
    public static Refusal? ValidateRemoval(DirectoryState s, DirectoryEntry? entry) =>
        entry is FileEntry file
        && IsShared(file)
        && SharedNames.Of(file.File) is var names
        && (!names.Remote.IsEmpty || names.Local.Any(name => FindLink(s, name)?.Link == file.Name))
            ? new Refusal(
                Errno.Busy,
                $"'{entry.Name}' holds the data of hard links and is removed with the last of them"
            )
            : null;

    public static Decision Link(DirectoryState s, AddName c, Facts facts)
    {
        if ((EosPath.CheckName(c.To) ?? c.Authorize(s, facts, EntryAction.Create)) is { } refusal)
            return c.Refuse(refusal);
        if (s.Entries.Find(c.To) is not null)
            return c.Refuse(Errno.Exists, $"'{c.To}' exists");
        var source = FindSource(s, c.From);
        if (ValidateLinking(s, c, source, c.From, facts) is { } error)
            return c.Refuse(error);
        if (c.To == HiddenOf(source!))
            return c.Refuse(Errno.Busy, $"the name '{c.To}' is taken");

        var stamp = c.StampAt(facts);
        var (events, link) = CreateLink(source!, stamp, c.Numbers, CreatorFor(c.Call.Caller, c.Creator));
        return new Decision(events.Add(new FileMade(stamp, c.To, link)), c.Done(), []);
    }

    /// <summary>Commits or permanently aborts a link to another directory. Runs in the file's home.</summary>
    public static Decision CommitLink(DirectoryState s, CommitLink c, Facts facts)
    {
        if (MoveRules.ReplyWithoutCommit(s, c, facts) is { } answer)
            return answer;
        var source = FindSource(s, c.Name);
        if (ValidateLinking(s, c, source, c.Name, facts) is { } error)
            return MoveRules.Abort(c, error, facts);

        var stamp = c.StampAt(facts);
        var (events, link) = CreateLink(source!, stamp, c.Numbers, CreatorFor(c.Call.Caller, c.Creator));
        return new Decision(
            events.Add(new LinkSent(stamp, c.Target, c.NewName, link)),
            new MoveCommitted(c.Directory, c.Call.Op, new FileEntry(c.NewName, link)),
            []
        );
    }

    /// <summary>Moves a hidden file to a new home, where all its links are tracked by id.</summary>
    public static Decision MoveToNewHome(DirectoryState s, CommitMove c, FileEntry shared, Facts facts)
    {
        if (!c.Call.Caller.IsRoot || c.NewName != c.Name)
            return MoveRules.Abort(
                c,
                new Refusal(Errno.Busy, $"'{c.Name}' holds the data of hard links and cannot be moved"),
                facts
            );

        var stamp = c.StampAt(facts);
        var names = SharedNames.Of(shared.File);
        var here = names.Local.Select(name => FindLink(s, name)).OfType<FileRecord>().Select(link => link.Id);
        var counted = new NamesCounted(stamp, c.Name, [], [.. here, .. names.Remote]);
        var leaving = LinkCounts.Apply(s, counted);
        return leaving.Entries.Find(c.Name) is { } entry
            ? new Decision(
                [counted, new EntryMoved(stamp, c.Name, c.Target, c.NewName)],
                new MoveCommitted(c.Directory, c.Call.Op, leaving.Departing(entry)),
                []
            )
            : MoveRules.Abort(c, new Refusal(Errno.NoEntry, $"no hard link refers to '{c.Name}'"), facts);
    }

    private static Owner? ParseCreator(string? text) =>
        text?.Split(':') is [var user, var group]
        && uint.TryParse(user, out var uid)
        && uint.TryParse(group, out var gid)
            ? new Owner(uid, gid)
            : null;

    /// <summary>A link's creator decides what it opens, so only root may name another one.</summary>
    private static Owner CreatorFor(Caller caller, string named) =>
        (caller.IsRoot ? ParseCreator(named) : null) ?? new Owner(caller.Uid, caller.Gid);

    /// <summary>Returns the file to link to, or null if it was removed after the gateway looked it up.</summary>
    private static FileEntry? FindSource(DirectoryState s, string name) =>
        FindLink(s, name) is { } link ? FindShared(s, link.Link) : s.Entries.Find(name) as FileEntry;

    private static string HiddenOf(FileEntry source) =>
        IsShared(source) ? source.Name : HiddenNames.SharedOf(source.File);

    private static Refusal? ValidateLinking(DirectoryState s, ICommand c, FileEntry? source, string name, Facts facts)
    {
        if (source is not { File: var file })
            return new Refusal(Errno.Stale, $"'{name}' was renamed or removed");
        if (file.IsLink)
            return new Refusal(Errno.NotPermitted, "directories and symbolic links cannot be hard-linked");
        if (SharedNames.CountIn(file) >= SharedNames.Max)
            return new Refusal(Errno.TooManyLinks, $"a file can have at most {SharedNames.Max} names");

        var hidden = HiddenOf(source);
        if (hidden != source.Name && (s.Entries.Find(hidden) is not null || s.Prepared.ContainsKey(hidden)))
            return new Refusal(Errno.Busy, $"the name '{hidden}' is taken");

        return c.Authorize(s, facts, EntryAction.Link, source);
    }

    /// <summary>Returns a new link and the events that register its id with the target file.</summary>
    private static (ImmutableArray<IEvent> Events, FileRecord Link) CreateLink(
        FileEntry source,
        Stamp stamp,
        NewLinks numbers,
        Owner creator
    )
    {
        var file = source.File;
        var hidden = HiddenOf(source);
        var none = ImmutableSortedDictionary<string, string>.Empty;
        var link = LinkOf(numbers.Link, creator);
        if (hidden == source.Name)
        {
            var names = SharedNames.Of(file);
            return ([new NamesCounted(stamp, hidden, names.Local, names.Remote.Add(numbers.Link))], link);
        }

        ImmutableArray<IEvent> events =
        [
            new FileHidden(stamp, source.Name, LinkOf(numbers.First, file.Owner)),
            new NamesCounted(stamp, hidden, [source.Name], [numbers.Link]),
            new AttributesChanged(stamp, hidden, none.Add(SharedNames.CountedKey, "1"), []),
        ];
        return (events, link);

        FileRecord LinkOf(FileId id, Owner by) =>
            new(
                id,
                new OpenId(stamp.Op),
                file.Owner,
                file.Mode,
                Times.At(stamp.At),
                new Content(0, Checksum.None, default, []),
                none.Add(CreatorKey, $"{by.Uid}:{by.Gid}")
            )
            {
                Link = hidden,
                IsHardLink = true,
            };
    }
}
