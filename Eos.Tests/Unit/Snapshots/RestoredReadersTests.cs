using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>
/// Tests who reads earlier contents that return to a name in use. The owner has replaced a draft by a clean text, and
/// has then let others in. A file's size stands for its contents.
/// </summary>
public sealed class RestoredReadersTests
{
    private const string Top = $"{Homes}/ann/top",
        Doc = $"{Top}/f";

    private const ulong Draft = 1,
        Clean = 2;

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;
    private readonly RestoreInMemory _restore;

    public RestoredReadersTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        _restore = new(_tree);
        Eos.HasRoster = false;
        _lab.Run(Root, "space config default space.token.generation=1");
        _lab.Mkdir(Ann, Top);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("snapshot", "--with=cem")]
    [InlineData("snapshot", "--link")]
    [InlineData("bin", "--with=cem")]
    [InlineData("bin", "--link")]
    [InlineData("version", "--with=cem")]
    [InlineData("version", "--link")]
    public async Task Private_contents_do_not_replace_a_file_that_was_shared_later(string source, string share)
    {
        ReplaceDraft(Doc, source, () => Run(Ann, $"share close {Doc}"));
        Run(Ann, $"share open {Doc}");
        Run(Ann, $"share add {Doc} {share}");

        Assert.Contains(" instead", await RestoreAsync(Ann, Doc, source));

        Assert.Equal(Clean, _tree.Read(Doc));
    }

    [Theory]
    [InlineData("snapshot")]
    [InlineData("bin")]
    public async Task Private_contents_return_to_those_with_whom_they_were_shared(string source)
    {
        ReplaceDraft(Doc, source, () =>
        {
            Run(Ann, $"share close {Doc}");
            Run(Ann, $"share add {Doc} --with=cem");
        });

        Assert.DoesNotContain("cem", await RestoreAsync(Ann, Doc, source));

        Assert.Equal((Draft, true), (_tree.Read(Doc), _lab.Reads(Cem, Doc)));
    }

    [Theory]
    [InlineData("snapshot")]
    [InlineData("bin")]
    [InlineData("version")]
    public async Task Private_contents_stay_private_in_a_team_and_only_their_owner_restores_them(string source)
    {
        const string path = $"{Lab}/f";
        ReplaceDraft(path, source, () => Run(Ann, $"share close {path}"));
        Run(Ann, $"share open {path}");

        await RestoreAsync(Bob, path, source);
        Assert.Equal(Clean, _tree.Read(path));

        await RestoreAsync(Ann, path, source);
        Assert.Equal((Draft, false), (_tree.Read(path), _lab.Reads(Bob, path)));
    }

    [Theory]
    [InlineData(false, "f")]
    [InlineData(true, "f (restored)")]
    public async Task Contents_from_a_private_folder_that_has_been_opened_return_private(bool keepsBoth, string name)
    {
        const string folder = $"{Lab}/d";
        _lab.Mkdir(Ann, folder);
        ReplaceDraft($"{folder}/f", "snapshot", () => Run(Ann, $"share close {folder}"));
        Run(Ann, $"share open {folder}");

        var output = await _restore.DefaultAsync(Ann, folder, new() { Replaces = !keepsBoth, KeepsBoth = keepsBoth });

        Assert.Contains($"warning: {folder}/{name}: came back private", output);
        Assert.Equal((Draft, false), (_tree.Read($"{folder}/{name}"), _lab.Reads(Bob, $"{folder}/{name}")));
    }

    [Fact]
    public async Task A_copy_beside_the_file_is_closed_to_a_newer_share_of_its_folder()
    {
        ReplaceDraft(Doc, "snapshot");
        Run(Ann, $"share add {Top} --with=cem");

        await _restore.DefaultAsync(Ann, Top, new() { KeepsBoth = true });

        Assert.Equal((Draft, false), (_tree.Read($"{Doc} (restored)"), _lab.Reads(Cem, $"{Doc} (restored)")));
    }

    [Theory]
    [InlineData(Doc)]
    [InlineData(Top)]
    public async Task Previews_name_those_who_could_not_read_the_earlier_contents(string shared)
    {
        ReplaceDraft(Doc, "bin");
        Run(Ann, $"share add {shared} --with=cem");
        var key = KeyOf(Doc);

        var plan = await _restore.DefaultAsync(Ann, Doc, new RestoreOptions { Replaces = true, IsDryRun = true });

        Assert.Contains("new readers of the earlier contents: cem)", plan);
        Assert.Contains("it can then also be read by cem", _lab.Run(Ann, $"preview restore {key} --replace").Lines);
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"recycle restore {key} --replace --new-readers=refuse"));
        Assert.Equal(Clean, _tree.Read(Doc));
    }

    [Fact]
    public async Task Previews_name_those_whose_shares_go_to_the_bin()
    {
        const string folder = $"{Top}/d";
        _tree.Create("s");
        _lab.Mkdir(Ann, folder);
        var key = _lab.Remove(Ann, folder);
        _lab.Mkdir(Ann, folder);
        _lab.Put(Ann, $"{folder}/f");
        Run(Ann, $"share add {folder}/f --with=cem");

        Assert.Contains(
            "the shares of the replaced entry stop working for cem",
            _lab.Run(Ann, $"preview restore {key} --replace").Lines
        );
        Assert.Contains(
            $"narrow  {folder}/ (no longer readable by cem)",
            await _restore.ExactAsync(Ann, Top, isDryRun: true)
        );
    }

    [Fact]
    public void The_preview_fails_like_the_restore_if_the_folder_has_a_colleague_s_private_one()
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        var key = _lab.Remove(Ann, $"{Lab}/d");
        _lab.Mkdir(Bob, $"{Lab}/d");
        _lab.Mkdir(Bob, $"{Lab}/d/private", "700");

        Assert.All(["preview", "recycle"], noun =>
            Assert.EndsWith(
                "keep both instead",
                Assert.IsType<Refused>(_lab.Try(Ann, $"{noun} restore {key} --replace")).Text
            )
        );
    }

    private void Run(uint uid, string command)
    {
        _lab.Run(uid, command);
        Wait();
    }

    private void Wait()
    {
        Eos.Now += TimeSpan.FromSeconds(2);
        Eos.ClearPathCache();
    }

    /// <summary>Stores the draft and then the clean text. The draft stays in a snapshot, and in the source.</summary>
    private void ReplaceDraft(string path, string source, Action? withDraft = null)
    {
        var folder = path[..path.LastIndexOf('/')];
        if (source == "version")
            Eos.Must(head => new ChangeAttributes(head, folder, NoOptions.Add("sys.versioning", "5"), "", false));
        Wait();
        Eos.Put(path, Ann, size: Draft);
        withDraft?.Invoke();
        _tree.Create("s");
        Wait();
        if (source == "bin")
            _lab.Run(Ann, $"recycle keep {path}");
        Eos.Put(path, Ann, size: Clean);
        Wait();
    }

    private async Task<string> RestoreAsync(uint uid, string path, string source)
    {
        if (source == "snapshot")
            return await _restore.ForceAsync(uid, path);

        var versions = $"{path[..^2]}/{HiddenNames.VersionsOf("f")}";
        var answer = _lab.Try(
            uid,
            source == "bin" ? $"recycle restore {KeyOf(path)} --replace" : $"file grab {path} {Eos.Ls(versions)[0]}"
        );
        Wait();
        return (answer as Refused)?.Text ?? Assert.IsType<Report>(answer).Warning;
    }

    private string KeyOf(string path) =>
        _lab.Run(Ann, "recycle ls").Records.Single(item => item["restore-path"] == path)["restore-key"]!;
}
