using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// A file with several names, all in its directory. It lies under a hidden name, and its names are links to that.
/// When one name is left, the file takes it. So all that is about bytes finds one record under one name.
/// </summary>
internal static class HardLinkRules
{
    /// <summary>The attribute of the hidden file that has its names, with slashes between.</summary>
    private const string NamesKey = "sys.eos.names";

    /// <summary>So many of the longest names fit into an attribute.</summary>
    private const int MostNames = 250;

    private static readonly string[] RuleKeys = [EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.EvaluateKey];

    /// <summary>Whether it is the hidden file of hard links.</summary>
    public static bool IsShared(DirectoryEntry entry) =>
        HiddenNames.IsShared(entry.Name) && entry is FileEntry file && file.File.Attributes.ContainsKey(NamesKey);

    /// <summary>Empty: the file has one name.</summary>
    public static string[] NamesOf(FileRecord file) => file.Attributes.GetValueOrDefault(NamesKey)?.Split('/') ?? [];

    /// <summary>What is against removing, renaming or replacing an entry: names lead to it. Null: none do.</summary>
    public static Refusal? AgainstTaking(DirectoryState s, DirectoryEntry? entry) =>
        entry is FileEntry file && IsShared(file) && NamesOf(file.File).Any(name => SharedBy(s, name) == file.Name)
            ? new Refusal(Errno.Busy, $"'{entry.Name}' has the bytes of hard links, and goes with their last name")
            : null;

    public static Decision Link(DirectoryState s, PosixProtocol.AddName c, Facts facts)
    {
        var source = s.Entries.Find(c.From);
        if (source is FileEntry { File: { IsHardLink: true } named })
            source = s.Entries.Find(named.Link);
        if (Against(s, c, source) is { } refusal)
            return c.Refuse(refusal);

        var stamp = c.StampAt(facts);
        var file = ((FileEntry)source!).File;
        var hidden = IsShared(source) ? source.Name : HiddenNames.SharedOf(file);
        var added = Decision.Accept(new FileMade(stamp, c.To, LinkOf(c.Link)), c.Done());
        if (IsShared(source))
            return added.And(new PosixProtocol.NamesCounted(stamp, hidden, [.. NamesOf(file), c.To]));
        if (s.Entries.Find(hidden) is not null || s.Prepared.ContainsKey(hidden) || c.To == hidden)
            return c.Refuse(Errno.Busy, $"the name '{hidden}' is taken");

        return added
            .And(new EntryRenamed(stamp, source.Name, hidden))
            .And(new FileMade(stamp, source.Name, LinkOf(c.FirstLink)))
            .And(new PosixProtocol.NamesCounted(stamp, hidden, [source.Name, c.To]));

        FileRecord LinkOf(FileId id) =>
            new(
                id,
                new OpenId(c.Call.Op),
                file.Owner,
                file.Mode,
                Times.At(facts.Now),
                new Content(0, Checksum.None, default, []),
                ImmutableSortedDictionary<string, string>.Empty
            )
            {
                Link = hidden,
                IsHardLink = true,
            };
    }

    private static Refusal? Against(DirectoryState s, PosixProtocol.AddName c, DirectoryEntry? source)
    {
        if ((EosPath.CheckName(c.To) ?? AccessRules.Check(c.Call.Caller, s.Self!, Intent.Create)) is { } refusal)
            return refusal;
        if (source is null)
            return new Refusal(Errno.NoEntry, $"no such file '{c.From}'");
        if (s.Entries.Find(c.To) is not null)
            return new Refusal(Errno.Exists, $"'{c.To}' exists");
        if (source is not FileEntry { File: { IsLink: false } file })
            return new Refusal(Errno.NotPermitted, "directories and symbolic links have one name");
        if (NamesOf(file).Length >= MostNames)
            return new Refusal(Errno.TooManyLinks, $"a file has at most {MostNames} names");
        return AccessRules.Check(c.Call.Caller, s.Self!, Intent.Update, file);
    }

    /// <summary>Adds to a decision what follows for the hard links that it touches, and for their files.</summary>
    public static Decision Count(DirectoryState s, Decision decision)
    {
        if (decision.Events.IsEmpty)
            return decision;

        var touched = decision.Events.SelectMany(e => e.TouchedIn(s).Names).ToList();
        var files = touched
            .Select(name => HiddenNames.IsShared(name) ? name : SharedBy(s, name))
            .OfType<string>()
            .Distinct()
            .ToList();
        if (files.Count == 0)
            return decision;

        var after = decision.Events.Aggregate(s, (state, e) => state.Apply(e));
        var stamp = decision.Events[0].Stamp;
        foreach (var shared in files.Select(after.Entries.Find).OfType<FileEntry>().Where(IsShared))
        {
            var before = NamesOf(shared.File);
            var names = before.Union(touched).Where(name => SharedBy(after, name) == shared.Name).ToImmutableArray();
            if (!names.IsEmpty && !names.SequenceEqual(before))
                decision = decision.And(new PosixProtocol.NamesCounted(stamp, shared.Name, names));
            if (names.Length > 1)
                decision = names
                    .SelectMany(name => Align(after, stamp, name, shared.File))
                    .Aggregate(decision, (all, e) => all.And(e));
        }

        return decision;
    }

    /// <summary>The right to take a name is judged by its link, which needs the file's owner and rules.</summary>
    private static IEnumerable<IEvent> Align(DirectoryState s, Stamp stamp, string name, FileRecord file)
    {
        var link = ((FileEntry)s.Entries.Find(name)!).File;
        if (link.Owner != file.Owner)
            yield return new OwnerChanged(stamp, name, file.Owner);

        var differing = RuleKeys
            .Where(key => link.Attributes.GetValueOrDefault(key) != file.Attributes.GetValueOrDefault(key))
            .ToList();
        if (differing.Count == 0)
            yield break;

        var set = file.Attributes.RemoveRange(file.Attributes.Keys.Except(differing));
        yield return new AttributesChanged(stamp, name, set, [.. differing.Except(set.Keys)]);
    }

    public static DirectoryState Apply(DirectoryState s, PosixProtocol.NamesCounted x)
    {
        if (s.Entries.Find(x.Name) is not FileEntry { File: var file })
            return s;
        if (x.Names is not [var last])
            return WithAttributes(file.Attributes.SetItem(NamesKey, string.Join('/', x.Names)));
        return SharedBy(s, last) == x.Name
            ? WithAttributes(file.Attributes.Remove(NamesKey)).WithRenamed(new EntryRenamed(x.Stamp, x.Name, last))
            : s;

        DirectoryState WithAttributes(ImmutableSortedDictionary<string, string> attributes) =>
            s.WithFile(x.Name, file.ChangedAt(x.Stamp.At) with { Attributes = attributes });
    }

    /// <summary>The hidden file that has this name too; null: the name is no hard link.</summary>
    private static string? SharedBy(DirectoryState s, string name) =>
        s.Entries.Find(name) is FileEntry { File: { IsHardLink: true } link } ? link.Link : null;
}
