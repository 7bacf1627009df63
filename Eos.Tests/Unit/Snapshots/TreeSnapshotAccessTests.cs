using Eos.Api;
using Eos.Fst;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Snapshots of the whole instance, with homes, a team and shares.</summary>
public class TreeSnapshotAccessTests
{
    private const string Home = $"{Homes}/ann",
        Open = "/eos/dev/open";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotAccessTests()
    {
        _lab.Mkdir(Root, Open, "777");
        Eos.Must(head => new ChangeAttributes(head, Open, NoOptions.Add("sys.permissions", "posix"), "", false));
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void A_user_reads_the_history_of_the_own_home_and_of_no_other()
    {
        _lab.Put(Ann, $"{Home}/f");
        _tree.Create("s");
        _lab.Remove(Ann, $"{Home}/f");

        foreach (var path in (string[])[$"{Home}/.snap/s/f", "/eos/dev/.snap/s/home/ann/f"])
            Assert.Equal((true, false), (_lab.Reads(Ann, path), _lab.Reads(Bob, path)));
        Assert.Single(_lab.Run(Ann, $"snapshot history {Home}/f").Records);
        Assert.Empty(_lab.Run(Bob, $"snapshot history {Home}/f").Records);
    }

    [Theory]
    [InlineData("d")]
    [InlineData("d/f")]
    public void A_reader_needs_the_permissions_of_that_time_and_of_today(string changed)
    {
        _lab.Mkdir(Ann, $"{Open}/d", "755");
        _lab.Put(Ann, $"{Open}/d/f", "644");
        _tree.Create("open");
        _lab.Chmod($"{Open}/{changed}", "700");
        _tree.Create("closed");
        Assert.False(_lab.Reads(Bob, $"{Open}/.snap/open/d/f"));

        _lab.Chmod($"{Open}/{changed}", "755");
        Assert.True(_lab.Reads(Bob, $"{Open}/.snap/open/d/f"));
        Assert.False(_lab.Reads(Bob, $"{Open}/.snap/closed/d/f"));
    }

    [Fact]
    public void A_file_that_was_closed_stays_closed_after_a_rename_or_an_overwrite()
    {
        _lab.Put(Ann, $"{Open}/renamed", "644");
        _lab.Put(Ann, $"{Open}/saved", "644");
        _tree.Create("s");
        Eos.Must(head => new Rename(head, $"{Open}/renamed", $"{Open}/other", false), Ann);
        _lab.Chmod($"{Open}/other", "600");
        _lab.Put(Ann, $"{Open}/saved", "600");

        Assert.False(_lab.Reads(Bob, $"{Open}/.snap/s/renamed"));
        Assert.False(_lab.Reads(Bob, $"{Open}/.snap/s/saved"));
        Assert.True(_lab.Reads(Ann, $"{Open}/.snap/s/saved"));
    }

    [Fact]
    public void A_folder_moves_from_a_home_to_a_team_by_rename_and_its_earlier_history_stays_private()
    {
        _lab.Mkdir(Ann, $"{Home}/d", "755");
        _lab.Put(Ann, $"{Home}/d/secret", "644");
        _tree.Create("s");
        _lab.Remove(Ann, $"{Home}/d/secret");
        Eos.Must(head => new Rename(head, $"{Home}/d", $"{Lab}/d", false), Ann);

        Assert.Equal(
            (true, false),
            (_lab.Reads(Ann, $"{Lab}/d/.snap/s/secret"), _lab.Reads(Bob, $"{Lab}/d/.snap/s/secret"))
        );
        Eos.Do(head => new Find(head, $"{Lab}/d/.snap", "", new()), Bob);
        Assert.DoesNotContain(Eos.Parts.SelectMany(part => part.Rows), row => row.Path.EndsWith("secret"));
    }

    [Fact]
    public void A_hard_link_does_not_open_a_target_in_a_closed_directory()
    {
        _lab.Put(Ann, $"{Home}/f", "644");
        Eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Home}/f", $"{Open}/link"), Ann);
        _tree.Create("s");
        Assert.Equal((true, false), (_lab.Reads(Ann, $"{Open}/.snap/s/link"), _lab.Reads(Bob, $"{Open}/.snap/s/link")));
    }

    [Fact]
    public void A_share_opens_no_history()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/f");
        _lab.Run(Ann, $"share add {Home}/d --with=cem");
        _tree.Create("s");

