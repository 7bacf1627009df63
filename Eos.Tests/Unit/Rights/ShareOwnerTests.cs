using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests what Ann keeps when Cem works in her writable share.</summary>
public sealed class ShareOwnerTests
{
    private const string Home = $"{Homes}/ann",
        Top = $"{Home}/top",
        Doc = $"{Top}/doc";

    private const Effects Destructive =
        Effects.Writes | Effects.Touches | Effects.Configures | Effects.Deletes | Effects.Moves | Effects.Links;

    private readonly RightsWorld _world = new();
    private readonly LabInMemory _lab;

    public ShareOwnerTests()
    {
        _lab = new(_world.Eos);
        _lab.Mkdir(Ann, Top);
        _lab.Run(Ann, $"share add {Top} --with=cem --write");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void The_owner_has_full_rights_over_a_recipients_file_wherever_she_moves_it()
    {
        _lab.Put(Cem, Doc);
        _lab.Run(Ann, $"share rm {Top}");

        Eos.Must(h => new Rename(h, Doc, $"{Home}/doc", false), Ann);
        _lab.Put(Ann, $"{Home}/doc");
        Eos.Must(h => new ChangeMode(h, $"{Home}/doc", 0x180), Ann);

        Assert.Equal(Ann, _lab.OwnerOf($"{Home}/doc").Uid);
    }

    [Fact]
    public void A_recipients_private_entries_are_open_to_the_owner_and_hers_are_closed_to_him()
    {
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Mkdir(Cem, $"{Top}/closed", "700");
        _lab.Put(Cem, $"{Top}/closed/f", "600");
        _lab.Put(Cem, $"{Top}/own", "600");
        _lab.Put(Cem, Doc);

        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new ChangeMode(h, Doc, 0x180), Bob));
        Eos.Must(h => new ChangeMode(h, Doc, 0x180), Ann);

