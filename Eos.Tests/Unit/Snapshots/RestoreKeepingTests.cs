using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests that a restore keeps what it replaces. A file's size stands for its contents.</summary>
public sealed class RestoreKeepingTests
{
    private const string Home = $"{Homes}/ann",
        Plain = "/eos/dev/plain";

    private const ulong Old = 3,
        Newer = 700;

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;
    private readonly RestoreInMemory _restore;

    public RestoreKeepingTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        _restore = new(_tree);
        Eos.HasRoster = false;
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Plain);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_colleague_s_newer_file_goes_to_the_bin_and_keeps_its_owner_and_shares(bool isExact)
    {
        const string text = $"{Lab}/d/text.txt";
        _lab.Mkdir(Ann, $"{Lab}/d");
        Change(Bob, text, () => _lab.Run(Bob, $"share add {text} --with=cem"));

        var output = await RestoreAsync(Ann, $"{Lab}/d", isExact);

        Assert.Contains($"replace {text} (", output);
        Assert.Contains($"info: the newer {text} is kept in the recycle bin\nsuccess", output);
        Assert.Equal((Old, Bob, true), (_tree.Read(text), _lab.OwnerOf(text).Uid, _lab.Reads(Cem, text)));

        _lab.Run(Ann, $"recycle restore {KeyOf(Ann, text)} --replace");
        Assert.Equal((Newer, Bob, true), (_tree.Read(text), _lab.OwnerOf(text).Uid, _lab.Reads(Cem, text)));
        Assert.Equal(["text.txt"], Eos.Ls($"{Lab}/d"));
        Assert.Equal([text], _lab.Listed(Ann));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Without_a_bin_the_newer_file_stays_beside_it_and_the_share_stays_with_the_name(bool isExact)
    {
        Change(Ann, $"{Plain}/f", () => _lab.Run(Ann, $"share add {Plain}/f --with=cem"));

        var output = await RestoreAsync(Ann, Plain, isExact);

        var aside = $"{Plain}/{Assert.Single(Eos.Ls(Plain), name => name != "f")}";
        Assert.Contains($"info: the newer {Plain}/f is kept as {aside}", output);
        Assert.Equal((Old, Newer), (_tree.Read($"{Plain}/f"), _tree.Read(aside)));
        Assert.Equal($"{Plain}/f", Assert.Single(_lab.Run(Ann, "share ls").Records)["path"]);
    }

    [Fact]
    public async Task Without_a_bin_a_directory_with_versions_gets_one_more_than_its_limit()
    {
        Eos.Must(head => new ChangeAttributes(head, Plain, NoOptions.Add("sys.versioning", "1"), "", false));
        Eos.ClearPathCache();
        Change(Ann, $"{Plain}/f");

        Assert.Contains("is kept as a version", await _restore.ForceAsync(Ann, Plain));

        var versions = $"{Plain}/{HiddenNames.VersionsOf("f")}";
        Assert.Equal([Old, Newer], Eos.Ls(versions).Select(name => _tree.Read($"{versions}/{name}")).Order().ToList());
    }

    [Fact]
    public async Task A_dry_run_names_who_loses_access_and_changes_nothing()
    {
        _lab.Mkdir(Ann, $"{Lab}/gone");
        _lab.Put(Ann, $"{Lab}/gone/f");
        _lab.Put(Ann, $"{Lab}/f", "600");
        Snapshot();
        _lab.Remove(Ann, $"{Lab}/gone");
        Eos.Put($"{Lab}/f", Ann, size: Newer);
        _lab.Chmod($"{Lab}/f", "660");
        var before = _restore.Describe(Lab);
        var dryRun = new RestoreOptions { Replaces = true, IsDryRun = true };

        var plan = await _restore.DefaultAsync(Ann, Lab, dryRun);
        Assert.Contains($"narrow  {Lab}/f (no longer readable by team lab)", plan);
        Assert.DoesNotContain("not restored", plan);
        Assert.StartsWith(
            $"create  {Lab}/gone/\ncreate  {Lab}/gone/f\n",
            await _restore.DefaultAsync(Ann, $"{Lab}/gone/f", dryRun)
        );
        Assert.Equal(before, _restore.Describe(Lab));
    }

    [Fact]
    public async Task Only_an_exact_restore_opens_a_closed_file_and_it_names_the_new_readers()
    {
        Change(Ann, $"{Lab}/f", () => _lab.Chmod($"{Lab}/f", "600"));

        await _restore.DefaultAsync(Ann, $"{Lab}/f", new() { KeepsBoth = true });
        Assert.Equal((Newer, Old), (_tree.Read($"{Lab}/f"), _tree.Read($"{Lab}/f (restored)")));
        Assert.False(_lab.Reads(Bob, $"{Lab}/f (restored)"));

        await _restore.ForceAsync(Ann, $"{Lab}/f");
        Assert.Equal((Old, false), (_tree.Read($"{Lab}/f"), _lab.Reads(Bob, $"{Lab}/f")));

        Assert.Contains("new readers: team lab", await _restore.ExactAsync(Ann, $"{Lab}/f"));
        Assert.True(_lab.Reads(Bob, $"{Lab}/f"));
    }

    [Fact]
    public async Task Private_contents_do_not_replace_the_file_of_another_user()
    {
        _lab.Put(Ann, $"{Lab}/f", "600");
        Snapshot();
        _lab.Remove(Ann, $"{Lab}/f");
        Eos.Put($"{Lab}/f", Bob, size: Newer);

        Assert.Contains("keep both instead", await _restore.ForceAsync(Ann, Lab));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle restore {KeyOf(Ann, $"{Lab}/f")} --replace"));

        Assert.Equal(["f"], Eos.Ls(Lab));
        Assert.Equal(Newer, _tree.Read($"{Lab}/f"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_root_can_waive_keeping(bool isExact)
    {
        Change(Ann, $"{Home}/f");
        _lab.Mkdir(Ann, $"{Home}/ransom");
        _lab.Put(Ann, $"{Home}/ransom/note");
        _lab.Put(Ann, $"{Home}/note");
        var options = new RestoreOptions
        {
            Replaces = !isExact,
            DiscardsNewer = true,
            IsConfirmed = true,
        };

        Assert.Contains("only root", await RestoreAsync(Ann, Home, isExact, options));
        Assert.Contains(
            "requires --yes",
            await RestoreAsync(Root, Home, isExact, options with { IsConfirmed = false })
        );
        Assert.Equal(Newer, _tree.Read($"{Home}/f"));

        Assert.Contains("deleted permanently", await RestoreAsync(Root, Home, isExact, options));
        Assert.Equal(Old, _tree.Read($"{Home}/f"));
        Assert.Equal(isExact ? ["f"] : ["f", "note", "ransom"], Eos.Ls(Home));
        Assert.Empty(_lab.Listed(Ann));
    }

    [Fact]
    public async Task A_full_bin_fails_the_restore_and_leaves_no_staged_file()
    {
        Change(Ann, $"{Home}/f");
        _lab.Run(Root, "recycle config --size=100");
        var before = _restore.Describe(Home).Skip(1);

        Assert.Contains("the recycle bin is full", await _restore.ForceAsync(Ann, Home));

        Assert.Equal(before, _restore.Describe(Home).Skip(1));
    }

    [Fact]
    public async Task A_restore_without_quota_for_both_states_changes_nothing_and_says_what_it_needs()
    {
        Eos.Put($"{Plain}/a", Ann, size: 600);
        Eos.Put($"{Plain}/b", Ann, size: 600);
        Snapshot();
        Eos.Put($"{Plain}/a", Ann, size: 1);
        Eos.Put($"{Plain}/b", Ann, size: 1);
        _lab.Run(Root, $"quota set {Plain} --g=99 --v=1000 --enforce");
        Eos.Settle();

        Assert.Contains(
            "nothing was changed; keeping the current files needs 1.2",
            await _restore.ForceAsync(Ann, Plain)
        );

        Assert.Equal(["a", "b"], Eos.Ls(Plain));
    }

    [Fact]
    public async Task What_a_restore_has_replaced_is_not_purged_early_for_seven_days()
    {
        Change(Ann, $"{Home}/f");
        await _restore.ForceAsync(Ann, Home);
        Eos.Put($"{Home}/deleted", Ann, size: Newer);
        _lab.Remove(Ann, $"{Home}/deleted");
        _lab.Run(Root, "recycle config --allowance=10 --lifetime=30d");
        var bins = new BinsInMemory(Eos);

        for (var day = 0; day < 6; day++)
            bins.RunAfter(TimeSpan.FromHours(26));
        var kept = Assert.Single(_lab.Run(Ann, "recycle ls").Records);
        Assert.Equal($"{Home}/f", kept["restore-path"]);
        Assert.True(long.Parse(kept["expiry-time"]!) - long.Parse(kept["deletion-time"]!) >= 7 * 86400);

        for (var day = 0; day < 3; day++)
            bins.RunAfter(TimeSpan.FromHours(26));
        Assert.Empty(_lab.Listed(Ann));
    }

    [Theory]
    [InlineData("d", "d/f")]
    [InlineData("d/f", "d/f")]
    public async Task The_owner_is_offered_the_shares_of_a_deleted_entry_except_those_that_she_ended(
        string shared,
        string file
    )
    {
        _lab.Mkdir(Ann, $"{Home}/d");
        _lab.Put(Ann, $"{Home}/{file}");
        var link = _lab.Run(Ann, $"share add {Home}/{shared} --link").Records[0];
        var ended = _lab.Run(Ann, $"share add {Home}/{shared} --with=cem").Records[0]["id"];
        Snapshot();
        _lab.Run(Ann, $"share rm {ended}");
        Assert.Equal(Errno.Invalid, _lab.Fails(Ann, $"share resume {Plain} {link["id"]}"));
        _lab.Remove(Ann, $"{Home}/d");

        var output = await _restore.ForceAsync(Ann, $"{Home}/{shared}");

        Assert.Contains($"note: {Home}/{shared}: had the link {link["id"]}", output);
        Assert.DoesNotContain(ended!, output);
        Assert.False(_lab.Reads(_lab.TokenOfLink(link["url"]!), $"{Home}/{file}"));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Ann, $"share resume {Home}/{shared} {ended}"));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Bob, $"share resume {Lab} {link["id"]}"));

        _lab.Run(Ann, $"share resume {Home}/{shared} {link["id"]}");
        Eos.Now += TimeSpan.FromSeconds(2);
        Assert.True(_lab.Reads(_lab.TokenOfLink(link["url"]!), $"{Home}/{file}"));
        Assert.Equal("active", Assert.Single(_lab.Run(Ann, "share ls").Records)["state"]);
    }

    private Task<string> RestoreAsync(uint uid, string path, bool isExact, RestoreOptions? options = null)
    {
        options ??= new() { Replaces = !isExact, IsConfirmed = true };
        return isExact ? _restore.ExactAsync(uid, path, options) : _restore.DefaultAsync(uid, path, options);
    }

    private string KeyOf(uint uid, string path) =>
        _lab.Run(uid, "recycle ls").Records.Single(item => item["restore-path"] == path)["restore-key"]!;

    private void Snapshot()
    {
        Eos.Now += TimeSpan.FromSeconds(2);
        _tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(2);
    }

    /// <summary>Stores a file, takes the snapshot, and overwrites the file.</summary>
    private void Change(uint uid, string path, Action? afterward = null)
    {
        Eos.Put(path, uid, size: Old);
        Snapshot();
        Eos.Put(path, uid, size: Newer);
        afterward?.Invoke();
    }
}
