using Eos.Kernel;

namespace Eos.Tests.Support.Posix;

/// <summary>
/// An in-memory reference model of the namespace for the model-based test. Paths are relative to its root. Users are
/// uids, and 0 is root.
/// </summary>
internal sealed class PosixTree
{
    private const int MaxLinks = 40;
    private readonly Folder _top;

    public PosixTree()
        : this(new Folder { Mode = 0b111_111_111 }) { }

    private PosixTree(Folder top) => _top = top;

    internal abstract class Node
    {
        public uint Uid { get; set; }

        /// <summary>The permission bits, in which the group always has the same as others.</summary>
        public int Mode { get; set; }
        public SortedDictionary<string, string> Attributes { get; init; } = new(StringComparer.Ordinal);

        public Node Copy()
        {
            Node copy = this switch
            {
                Folder folder => new Folder
                {
                    Attributes = OwnAttributes(),
                    Entries = new(folder.Entries.ToDictionary(e => e.Key, e => e.Value.Copy()), StringComparer.Ordinal),
                },
                Link link => new Link { Attributes = OwnAttributes(), Target = link.Target },
                _ => new Leaf { Attributes = OwnAttributes() },
            };
            (copy.Uid, copy.Mode) = (Uid, Mode);
            return copy;
        }

        public SortedDictionary<string, string> OwnAttributes() => new(Attributes, StringComparer.Ordinal);
    }

    internal sealed class Folder : Node
    {
        public SortedDictionary<string, Node> Entries { get; init; } = new(StringComparer.Ordinal);
    }

    internal sealed class Leaf : Node;

    internal sealed class Link : Node
    {
        public required string Target { get; init; }
    }

    /// <summary>A resolved path: the parent directory, the last name, and the node if it exists.</summary>
    private readonly record struct ResolvedPath(Folder Parent, string Name, Node? Node);

    private sealed class ErrnoException(params Errno[] why) : Exception
    {
        public IReadOnlyList<Errno> Why => why;
    }

    /// <summary>Executes a command and returns the acceptable errnos and the expected output.</summary>
    public (IReadOnlyList<Errno> Why, string Shown) Do(TreeCommand command)
    {
        try
        {
            return ([Errno.None], Run(command));
        }
        catch (ErrnoException no)
        {
            return (no.Why, "");
        }
    }

    /// <summary>Returns a deep copy of the tree.</summary>
    public PosixTree Copy() => new((Folder)_top.Copy());

    /// <summary>All paths, sorted, with a suffix for directories and links.</summary>
    public IEnumerable<string> All => Below(_top, "").Order(StringComparer.Ordinal);

    private static IEnumerable<string> Below(Folder folder, string path)
    {
        foreach (var (name, node) in folder.Entries)
        {
            var own = $"{path}/{name}";
            yield return node switch
            {
                Folder => own + "/",
                Link link => $"{own} -> {link.Target}",
                _ => own,
            };
            if (node is Folder below)
                foreach (var line in Below(below, own))
                    yield return line;
        }
    }

    private string Run(TreeCommand c)
    {
        switch (c.Verb)
        {
            case TreeVerb.MakeDirectory:
                MakeDirectory(c);
                break;
            case TreeVerb.RemoveDirectory:
                RemoveDirectory(c);
                break;
            case TreeVerb.Touch:
                Touch(c);
                break;
            case TreeVerb.Remove:
                Remove(c);
                break;
            case TreeVerb.Rename:
                Rename(c);
                break;
            case TreeVerb.MakeLink:
                MakeLink(c);
                break;
            case TreeVerb.ChangeMode:
                ResolveAsOwner(c).Mode = Convert.ToInt32(c.Value, 8);
                break;
            case TreeVerb.ChangeOwner:
                ChangeOwner(c);
                break;
            case TreeVerb.SetAttribute:
                ResolveAsOwner(c).Attributes["user.k"] = c.Value;
                break;
            case TreeVerb.RemoveAttribute:
                if (!ResolveAsOwner(c).Attributes.Remove("user.k"))
                    throw new ErrnoException(Errno.NoData);
                break;
            case TreeVerb.List:
                return List(c);
            case TreeVerb.Stat:
                try
                {
                    if (ResolveFollowingLinks(c.User, c.Path, looks: true).Node is null)
                        throw new ErrnoException(Errno.NoEntry);
                }
                catch (ErrnoException no) when (no.Why.Contains(Errno.NoEntry))
                {
                    throw new ErrnoException(Errno.Fault); // The errno that `eos stat` returns.
                }
                break;
        }
        return "";
    }