        Assert.Equal([Ann, Cem], Readers($"{Top}/closed/f"));
        Assert.Equal([Ann, Cem], Readers($"{Top}/own"));
        Assert.Equal([Ann], Readers(Doc));
    }

    [Fact]
    public void The_owner_can_only_delete_the_private_entries_that_a_recipient_made_before_the_upgrade()
    {
        _lab.Mkdir(Cem, $"{Top}/closed", "700");
        _lab.Put(Cem, $"{Top}/closed/f");
        _lab.Put(Cem, $"{Top}/own", "600");

        foreach (var name in new[] { "closed/f", "closed", "own" })
            Eos.Must(h => new ChangeAttributes(h, $"{Top}/{name}", NoOptions, RecipientEntries.Key, false));
        Eos.ClearPathCache();
        _lab.Put(Cem, $"{Top}/own");

        Assert.All([$"{Top}/closed/f", $"{Top}/own"], path =>
            Assert.Equal((true, false), (_lab.Reads(Cem, path), _lab.Reads(Ann, path)))
        );
        _lab.Remove(Ann, Top);
    }

    [Theory]
    [InlineData("move")]
    [InlineData("link")]
    [InlineData("chown")]
    public void The_owner_gets_no_rights_over_other_files_in_her_share(string way)
    {
        var source = way == "chown" ? Doc : $"{Homes}/cem/f";
        _lab.Put(Cem, source);
        if (way == "move")
            Eos.Must(h => new Rename(h, source, Doc, false), Cem);
        else if (way == "link")
            Eos.Must(h => new MountProtocol.MakeHardLink(h, source, Doc), Cem);
        else
            Eos.Must(h => new ChangeOwner(h, Doc, "bob", "", false));
        _lab.Chmod(Doc, "600");

        Assert.IsType<Refused>(Eos.Do(h => new ChangeMode(h, Doc, 0x1a4), Ann));
        Assert.False(_lab.Reads(Ann, Doc));
    }

    [Fact]
    public void The_owners_rights_do_not_pass_to_what_a_team_adds_to_a_recipients_directory()
    {
        _lab.Mkdir(Cem, $"{Top}/made");
        Eos.Must(h => new Rename(h, $"{Top}/made", $"{Lab}/made", false), Ann);
        _lab.Run(Root, "team join lab cem");

        _lab.Mkdir(Cem, $"{Lab}/made/closed", "700");

        Assert.Equal(Errno.NotPermitted, Eos.Refusal(h => new ChangeMode(h, $"{Lab}/made/closed", 0x1ff), Ann));
    }

    [Fact]
    public void No_request_of_a_recipient_removes_or_changes_a_version()
    {
        Eos.Must(h => new MakeDirectory(h, DenialTableTests.Other, false, 0x1ff));
        Eos.Put(DenialTableTests.Spare, Cem);
        Eos.Do(h => new ChangeAttributes(h, Home, NoOptions, "sys.recycle", false) { Recursive = true });
        for (var i = 0; i < 3; i++)
            Eos.Put(Doc, Ann, versions: 5);
        var versions = $"{Top}/{HiddenNames.VersionsOf("doc")}";
        var names = Eos.Ls(versions);
        var cem = new VirtualIdentity(new(Cem, Cem), "cem", "h", Proof.ClusterKey);
        var at = new Address(_world, cem, $"{versions}/{names[0]}", versions, names[0]);

        Assert.All(DenialRequests.All.Where(row => (row.Effect & Destructive) != 0), row =>
            Assert.True(Eos.Do(row.Create(at)) is Refused or KeyProtocol.KeysRemoved { Keys.IsEmpty: true })
        );
        Assert.All([Doc, versions], path => Assert.IsType<Refused>(_lab.Try(Cem, $"file purge {path} 0")));
        Assert.IsType<Refused>(Eos.Do(h => new RemoveTree(h, versions), Cem));
        Eos.Put(Doc, Cem, versions: 1);
        Eos.Must(h => new RemoveFile(h, Doc), Cem);

        Assert.Equal(2, names.Count);
        Assert.Equal(names, Eos.Ls(versions));
    }

    [Fact]
    public void No_request_of_a_recipient_removes_or_changes_an_S3_version()
    {
        Eos.Must(h => new MakeDirectory(h, DenialTableTests.Other, false, 0x1ff));
        Eos.Put(DenialTableTests.Spare, Cem);
        _lab.Put(Ann, Doc);
        BucketInMemory.MakeVersioned(Eos, Top);
        _lab.Put(Ann, Doc);
        _lab.Put(Ann, Doc);
        var id = new DirectoryId(Assert.IsType<Status>(Eos.Do(h => new Stat(h, Top))).Entry.Id);
        var versions = Eos.State(id).Entries.All.OfType<FileEntry>().ToList();
        var cem = new VirtualIdentity(new(Cem, Cem), "cem", "h", Proof.ClusterKey);
        var upload = $"{ObjectNames.Unpublished}1";
        Eos.Put($"{Top}/{upload}", Cem);
        KeyChange[] changes =
        [
            new(KeyAction.Remove, BucketVersioning.Suspended),
            new(KeyAction.Publish, BucketVersioning.Suspended) { Source = upload },
            .. versions.Select(one => new KeyChange(KeyAction.Remove, BucketVersioning.Enabled)
            {
                Version = one.File.VersionId(),
            }),
        ];

        Assert.All(changes, change =>
            Assert.Equal(
                Errno.NotPermitted,
                Eos.Refusal(h => new KeyProtocol.ChangeKey(h, new(Top, id, "doc"), change), Cem)
            )
        );
        foreach (var old in versions.Where(one => one.Name != "doc"))
        {
            var at = new Address(_world, cem, $"{Top}/{old.Name}", Top, old.Name);
            Assert.All(DenialRequests.All.Where(row => (row.Effect & Destructive) != 0), row =>
            {
                Assert.IsNotType<Redirect>(Eos.Do(row.Create(at)));
                Assert.True(Samples.Same(old, Eos.State(id).Entries.Find(old.Name)));
            });
        }
        _lab.Put(Cem, Doc);
        Eos.Must(h => new RemoveFile(h, Doc), Cem);

        Assert.Equal(3, versions.Count);
        Assert.All(versions, one => Assert.NotNull(Eos.State(id).Entries.FileOf(one.File.Id)));
    }

    [Fact]
    public void Versions_follow_their_file_to_the_owners_bin()
    {
        _lab.Put(Ann, Doc);
        Eos.Put(Doc, Ann, versions: 5);

        _lab.Remove(Cem, Doc);

        Assert.Empty(Eos.Ls(Top));
        Assert.Contains($"{Top}/{HiddenNames.VersionsOf("doc")}", _lab.Listed(Ann));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_owner_keeps_her_rights_over_what_is_restored_from_a_snapshot(bool isExact)
    {
        var tree = new SnapshotsInMemory(Eos, Home).Enable();
        var restore = new RestoreInMemory(tree);
        string[] paths = [$"{Top}/d", Doc];
        _lab.Mkdir(Cem, paths[0], "700");
        _lab.Put(Cem, Doc, "600");
        tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(2);
        Array.ForEach(paths, path => _lab.Remove(Ann, path));

        var output = await (isExact ? restore.ExactAsync(Root, Top) : restore.ForceAsync(Root, paths[0]));
        if (!isExact)
        {
            var options = NoOptions.Add(CopyOptions.Restores, $"{Top}/.snap/s/doc");
            var opened = Eos.Do(h => new OpenWrite(h, Doc, 3, false, null) { Options = options });
            Eos.Commit(Assert.IsType<Redirect>(opened), 3);
        }

        Assert.True(output.Contains("success"), output);
        Assert.Equal([Ann, Cem], Readers(Doc));
        Assert.All(paths, path => Eos.Must(h => new ChangeMode(h, path, 0x1ed), Ann));
    }

    [Theory]
    [InlineData(Top)]
    [InlineData(Lab)]
    public void A_recipient_links_his_file_only_within_the_share(string parent)
    {
        var top = $"{parent}/e";
        _lab.Mkdir(Ann, top, "775");
        _lab.Run(Ann, $"share add {top} --with=cem --write");
        _lab.Mkdir(Cem, $"{top}/d");
        _lab.Put(Cem, $"{top}/tmp");

        Assert.Equal(Errno.NotPermitted, LinkOut("tmp"));
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{top}/tmp", $"{top}/same"), Cem);
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{top}/tmp", $"{top}/d/f"), Cem);
        Assert.Equal(Errno.NotPermitted, LinkOut("d/f"));
        Assert.All(["tmp", "same"], name => Eos.Must(h => new RemoveFile(h, $"{top}/{name}"), Cem));

        Assert.All([Ann, Cem], uid => Assert.True(_lab.Reads(uid, $"{top}/d/f")));

        Errno? LinkOut(string name) =>
            Eos.Refusal(h => new MountProtocol.MakeHardLink(h, $"{top}/{name}", $"{Homes}/cem/link"), Cem);
    }

    [Theory]
    [InlineData(Top, $"share rm {Top}")]
    [InlineData(Lab, "team leave lab bob")]
    public void An_existing_hard_link_ends_with_the_share_or_membership(string top, string end)
    {
        const string link = $"{Homes}/bob/link";
        _lab.Chmod(Top, "755");
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Mkdir(Ann, $"{top}/d");
        _lab.Put(Bob, $"{top}/f");
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{top}/f", $"{top}/d/f"), Bob);
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{top}/f", $"{top}/link"), Bob);
        Eos.Must(h => new Rename(h, $"{top}/link", link, false));
        Assert.True(_lab.Reads(Bob, link));

        _lab.Run(Root, end);

        Assert.False(_lab.Reads(Bob, link));
        Assert.IsType<Refused>(Eos.Do(h => new OpenUpdate(h, link), Bob));
        var rows = _lab.Run(Ann, $"permissions who {top}/f").Records;
        Assert.Equal("none", Assert.Single(rows, row => row["with"] == "bob")["access"]);

        Eos.Must(h => new RemoveFile(h, $"{top}/f"), Ann);
        Assert.Equal((true, false), (_lab.Reads(Ann, $"{top}/d/f"), _lab.Reads(Bob, link)));
    }

    [Theory]
    [InlineData(Top, $"share rm {Top}", "save")]
    [InlineData(Top, $"share rm {Top}", "d/f")]
    [InlineData(Top, $"share rm {Top}", "d")]
    [InlineData(Top, null, "save")]
    [InlineData(Lab, "team leave lab bob", "save")]
    [InlineData(Lab, "team leave lab bob", "d/f")]
    [InlineData(Lab, "team leave lab bob", "d")]
    [InlineData(Lab, null, "save")]
    public void The_last_name_inside_goes_to_the_bin_and_revives_no_hard_link(string top, string? end, string removal)
    {
        const string link = $"{Homes}/bob/link";
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
        _lab.Mkdir(Ann, $"{top}/d", "775");
        _lab.Put(Ann, $"{top}/d/new");
        _lab.Put(Bob, $"{top}/d/f");
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{top}/d/f", $"{top}/d/link"), Bob);
        Eos.Must(h => new Rename(h, $"{top}/d/link", link, false));
        if (end is not null)
            _lab.Run(Root, end);

        if (removal == "save")
            Eos.Must(h => new Rename(h, $"{top}/d/new", $"{top}/d/f", true), Ann);
        else
            _lab.Remove(Ann, $"{top}/{removal}");

        Assert.Equal(end is null, _lab.Reads(Bob, link));
        RestoreOnlyDeletion();
        Assert.Equal(Bob, Assert.IsType<Status>(Eos.Do(h => new Stat(h, $"{top}/d/f"))).Entry.Attributes.Owner.Uid);
        Assert.True(_lab.Reads(Ann, $"{top}/d/f"));
    }

    [Theory]
    [InlineData("overwrite")]
    [InlineData("rename")]
    [InlineData("backup")]
    public void The_saves_of_a_recipient_displace_no_version(string way)
    {
        var versions = EnableVersions(1);
        _lab.Put(Ann, Doc);
        _lab.Put(Ann, Doc);
        var hers = Assert.Single(Eos.Ls(versions));

        if (way == "backup")
            Eos.Must(h => new Rename(h, Doc, $"{Doc}.old", false), Cem);
        for (var i = 0; i < 3; i++)
            _lab.Put(Cem, way == "rename" ? $"{Doc}.new" : Doc);
        if (way == "rename")
            Eos.Must(h => new Rename(h, $"{Doc}.new", Doc, true), Cem);
        if (way == "backup")
            Eos.Must(h => new RemoveFile(h, $"{Doc}.old"), Cem);

        Assert.Contains(hers, Eos.Ls(versions));
        _lab.Put(Ann, Doc);
        Assert.Single(Eos.Ls(versions));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    [InlineData(false, 5)]
    [InlineData(true, 5)]
    public void The_owner_recovers_a_document_that_a_recipient_replaced_with_a_private_file(bool isLink, int keep)
    {
        const string his = $"{Homes}/cem/f";
        var versions = EnableVersions(keep);
        _lab.Put(Ann, Doc);
        _lab.Put(Cem, his);
        if (isLink)
            Eos.Must(h => new MountProtocol.MakeHardLink(h, his, $"{Top}/link"), Cem);
        Eos.Must(h => new Rename(h, isLink ? $"{Top}/link" : his, Doc, true), Cem);
        _lab.Chmod(Doc, "600");

        var recovered = keep == 0 ? Doc : $"{versions}/{Assert.Single(Eos.Ls(versions))}";
        if (keep == 0)
            RestoreOnlyDeletion();
        else
        {
            _lab.Put(Ann, $"{Top}/new");
            Eos.Must(h => new Rename(h, $"{Top}/new", Doc, true), Ann);
        }

        Assert.Equal(Ann, _lab.OwnerOf(Doc).Uid);
        Assert.True(_lab.Reads(Ann, recovered));
    }

    /// <summary>Sets the share's version limit, and returns the document's version directory.</summary>
    private string EnableVersions(int keep)
    {
        Eos.Must(h => new ChangeAttributes(h, Top, NoOptions.Add("sys.versioning", $"{keep}"), "", false));
        Eos.ClearPathCache();
        return $"{Top}/{HiddenNames.VersionsOf("doc")}";
    }

    private void RestoreOnlyDeletion() =>
        _lab.Run(Ann, $"recycle restore {Assert.Single(_lab.Run(Ann, "recycle ls").Records)["restore-key"]} --force");

    private IEnumerable<uint> Readers(string path) => new[] { Ann, Bob, Cem }.Where(uid => _lab.Reads(uid, path));
}