        Assert.True(_lab.Reads(Cem, $"{Home}/d/f"));
        Assert.False(_lab.Reads(Cem, $"{Home}/d/.snap/s/f"));
        Assert.False(_lab.Reads(Cem, $"{Home}/.snap/s/d/f"));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(head => new List(head, $"{Home}/d/.snap", "", false), Cem));
        Assert.Empty(_lab.Run(Cem, $"snapshot history {Home}/d/f").Records);
        Assert.IsType<Refused>(_lab.Try(Ann, $"share add {Home}/.snap/s/d --with=cem"));
    }

    [Theory]
    [InlineData(Home)]
    [InlineData(Lab)]
    [InlineData(Open)]
    public void No_link_or_token_for_a_directory_opens_its_deleted_files(string parent)
    {
        var top = $"{parent}/d";
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, top, "755");
        _lab.Put(Ann, $"{top}/kept", "644");
        _lab.Put(Ann, $"{top}/gone", "644");
        var link = _lab.TokenOfLink(_lab.Run(Ann, $"share add {top} --link").Records[0]["url"]!);
        _tree.Create("s");
        _lab.Remove(Ann, $"{top}/gone");
        Eos.Must(head => new MakeLink(head, $"{top}/alias", ".snap/s/gone", false), Ann);
        var options = NoOptions.Add("path", $"{top}/").Add("tree", "").Add("expires", $"{Eos.Now.Seconds + 3600}");

        foreach (var bearer in (string[])[link, Issue(Ann), Issue(Root)])
        {
            Assert.True(_lab.Reads(bearer, $"{top}/kept"));
            foreach (var path in (string[])[$"{top}/.snap/s/gone", $"{parent}/.snap/s/d/gone", $"{top}/alias"])
                Assert.Equal((true, false), (_lab.Reads(Ann, path), _lab.Reads(bearer, path)));
        }

        string Issue(uint uid) =>
            Assert.IsType<Report>(Eos.Do(head => new Administer(head, "token", "", [], options), uid)).Lines[0];
    }

    [Fact]
    public void A_public_bucket_does_not_publish_its_deleted_files()
    {
        const string bucket = $"{Home}/site";
        _lab.Run(Root, "s3 public on");
        _lab.Mkdir(Ann, bucket, "755");
        _lab.Put(Ann, $"{bucket}/kept", "644");
        _lab.Put(Ann, $"{bucket}/gone", "644");
        _lab.SetPolicy(
            bucket,
            """ "Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::site/*" """
        );
        _tree.Create("s");
        _lab.Remove(Ann, $"{bucket}/gone");

        Assert.Equal((true, false), (IsPublic("kept"), IsPublic(".snap/s/gone")));

        bool IsPublic(string key)
        {
            var id = Assert.IsType<DirectoryInformation>(Eos.Do(head => new Inform(head, bucket))).Directory.Id;
            var query = new GrantQuery(new(bucket, id, key), S3Right.READ, "")
            {
                Policy = new(["GetObject"], key, PolicyCondition.ContextOf("h", Eos.Now)),
            };
            var credentials = new Credentials(Proof.AccessKey, Cem, Cem, "cem", "h", "");
            var who = Mapping.Map(credentials, Eos.Facts.Vid, Eos.Facts.Users(), Eos.Facts.OpenToken).Who;
            var visitor = Eos.Head(Cem);
            var read = new OpenRead(visitor with { Claim = visitor.Claim with { Grant = query } }, $"{bucket}/{key}");
            return Eos.Do(Routes.FindOperation(read, who, Eos.Facts)!.RunAsync) is not Refused;
        }
    }

    [Fact]
    public void Preserved_files_do_not_count_for_their_owner_and_cannot_be_found_by_id()
    {
        Eos.Put($"{Home}/f", Ann, size: 50);
        var id = Assert.IsType<Status>(Eos.Do(head => new Stat(head, $"{Home}/f"))).Entry.Id;
        _tree.Create("s");
        Eos.Put($"{Home}/f", Ann, size: 5);
        Eos.Settle();

        Assert.Equal(5ul, Assert.IsType<Status>(Eos.Do(head => new Stat(head, Home))).Entry.Size);
        Assert.Equal(Errno.NoEntry, Eos.Refusal(head => new OpenRead(head, $"fid:{id}"), Ann));
        Assert.Equal(50ul, _tree.Read($"{Home}/.snap/s/f", Ann));
    }

    [Fact]
    public void A_restored_file_has_its_mode_time_and_attributes()
    {
        _lab.Put(Ann, $"{Open}/f", "640");
        Eos.Must(head => new ChangeAttributes(head, $"{Open}/f", NoOptions.Add("user.color", "red"), "", false), Ann);
        var before = RecordOf($"{Open}/f");
        _tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(5);
        _lab.Remove(Ann, $"{Open}/f");

        foreach (var (uid, target) in ((uint, string)[])[(Ann, $"{Open}/f"), (Root, $"{Open}/g")])
        {
            var after = Restore(uid, $"{Open}/.snap/s/f", target);
            Assert.Equal(
                (before.Owner, before.Mode, before.Times.Modified, "red"),
                (after.Owner, after.Mode, after.Times.Modified, after.Attributes["user.color"])
            );
        }
    }

    [Fact]
    public void A_restore_never_widens_access()
    {
        Eos.Must(head => new ChangeAttributes(head, Open, NoOptions.Add("sys.versioning", "1"), "", false));
        Eos.ClearPathCache();
        _lab.Put(Ann, $"{Open}/closed-since", "644");
        _lab.Mkdir(Ann, $"{Home}/d", "755");
        _lab.Put(Ann, $"{Home}/d/f", "644");
        _tree.Create("s");
        _lab.Put(Ann, $"{Open}/closed-since", "600");

        Restore(Root, $"{Open}/.snap/s/closed-since", $"{Open}/closed-since");
        Restore(Ann, $"{Home}/.snap/s/d/f", $"{Open}/f");
        _lab.Run(Ann, $"snapshot mkdir {Home}/.snap/s/d {Open}/d");
        Restore(Ann, $"{Home}/.snap/s/d/f", $"{Open}/d/f");
        foreach (var name in (string[])["closed-since", "f", "d/f"])
            Assert.Equal((true, false), (_lab.Reads(Ann, $"{Open}/{name}"), _lab.Reads(Bob, $"{Open}/{name}")));
    }

    [Fact]
    public void A_restore_does_not_open_a_file_that_was_private_when_it_was_removed()
    {
        _lab.Put(Ann, $"{Open}/f", "644");
        _tree.Create("s");
        _lab.Chmod($"{Open}/f", "600");
        _lab.Remove(Ann, $"{Open}/f");

        Restore(Ann, $"{Open}/.snap/s/f", $"{Open}/f");
        Assert.Equal((true, false), (_lab.Reads(Ann, $"{Open}/f"), _lab.Reads(Bob, $"{Open}/f")));
    }

    [Fact]
    public void A_restore_needs_access_to_both_ends_and_follows_no_link()
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/d/f");
        _tree.Create("s");
        Eos.Must(head => new MakeLink(head, $"{Home}/link", Open, false), Ann);

        Assert.Equal(Errno.AccessDenied, _lab.Fails(Bob, $"snapshot mkdir {Home}/.snap/s/d {Open}/d"));
        Assert.Equal(Errno.AccessDenied, _lab.Fails(Ann, $"snapshot mkdir {Home}/.snap/s/d {Homes}/bob/d"));
        Assert.Equal(Errno.Invalid, _lab.Fails(Ann, $"snapshot mkdir {Home}/d {Home}/e"));
        Assert.Equal(Errno.Loop, _lab.Fails(Root, $"snapshot mkdir {Home}/.snap/s/d {Home}/link/d"));
        Assert.Equal(Errno.Loop, Eos.Refusal(head => RestoreRequest(head, $"{Home}/.snap/s/d/f", $"{Home}/link/f")));
        Assert.Equal(
            Errno.AccessDenied,
            Eos.Refusal(head => RestoreRequest(head, $"{Home}/.snap/s/d/f", $"{Open}/f"), Bob)
        );
    }

    [Fact]
    public void A_restore_does_not_write_through_a_hard_link()
    {
        _lab.Put(Ann, $"{Home}/f");
        _tree.Create("s");
        Eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Home}/f", $"{Home}/g"), Ann);

        Assert.Equal(Errno.TooManyLinks, Eos.Refusal(head => RestoreRequest(head, $"{Home}/.snap/s/f", $"{Home}/f")));
    }

    [Fact]
    public void The_history_of_a_path_shows_what_had_that_path_or_else_follows_a_renamed_directory()
    {
        foreach (var name in (string[])["site", "next"])
        {
            _lab.Mkdir(Ann, $"{Home}/{name}");
            _lab.Put(Ann, $"{Home}/{name}/index");
        }
        _tree.Create("s");
        Assert.Equal($"{Home}/site/.snap/s/index", SourceOf("site/index"));

        Eos.Must(head => new Rename(head, $"{Home}/site", $"{Home}/old", false), Ann);
        Eos.Must(head => new Rename(head, $"{Home}/next", $"{Home}/site", false), Ann);
        Assert.Equal("/eos/dev/.snap/s/home/ann/site/index", SourceOf("site/index"));
        Assert.Equal("/eos/dev/.snap/s/home/ann/site", SourceOf("site"));
        Assert.Equal($"{Home}/old/.snap/s/index", SourceOf("old/index"));

        string? SourceOf(string path) =>
            Assert.Single(_lab.Run(Ann, $"snapshot history {Home}/{path}").Records)["path"];
    }

    private static OpenWrite RestoreRequest(Head head, string source, string target) =>
        new(head, target, 3, true, null) { Options = NoOptions.Add(CopyOptions.Restores, source) };

    private FileRecord Restore(uint uid, string source, string target)
    {
        var answer = Eos.Do(head => RestoreRequest(head, source, target), uid);
        Assert.True(answer is Redirect, $"{answer}");
        Assert.IsType<FstProtocol.Committed>(Eos.Commit((Redirect)answer, 3));
        return RecordOf(target);
    }

    private FileRecord RecordOf(string path) =>
        Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, path))).File;
}