    private void MakeDirectory(TreeCommand c)
    {
        var at = Find(c.User, c.Path);
        if (at.Node is not null)
            throw new ErrnoException(Errno.Exists);
        MustWrite(c.User, at.Parent);
        at.Parent.Entries[at.Name] = new Folder
        {
            Uid = c.User,
            Mode = at.Parent.Mode,
            Attributes = at.Parent.OwnAttributes(),
        };
    }

    private void RemoveDirectory(TreeCommand c)
    {
        var at = Find(c.User, c.Path);
        if (at.Node is null)
            throw new ErrnoException(Errno.NoEntry);
        if (at.Node is not Folder folder)
            throw new ErrnoException(Errno.NotADirectory);
        if (!MayWrite(c.User, at.Parent))
            throw new ErrnoException(Errno.NotPermitted);
        if (folder.Entries.Count > 0)
            throw new ErrnoException(Errno.NotEmpty);
        at.Parent.Entries.Remove(at.Name);
    }

    private void Touch(TreeCommand c)
    {
        var at = ResolveFollowingLinks(c.User, c.Path);
        if (at.Node is Folder)
            throw new ErrnoException(Errno.IsADirectory);
        if (at.Node is { } file)
        {
            if (!May(c.User, file, 0b010))
                throw new ErrnoException(Errno.NotPermitted);
            return;
        }

        // Whoever can write in the directory can write a file that is created without a mode.
        MustWrite(c.User, at.Parent);
        at.Parent.Entries[at.Name] = new Leaf { Uid = c.User, Mode = 0b110_100_100 | (at.Parent.Mode & 0b000_010_010) };
    }

    private void Remove(TreeCommand c)
    {
        var at = Find(c.User, c.Path);
        if (at.Node is null)
            throw new ErrnoException(Errno.NoEntry);
        if (at.Node is Folder)
            throw new ErrnoException(Errno.IsADirectory);
        MustWrite(c.User, at.Parent);
        at.Parent.Entries.Remove(at.Name);
    }

    /// <summary>Models <c>file rename</c>, which never replaces the target.</summary>
    private void Rename(TreeCommand c)
    {
        var from = Find(c.User, c.Path);
        if (from.Node is null)
            throw new ErrnoException(Errno.NoEntry);
        ResolvedPath to;
        try
        {
            to = Find(c.User, c.Other);
        }
        catch (ErrnoException no) when (!MayWrite(c.User, from.Parent))
        {
            throw new ErrnoException([.. no.Why, Errno.NotPermitted]);
        }
        var why = new List<Errno>(); // Any of several applicable errors is acceptable.
        if (from.Node is Folder moved && IsWithin(to.Parent, moved))
            why.Add(Errno.Invalid);
        if (!MayWrite(c.User, from.Parent) || !MayWrite(c.User, to.Parent))
            why.Add(Errno.NotPermitted);
        if (from.Node is Folder tree && !ReferenceEquals(from.Parent, to.Parent) && !MayWrite(c.User, tree))
            why.Add(Errno.NotPermitted);
        if (to.Node is not null && !ReferenceEquals(from.Node, to.Node))
            why.Add(from.Node is Folder && to.Node is not Folder ? Errno.NotADirectory : Errno.Exists);
        if (why.Count > 0)
            throw new ErrnoException([.. why]);
        if (ReferenceEquals(from.Node, to.Node))
            return;
        from.Parent.Entries.Remove(from.Name);
        to.Parent.Entries[to.Name] = from.Node;
    }

    private void MakeLink(TreeCommand c)
    {
        var at = Find(c.User, c.Path);
        if (at.Node is not null)
            throw new ErrnoException(Errno.Exists);
        MustWrite(c.User, at.Parent);
        at.Parent.Entries[at.Name] = new Link { Uid = c.User, Target = c.Other };
    }

