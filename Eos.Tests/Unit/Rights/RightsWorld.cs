using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Rights;

/// <summary>A permission test fixture: two populated directories of one user, and all kinds of callers.</summary>
public sealed class RightsWorld
{
    /// <summary>The test directories. T is a quota node with an attribute link to Model (mode 0777).</summary>
    public const string D = "/eos/dev/d",
        T = "/eos/dev/t",
        Model = "/eos/dev/model";
    public const uint Owner = 7,
        Stranger = 9,
        Sudoer = 10,
        Admin = 3;
    private const uint Group = 50;

    /// <param name="here">The ACL flags of the <c>Stranger</c> user on D, or empty for no ACL.</param>
    /// <param name="there">The ACL flags of that user on T.</param>
    /// <param name="mode">The mode of D, T and their subdirectories.</param>
    public RightsWorld(string here = "", string there = "", uint mode = 0x1c0)
    {
        Eos.AddFilesystem(2);
        Eos.Instance.Set("global", "/config/eosdev/space/default#token.generation", "1");
        Eos.Instance.Set(VidBook.Section, $"{Sudoer}:root", "true");
        Eos.Instance.AddAdministrator();
        foreach (var (path, flags) in new[] { (D, here), (T, there) })
        {
            Eos.Must(h => new MakeDirectory(h, path, false, mode));
            Eos.Must(h => new ChangeOwner(h, path, $"{Owner}", $"{Group}", false));
            if (flags.Length > 0)
                Set(path, EntryAcl.SysKey, $"u:{Stranger}:{flags}");
        }
        Eos.Must(h => new MakeDirectory(h, Model, false, 0x1ff));
        foreach (var name in new[] { "sub", "empty", "node" })
        {
            Eos.Must(h => new MakeDirectory(h, $"{D}/{name}", false, null));
            Eos.Must(h => new ChangeOwner(h, $"{D}/{name}", $"{Owner}", $"{Group}", false));
        }
        foreach (var path in new[] { $"{D}/f", $"{D}/f", $"{D}/two", $"{D}/sub/g" })
            Eos.Put(path, Owner, versions: 2);
        foreach (var path in new[] { Model, T })
            Set(path, "sys.same", "1");
        Set(T, AttributeRules.LinkKey, Model);
        foreach (var node in new[] { $"{D}/node", T })
        {
            var options = NoOptions.Add("u", "5").Add("v", "1").Add("p", node);
            Assert.IsType<Report>(Eos.Do(h => new Administer(h, "quota", "set", [], options)));
        }
        Eos.Must(h => new TagPlace(h, $"{D}/two", Other("two"), PlaceTag.Add));
        Version = Eos.Ls($"{D}/{HiddenNames.VersionsOf("f")}").Single();
        // Query every directory, because a directory is initialized by its first request.
        foreach (
            var (path, _) in Eos.Tree("", DirectoryId.Root).Where(e => e.IsDirectory && e.Path.Length > 0).ToList()
        )
            Assert.IsType<DirectoryInformation>(Eos.Do(h => new Inform(h, path)));
        Eos.Now += TimeSpan.FromSeconds(2);
        Eos.ClearPathCache();
    }

    public NamespaceInMemory Eos { get; } = new();

    /// <summary>The name of the only version of D/f.</summary>
    public string Version { get; }

    /// <summary>Returns a filesystem that stores (Holder) or lacks (Other) the named file in D.</summary>
    public FsId Holder(string name) =>
        Assert.IsType<FileInformation>(Eos.Do(h => new Inform(h, $"{D}/{name}"))).File.Content.Locations[0];

    /// <inheritdoc cref="Holder"/>
    public FsId Other(string name) => new(3 - Holder(name).Value);

    public Head As(uint uid) => Eos.Head(uid);

    /// <summary>Returns a request header for a member of the group that owns both directories.</summary>
    public Head OfGroup()
    {
        var head = Eos.Head(8);
        return head with { Claim = head.Claim with { Gid = Group } };
    }

    /// <summary>Returns a request header for an anonymous caller with a token issued by root.</summary>
    public Head Bearer(string permission, bool tree, params string[] paths)
    {
        var expires = (Eos.Now + TimeSpan.FromHours(1)).Seconds.ToString(CultureInfo.InvariantCulture);
        var options = NoOptions
            .Add("path", string.Join("://:", paths))
            .Add("permission", permission)
            .Add("expires", expires);
        if (tree)
            options = options.Add("tree", "");
        var token = Assert.Single(
            Assert.IsType<Report>(Eos.Do(h => new Administer(h, "token", "", [], options))).Lines
        );
        var head = Eos.Head(VirtualIdentity.NobodyId);
        return head with { Claim = head.Claim with { Token = token } };
    }

    /// <summary>Returns the metadata of all directories and entries, and the instance configuration, as text.</summary>
    public ImmutableArray<string> Snapshot() =>
        [
            .. Eos.Tree("", DirectoryId.Root).Where(e => e.IsDirectory).SelectMany(e => Describe(e.Path)),
            .. Eos.Instance.State.Sections.SelectMany(s => s.Value.Select(row => $"{s.Key} {row.Key}={row.Value}")),
        ];

    private IEnumerable<string> Describe(string path)
    {
        var names = path.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var at = names.Aggregate(DirectoryId.Root, (id, name) => ((ChildEntry)Eos.State(id).Entries.Find(name)!).Id);
        if (Eos.State(at).Self is not { } self)
            yield break;
        yield return $"{path}/ {self.Owner} {self.Mode} {Text(self.Attributes)} {self.IsQuotaNode}";
        foreach (var entry in Eos.State(at).Entries.All)
            yield return entry is FileEntry { File: var file }
                ? $"{path}/{entry.Name} {Describe(file)}"
                : $"{path}/{entry.Name}";
    }

    private static string Describe(FileRecord f) =>
        $"{f.Id} {f.Owner} {f.Mode} {f.Content.Layout} {f.Content.Locations.Length} {f.Times.Changed} "
        + $"{Text(f.Attributes)}";

    private void Set(string path, string key, string value) =>
        Eos.Must(h => new ChangeAttributes(h, path, NoOptions.Add(key, value), "", false));

    private static string Text(ImmutableSortedDictionary<string, string> attributes) =>
        string.Join(',', attributes.Select(a => $"{a.Key}={a.Value}"));
}
