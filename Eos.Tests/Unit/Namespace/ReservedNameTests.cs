using Eos.Api;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that only Eos creates reserved names, and that existing ones grant no extra permissions.</summary>
public sealed class ReservedNameTests
{
    private const string D = "/eos/dev/group",
        Private = D + "/private";

    private const uint Victim = 1001,
        Other = 1002;

    private readonly NamespaceInMemory _eos = new();

    public ReservedNameTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Must(h => new MakeDirectory(h, Private, false, 0x1c0), Victim);
        _eos.Put($"{D}/x", Other);
    }

    [Theory]
    [InlineData(".sys.v#.x")]
    [InlineData(".sys.s#.x\u0001fffffffe")]
    [InlineData(".sys.k#.x")]
    [InlineData(".sys.k#.")]
    [InlineData(".sys.p#.x")]
    [InlineData(".sys.h#.0000002a")]
    [InlineData(".sys.v#.kept/1700000000.0000002a")]
    [InlineData("versions/1700000000.0000002a")]
    public void No_request_can_create_a_reserved_name(string name)
    {
        _eos.Put($"{D}/kept");
        _eos.Put($"{D}/kept", versions: 1);
        _eos.Must(h => new MakeLink(h, $"{D}/versions", ".sys.v#.kept", false));
        _eos.Must(h => new MakeLink(h, $"{D}/link", name, false));
        var path = $"{D}/{name}";
        Func<Head, IRequest>[] requests =
        [
            h => new OpenWrite(h, path, 1, true, null),
            h => new OpenWrite(h, $"{D}/link", 1, true, null),
            h => new TouchFile(h, path, true, Truncate: false),
            h => new TouchFile(h, $"{D}/link", true, Truncate: false),
            h => new MakeDirectory(h, path, false, null),
            h => new MakeDirectory(h, $"{path}/below", true, null),
            h => new MakeLink(h, path, "x", false),
            h => new MountProtocol.MakeHardLink(h, $"{D}/x", path),
            h => new Rename(h, $"{D}/x", path, true),
            h => new Rename(h, Private, path, false),
        ];

        Assert.All(requests, request => Assert.IsType<Refused>(_eos.Do(request, Other)));
        Assert.All(requests, request => Assert.IsType<Refused>(_eos.Do(request)));

        Assert.Equal([".sys.v#.kept", "kept", "link", "private", "versions", "x"], _eos.Ls(D));
        Assert.Single(_eos.Ls($"{D}/.sys.v#.kept"));
    }

    [Fact]
    public void A_client_can_stage_an_upload_but_cannot_rename_an_entry_to_a_staging_name()
    {
        Assert.Equal(Errno.NotPermitted, _eos.Refusal(h => new Rename(h, Private, $"{D}/.sys.a#.p.1", false), Other));
        _eos.Put($"{D}/.sys.a#.f.1", Other);
        _eos.Must(h => new Rename(h, $"{D}/.sys.a#.f.1", $"{D}/f", false), Other);
        _eos.Put($"{D}/.sys.other", Other);

        Assert.Equal([".sys.other", "f", "private", "x"], _eos.Ls(D));
    }

    [Theory]
    [InlineData("thesis")]
    [InlineData("20260101.00000001")]
    public void An_existing_directory_with_a_version_name_is_not_recycled_with_the_file(string file)
    {
        _eos.Put($"{Private}/{file}", Victim);
        _eos.RenameUnchecked(Private, ".sys.v#.x");
        UseBin();

        _eos.Must(h => new RemoveFile(h, $"{D}/x"), Other);
        Assert.IsType<Refused>(_eos.Do(h => new RemoveTree(h, D), Other));

        Assert.Equal([file], _eos.Ls($"{D}/.sys.v#.x"));
    }

    [Fact]
    public void Real_versions_are_recycled_with_their_tree_regardless_of_their_directory_mode()
    {
        _eos.Put($"{D}/x", Other, versions: 1);
        _eos.Must(h => new RemoveDirectory(h, Private));
        _eos.Must(h => new ChangeMode(h, $"{D}/.sys.v#.x", 0x1c0));
        UseBin();

        Assert.IsType<TreeDone>(_eos.Do(h => new RemoveTree(h, D), Other));

        Assert.False(_eos.Has(D));
    }

    [Fact]
    public void New_versions_do_not_displace_files_that_are_only_named_like_versions()
    {
        string[] files = ["20260101.00000001", "20260102.00000001"];
        foreach (var file in files)
            _eos.Put($"{Private}/{file}", Victim);
        _eos.RenameUnchecked(Private, ".sys.v#.x");

        _eos.Put($"{D}/x", Other, versions: 1);
        _eos.Put($"{D}/x", Other, versions: 1);

        Assert.Equal(files, _eos.Ls($"{D}/.sys.v#.x").Skip(1));
    }

    [Fact]
    public void The_tracker_skips_a_private_directory_that_is_named_like_an_upload()
    {
        _eos.Put($"{Private}/2026", Victim);
        _eos.RenameUnchecked(Private, ".sys.a#.p.1");
        var directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, D))).Directory.Id;
        var item = new SourceItem(default, directory, null) { Name = ".sys.a#.p.1" };

        _eos.Do(new LeftOverJob(item, _eos.Now, new JobStart(_eos.Head(), _eos.Facts, JobOptions.OfCommand)).RunAsync);

        Assert.Equal(["2026"], _eos.Ls($"{D}/.sys.a#.p.1"));
    }

    private void UseBin() =>
        _eos.Must(h => new ChangeAttributes(h, D, NoOptions.Add(RecycleBin.Key, "/eos/dev/proc/recycle/"), "", false));
}