    private void ChangeOwner(TreeCommand c)
    {
        var at = ResolveWithSearchCheck(c);
        if (at.Node is null)
            throw new ErrnoException(Errno.NoEntry);
        var owner = uint.Parse(c.Value, System.Globalization.CultureInfo.InvariantCulture);
        if (c.User != 0 && (c.User != at.Node.Uid || owner != c.User))
            throw new ErrnoException(Errno.NotPermitted);
        at.Node.Uid = owner;
    }

    private string List(TreeCommand c)
    {
        ResolvedPath at;
        try
        {
            at = ResolveFollowingLinks(c.User, c.Path, looks: true);
        }
        catch (ErrnoException no) when (Find(c.User, c.Path).Node is Link)
        {
            throw new ErrnoException([.. no.Why, Errno.None]); // A dangling link may be listed itself.
        }
        switch (at.Node)
        {
            case null:
                throw new ErrnoException(
                    Find(c.User, c.Path).Node is Link ? [Errno.NoEntry, Errno.None] : [Errno.NoEntry]
                );
            case Folder folder:
                if (!May(c.User, folder, 0b101))
                    throw new ErrnoException(Errno.AccessDenied);
                return string.Concat(folder.Entries.Keys.Select(name => name + "\n"));
            default:
                // Prints the given name, also for a link to a file.
                return c.Path[(c.Path.LastIndexOf('/') + 1)..] + "\n";
        }
    }

    /// <summary>Resolves the command's path, and fails unless the user is the owner or root.</summary>
    private Node ResolveAsOwner(TreeCommand c)
    {
        var at = ResolveWithSearchCheck(c);
        if (at.Node is null)
            throw new ErrnoException(Errno.NoEntry);
        if (c.User != 0 && c.User != at.Node.Uid)
            throw new ErrnoException(Errno.NotPermitted);
        return at.Node;
    }

    /// <summary>
    /// Resolves the command's path. Without search permission on the parent, fails with any of several errnos.
    /// </summary>
    private ResolvedPath ResolveWithSearchCheck(TreeCommand c)
    {
        var at = ResolveFollowingLinks(c.User, c.Path);
        return May(c.User, at.Parent, 0b001)
            ? at
            : throw new ErrnoException(Errno.AccessDenied, Errno.NotPermitted, Errno.NoEntry);
    }

    private ResolvedPath Find(uint user, string path) => Find(user, path, follow: false, looks: false, 0);

    private ResolvedPath ResolveFollowingLinks(uint user, string path, bool looks = false) =>
        Find(user, path, follow: true, looks, 0);

    /// <param name="looks">True to check access to the last directory now. Writes need another errno.</param>
    private ResolvedPath Find(uint user, string path, bool follow, bool looks, int links)
    {
        if (links > MaxLinks)
            throw new ErrnoException(Errno.Loop);
        var at = _top;
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        for (var i = 0; i < names.Length; i++)
        {
            var isLast = i == names.Length - 1;
            var node = at.Entries.GetValueOrDefault(names[i]);
            if ((!isLast || looks || (follow && node is Link)) && !May(user, at, 0b001))
                throw new ErrnoException(Errno.AccessDenied);
            if (node is Link link && (!isLast || follow))
                return Find(user, link.Target + "/" + string.Join('/', names[(i + 1)..]), follow, looks, links + 1);
            if (isLast)
                return new ResolvedPath(at, names[i], node);
            at = node switch
            {
                Folder next => next,
                null => throw new ErrnoException(Errno.NoEntry),
                _ => throw new ErrnoException(Errno.NotADirectory),
            };
        }
        return new ResolvedPath(_top, "", _top);
    }

    private static bool IsWithin(Folder folder, Folder above) =>
        ReferenceEquals(folder, above) || above.Entries.Values.OfType<Folder>().Any(f => IsWithin(folder, f));

    private static void MustWrite(uint user, Folder folder)
    {
        if (!MayWrite(user, folder))
            throw new ErrnoException(Errno.NotPermitted);
    }

    private static bool MayWrite(uint user, Folder folder) => May(user, folder, 0b011);

    private static bool May(uint user, Node node, int need) =>
        user == 0 || ((user == node.Uid ? node.Mode >> 6 : node.Mode) & need) == need;
}
