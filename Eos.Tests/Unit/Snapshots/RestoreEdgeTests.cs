using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests restores that meet other features. A file's size stands for its contents.</summary>
public sealed class RestoreEdgeTests
{
    private const string Doc = $"{Lab}/doc",
        Plain = "/eos/dev/plain";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;
    private readonly RestoreInMemory _restore;

    public RestoreEdgeTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        _restore = new(_tree);
        Eos.HasRoster = false;
        _lab.Mkdir(Ann, Plain);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void An_upload_that_restores_onto_a_file_moves_that_to_the_bin()
    {
        Change(Doc);

        Eos.Commit(Assert.IsType<Redirect>(UploadFromSnapshot(Lab, "doc")), 1);

        Assert.Equal(1ul, _tree.Read(Doc));
        Assert.Equal("2", Assert.Single(_lab.Run(Ann, "recycle ls").Records)["size"]);
    }

    [Fact]
    public void Such_an_upload_is_refused_where_the_file_cannot_be_kept()
    {
        Change($"{Plain}/f");

        Assert.Contains("would be lost", Assert.IsType<Refused>(UploadFromSnapshot(Plain, "f")).Text);
        Assert.Equal(2ul, _tree.Read($"{Plain}/f"));
    }

    [Fact]
    public void Replaced_contents_return_private_after_the_file_was_closed_and_renamed()
    {
        _lab.Put(Ann, Doc);
        _lab.Run(Ann, $"recycle keep {Doc}");
        Eos.Put(Doc, Ann, size: 2);
        _lab.Run(Ann, $"share close {Doc}");
        Eos.Must(head => new Rename(head, Doc, $"{Lab}/secret", false), Ann);

        Assert.Contains("it comes back private", _lab.Run(Ann, $"preview restore {OnlyKey()}").Lines);
        _lab.Run(Ann, $"recycle restore {OnlyKey()}");

        Assert.Equal((true, false), (_lab.Reads(Ann, Doc), _lab.Reads(Bob, Doc)));
    }

    [Fact]
    public void A_preview_names_what_is_added_or_replaced_and_who_loses_access_and_changes_nothing()
    {
        _lab.Put(Ann, Doc, "600");
        var key = _lab.Remove(Ann, Doc);
        Assert.Equal(
            [$"this adds {Doc}", "nobody gains access who did not have it before the deletion"],
            Preview(key, "")
        );
        _lab.Put(Ann, Doc, "660");
        var before = _restore.Describe("/eos/dev");

        Assert.Equal(
            [
                $"this replaces {Doc}, which is kept in the recycle bin",
                "it is then no longer readable by team lab",
                "nobody gains access",
            ],
            Preview(key, " --replace")
        );
        Assert.Equal($"this adds {Doc} (restored)", Preview(key, " --keep-both")[0]);
        Assert.Equal(before, _restore.Describe("/eos/dev"));
    }

    [Fact]
    public void A_preview_names_new_readers()
    {
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Ann, $"{Lab}/d/f");
        var key = _lab.Remove(Ann, $"{Lab}/d/f");
        _lab.Run(Ann, $"share add {Lab}/d --with=cem");

        Assert.Equal("it can then also be read by cem", Preview(key, "")[^1]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_folder_whose_name_a_file_has_taken_replaces_it_or_returns_beside_it(bool replaces)
    {
        _lab.Mkdir(Ann, Doc);
        Eos.Put($"{Doc}/f", Ann, size: 1);
        Snapshot();
        Eos.Do(head => new RemoveTree(head, Doc) { IsForced = true });
        Eos.Put(Doc, Ann, size: 2);

        var output = await _restore.DefaultAsync(Ann, Lab, new() { Replaces = replaces, KeepsBoth = !replaces });

        Assert.Contains("success", output);
        Assert.Equal(1ul, _tree.Read(replaces ? $"{Doc}/f" : $"{Doc} (restored)/f"));
        Assert.Equal(replaces ? [Doc] : [], _lab.Listed(Ann));
    }

    [Fact]
    public async Task A_file_whose_name_a_folder_has_taken_moves_that_to_the_bin()
    {
        Eos.Put(Doc, Ann, size: 1);
        Snapshot();
        Eos.Do(head => new RemoveTree(head, Doc) { IsForced = true });
        _lab.Mkdir(Ann, Doc);
        Eos.Put($"{Doc}/f", Ann, size: 2);

        Assert.Contains($"the newer {Doc} is kept in the recycle bin", await _restore.ForceAsync(Ann, Doc));

        Assert.Equal(1ul, _tree.Read(Doc));
    }

    [Fact]
    public async Task A_bin_that_cannot_take_all_replaced_files_stops_the_restore_before_the_first()
    {
        Eos.Put($"{Lab}/other", Ann, size: 1);
        Change(Doc);
        Eos.Put(Doc, Ann, size: 60);
        Eos.Put($"{Lab}/other", Ann, size: 60);
        _lab.Run(Root, "recycle config --size=100");
        var before = _restore.Describe(Lab);

        Assert.Contains(
            "nothing was changed; the recycle bin must take 2 entries",
            await _restore.ForceAsync(Ann, Lab)
        );

        Assert.Equal(before, _restore.Describe(Lab));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Contents_that_are_kept_as_a_version_outlast_later_saves_for_seven_days(bool isFromSnapshot)
    {
        const string file = $"{Plain}/f";
        var versions = $"{Plain}/{HiddenNames.VersionsOf("f")}";
        Eos.Must(head => new ChangeAttributes(head, Plain, NoOptions.Add("sys.versioning", "1"), "", false));
        Eos.ClearPathCache();
        Change(file);
        if (isFromSnapshot)
            await _restore.ForceAsync(Ann, Plain);
        else
            _lab.Run(Ann, $"file grab {file} {Eos.Ls(versions)[0]}");

        Save();
        Assert.Contains(2ul, Eos.Ls(versions).Select(name => _tree.Read($"{versions}/{name}")));

        Eos.Now += TimeSpan.FromDays(8);
        Assert.False(global::Eos.Namespace.VersionProtection.IsActive(RecordOfSize(2), Eos.Now));

        void Save()
        {
            for (var size = 3ul; size < 7; size++, Eos.Now += TimeSpan.FromSeconds(2))
                Eos.Put(file, Ann, size: size);
        }

        FileRecord RecordOfSize(ulong size) =>
            Eos.Ls(versions)
                .Select(name => Assert.IsType<FileInformation>(Eos.Do(h => new Inform(h, $"{versions}/{name}"))).File)
                .Single(version => version.Content.Size == size);
    }

    private string[] Preview(string key, string option) => [.. _lab.Run(Ann, $"preview restore {key}{option}").Lines];

    private string OnlyKey() => Assert.Single(_lab.Run(Ann, "recycle ls").Records)["restore-key"]!;

    /// <summary>Sends the request by which a client of 0.8.0 replaces a changed file.</summary>
    private IFinal UploadFromSnapshot(string directory, string name)
    {
        var options = NoOptions.Add(CopyOptions.Restores, $"{directory}/.snap/s/{name}");
        return Eos.Do(head => new OpenWrite(head, $"{directory}/{name}", 1, true, null) { Options = options }, Ann);
    }

    private void Snapshot()
    {
        Eos.Now += TimeSpan.FromSeconds(2);
        _tree.Create("s");
        Eos.Now += TimeSpan.FromSeconds(2);
    }

    private void Change(string path)
    {
        Eos.Put(path, Ann, size: 1);
        Snapshot();
        Eos.Put(path, Ann, size: 2);
    }
}
