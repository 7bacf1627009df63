using System.Collections.Immutable;
using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Namespace;

public class FeedProperties
{
    private const string Top = "/eos/dev/t";
    private static readonly string[] Names = ["a", "b", "c"];

    private readonly List<string> _directories = [];
    private NamespaceInMemory _eos = new();

    /// <summary>The visible state of an entry.</summary>
    /// <param name="Self">The name under which a directory's own changes are recorded.</param>
    private sealed record EntryState(TreeName? Self, string Looks);

    [Fact]
    public void Every_visible_change_has_a_feed_row_and_a_rejected_request_has_none() => Seeds.ForAll(5, random =>
        {
            var kinds = new HashSet<ChangeKind>();
            Begin();
            for (var step = 0; step < 400; step++)
            {
                _directories.Clear();
                var before = ReadTree();
                _eos.Feed.Clear();
                _eos.Now += TimeSpan.FromSeconds(1);
                var isDone = Change(random);
                _eos.Heal();
                var after = ReadTree();
                var named = _eos.Feed.SelectMany(row => new[] { row.At, row.From }).ToHashSet();
                var links = _eos.Feed.SelectMany(row => row.Links).ToHashSet();
                foreach (var name in before.Keys.Union(after.Keys))
                {
                    var (old, entry) = (before.GetValueOrDefault(name), after.GetValueOrDefault(name));
                    var isLink =
                        _eos.State(name.Directory).Entries.Find(name.Name) is FileEntry { File: var file }
                        && links.Contains(file.Id.Value);
                    if (
                        old != entry
                        && !isLink
                        && !(entry?.Self is { } self && old?.Self == self && named.Contains(self))
                    )
                        Assert.True(named.Contains(name), $"step {step}: {name}: {old} -> {entry}");
                }
                Assert.True(isDone || _eos.Feed.Count == 0, $"step {step}: {_eos.Feed.FirstOrDefault()}");
                kinds.UnionWith(_eos.Feed.Select(row => row.Kind));
            }
            Assert.Equal(Enum.GetValues<ChangeKind>().Except([ChangeKind.Arrived]), kinds.Order());
        });

    [Fact]
    public void A_demotion_between_any_two_messages_leaves_one_tree_that_no_longer_changes() =>
        Seeds.ForAll(3, random =>
        {
            Begin();
            var top = new DirectoryId(Stat(Top).Id);
            for (var step = 0; step < 60; step++)
            {
                _directories.Clear();
                ReadTree();
                _eos.AddFilesystem(1);
                _eos.SetTreeState(top, TreeState.Writable);
                var messages = random.Next(12);
                _eos.BeforeMessage = _ =>
                {
                    if (messages-- == 0)
                        _eos.SetTreeState(top, TreeState.Demoted);
                };
                Change(random);
                _eos.SetTreeState(top, TreeState.Demoted);
                _eos.Heal();
                _eos.MustBeOneTree();

                var frozen = ReadTree();
                _eos.AddFilesystem(1);
                _eos.Feed.Clear();
                Change(random);
                _eos.Heal();
                Assert.Equal(frozen, ReadTree());
                Assert.Empty(_eos.Feed);
            }
        });

    [Fact]
    public void Creating_a_file_in_a_tree_with_a_change_feed_needs_no_extra_message()
    {
        Begin();
        _eos.Must(h => new MakeDirectory(h, "/eos/dev/plain", false, null));
        Assert.Equal(Count("/eos/dev/plain"), Count(Top));
        Assert.Equal(2, _eos.Feed.Count);

        int Count(string directory)
        {
            _eos.Put($"{directory}/first");
            _eos.SentMessages.Clear();
            _eos.Put($"{directory}/second");
            return _eos.SentMessages.Count;
        }
    }

    private void Begin()
    {
        _eos = new();
        _eos.Must(h => new MakeDirectory(h, Top, false, null));
        var top = new DirectoryId(Stat(Top).Id);
        _eos.Tell(new TreeProtocol.MarkTree(top, new(_eos.HeadOfAnother().Op, 0, Caller.Root), top, IsArrival: false));
        _eos.ClearPathCache();
    }

    private bool Change(Random random)
    {
        var (path, other, number) = (Path(), Path(), random.Next(1, 500));
        if (random.Next(5) == 0)
        {
            var options = NoOptions.Add("eos.versioning", $"{number % 3}");
            return _eos.Do(h => new OpenWrite(h, path, (ulong)number, true, null) { Options = options })
                    is Redirect redirect
                && _eos.Commit(redirect, (ulong)number) is not null;
        }
        var attributes = ImmutableSortedDictionary<string, string>.Empty.Add("user.a", $"{number}");
        return _eos.Do(h =>
            random.Next(13) switch
            {
                0 => new MakeDirectory(h, path, false, null),
                1 or 2 => new RemoveFile(h, path),
                3 => new RemoveDirectory(h, path),
                4 or 5 => new Rename(h, path, other, true) { IsExact = true },
                6 => new Rename(h, path, other, false) { IsExact = true, IsExchange = true },
                7 => new ChangeMode(h, path, (uint)number),
                8 => new ChangeOwner(h, path, $"{number}", "", OfLink: true),
                9 => new ChangeAttributes(h, path, attributes, "", false),
                10 => new MakeLink(h, path, "/nowhere", false),
                _ => new MountProtocol.MakeHardLink(h, path, other),
            }
        )
            is not Refused;

        string Path() => $"{_directories[random.Next(_directories.Count)]}/{Names[random.Next(Names.Length)]}";
    }

    private Entry Stat(string path) => Assert.IsType<Status>(_eos.Do(h => new Stat(h, path))).Entry;

    /// <summary>
    /// Returns the visible state of a tree. A directory's entries keep their keys when it is renamed.
    /// </summary>
    private Dictionary<TreeName, EntryState> ReadTree(string path = Top)
    {
        var (seen, id) = (new Dictionary<TreeName, EntryState>(), new DirectoryId(Stat(path).Id));
        _directories.Add(path);
        foreach (var listed in Assert.IsType<Listing>(_eos.Do(h => new List(h, path, "", true))).Entries)
        {
            if (!Names.Contains(listed.Name))
                continue;
            var (inner, isDirectory) = ($"{path}/{listed.Name}", listed.Kind == EntryKind.Directory);
            var entry = listed.Target.Length > 0 ? listed : Stat(inner);
            var looks = $"{entry.Attributes.Owner} {entry.Attributes.Mode} {entry.Target}";
            seen[new(id, listed.Name)] = isDirectory
                ? new(new(new(entry.Id), ""), looks)
                : new(null, $"{looks} {entry.Size}");
            foreach (var (name, below) in isDirectory ? ReadTree(inner) : [])
                seen[name] = below;
        }
        return seen;
    }
}
