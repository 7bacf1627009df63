using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Mount;

/// <summary>Tests requests that identify their directory or file by id.</summary>
public sealed class AnchorTests
{
    private const string D = "/eos/dev/d",
        F = $"{D}/f";

    private readonly NamespaceInMemory _eos = new();
    private readonly Anchor _directory;
    private readonly Anchor _file;

    public AnchorTests()
    {
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Put(F);
        _directory = new Anchor(D, EntryAt(D).Id, IsFile: false);
        _file = new Anchor(F, EntryAt(F).Id, IsFile: true);
    }

    [Fact]
    public void A_missing_name_is_distinguished_from_a_directory_that_has_moved()
    {
        Assert.Equal(Errno.NoEntry, _eos.Refusal(h => new RemoveFile(On(h, _directory), $"{D}/none")));
        _eos.Must(h => new Rename(h, D, $"{D}2", false));
        Assert.Equal(Errno.Stale, _eos.Refusal(h => new RemoveFile(On(h, _directory), F)));
    }

    [Fact]
    public void Requests_fail_as_stale_if_another_directory_has_taken_over_the_path()
    {
        _eos.Must(h => new Rename(h, D, $"{D}2", false));
        _eos.Must(h => new MakeDirectory(h, D, false, 0x1ff));
        _eos.Put(F);
        Func<Head, IRequest>[] requests =
        [
            h => new RemoveFile(h, F),
            h => new TouchFile(h, $"{D}/new", true, false),
            h => new MakeDirectory(h, $"{D}/new", false, 0x1ff),
            h => new MakeLink(h, $"{D}/new", "f", Replace: false),
            h => new MakeHardLink(h, F, $"{D}/new"),
            h => new Rename(h, F, $"{D}2/new", true),
            h => new Rename(h, $"{D}2/f", $"{D}/new", true),
            h => new List(h, D, "", Long: true),
            h => new ChangeMode(h, D, 0),
            h => new Look(h, F, MountProtocol.Rights.None),
        ];

        Assert.All(requests, request => Assert.Equal(Errno.Stale, _eos.Refusal(h => request(On(h, _directory)))));
        Assert.Equal(["f"], _eos.Ls(D));
        Assert.Equal(["f"], _eos.Ls($"{D}2"));
    }

    [Fact]
    public void A_request_anchored_to_a_file_changes_all_its_links_but_never_a_replacement_file()
    {
        _eos.Must(h => new MakeHardLink(h, F, $"{D}/g"));
        _eos.Must(h => new ChangeMode(On(h, _file), F, 0x100));
        _eos.Must(h => new RemoveFile(h, F));
        Assert.Equal(Errno.Stale, _eos.Refusal(h => new ChangeMode(On(h, _file), F, 0)));

        _eos.Put(F);
        Assert.Equal(Errno.Stale, _eos.Refusal(h => new ChangeMode(On(h, _file), F, 0)));
        Assert.Equal(0x100u, EntryAt($"{D}/g").Attributes.Mode);
    }

    [Fact]
    public void A_name_under_a_directory_id_needs_access_to_the_whole_path()
    {
        var address = $"cid:{_directory.Number}/f";
        Assert.Equal(_file.Number, EntryAt(address).Id);
        Assert.Equal(Errno.Invalid, _eos.Refusal(h => new Stat(h, $"cid:{_directory.Number}/../d")));

        _eos.Must(h => new ChangeMode(h, "/eos/dev", 0x1c0));
        Assert.Equal(Errno.AccessDenied, _eos.Refusal(h => new Stat(h, address), uid: 1001));
    }

    private static Head On(Head head, Anchor anchor) => head with { Anchors = [anchor] };

    private Entry EntryAt(string path) =>
        Assert.IsType<Status>(_eos.Do(h => new Look(h, path, MountProtocol.Rights.None))).Entry;
}
