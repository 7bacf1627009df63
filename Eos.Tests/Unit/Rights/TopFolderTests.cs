using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

public sealed class TopFolderTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();

    [Fact]
    public void A_user_finds_his_home_his_teams_and_each_active_share_once()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Mkdir(Ann, $"{Home}/gone");
        _lab.Run(Ann, $"share add {Home}/d --with=bob");
        _lab.Run(Ann, $"share add {Home}/d --with=lab");
        _lab.Run(Ann, $"share add {Home}/gone --with=bob");
        _lab.Remove(Ann, $"{Home}/gone");

        Assert.Equal([$"/home {Homes}/bob", $"/teams/lab {Lab}", $"/shared/ann/d {Home}/d"], ItemsOf(Bob));
        Assert.Equal([$"/home {Homes}/cem"], ItemsOf(Cem));
        Assert.Equal(["home", "shared", "teams"], TopFolder.Of(Read(Cem, "")).ChildrenOf(""));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(VirtualIdentity.NobodyId, "share top"));
    }

    [Fact]
    public void Entries_with_equal_names_get_their_ids_and_each_name_resolves_alone()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        string[] paths = [$"{Home}/a.txt", $"{Home}/d/a.txt", $"{Home}/a.pdf"];
        var ids = Array.ConvertAll(paths, path =>
        {
            _lab.Put(Ann, path);
            return _lab.Run(Ann, $"share add {path} --with=cem").Records[0]["id"];
        });

        string[] names = [$"a ({ids[0]}).txt", $"a ({ids[1]}).txt", "a.pdf"];
        Assert.Equal(names.Order(StringComparer.Ordinal), TopFolder.Of(Read(Cem, "")).ChildrenOf("/shared/ann"));
        foreach (var (name, path) in names.Zip(paths))
            Assert.Equal([$"/shared/ann/{name} {path}"], ItemsOf(Cem, $"/shared/ann/{name}"));
        Assert.Empty(ItemsOf(Cem, "/shared/ann/a.txt"));
    }

    [Theory]
    [InlineData($"{Lab}/d/f", "/teams/lab/d/f")]
    [InlineData(Lab, "/teams/lab")]
    [InlineData($"{Lab}2", null)]
    public void A_path_is_named_by_the_outermost_item(string path, string? name)
    {
        var top = new TopFolder([new("/shared/ann/d", $"{Lab}/d", false), new("/teams/lab", Lab, false)]);

        Assert.Equal(name, top.NameOf(path));
    }

    private Report Read(uint uid, string name) =>
        Assert.IsType<Report>(_lab.Eos.Do(h => new Administer(h, "share", "top", [name], NoOptions), uid));

    private string[] ItemsOf(uint uid, string name = "") =>
        [.. Read(uid, name).Records.Select(row => $"{row["name"]} {row["path"]}")];
}
