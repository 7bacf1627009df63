using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncClientTests
{
    private const string Home = $"{Homes}/ann",
        Deep = $"{Home}/a/b";

    private readonly LabInMemory _lab = new();

    /// <summary>The home is older than the format with counts, and the directories in it are newer.</summary>
    public SyncClientTests()
    {
        Eos.HasRoster = true;
        _lab.Mkdir(Ann, $"{Home}/a");
        _lab.Mkdir(Ann, Deep);
        _lab.Mkdir(Ann, $"{Home}/other");
        _lab.Put(Ann, $"{Deep}/f");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void Each_change_gives_all_directories_above_it_a_tag_that_they_never_had() => Seeds.ForAll(1, random =>
        {
            var (name, mode, folderMode) = ("f", "644", "755");
            Action[] changes =
            [
                () => _lab.Put(Ann, $"{Deep}/{name}"),
                () =>
                    Eos.Must(
                        head => new Rename(head, $"{Deep}/{name}", $"{Deep}/{(name = name == "f" ? "g" : "f")}", false),
                        Ann
                    ),
                () => _lab.Chmod($"{Deep}/{name}", mode = mode == "644" ? "600" : "644"),
                () => _lab.Chmod(Deep, folderMode = folderMode == "750" ? "755" : "750"),
                () => _lab.Mkdir(Ann, $"{Deep}/d{random.Next()}"),
            ];
            string[] above = [Deep, $"{Home}/a", Home];
            HashSet<string> seen = [.. above.Select(path => TagOf(path)), Top(Ann).TagOf("")];
            var beside = TagOf($"{Home}/other");

            for (var step = 0; step < 20; step++)
            {
                changes[random.Next(changes.Length)]();
                if (random.Next(3) == 0)
                    Eos.CrashDirectories();

                Assert.All(above, path => Assert.True(seen.Add(TagOf(path)), $"step {step}: {path}"));
                Assert.True(seen.Add(Top(Ann).TagOf("")));
            }

            Assert.Equal(beside, TagOf($"{Home}/other"));
        });

    [Fact]
    public void Reads_restarts_and_unfinished_uploads_change_no_tag()
    {
        var before = Top(Ann).TagOf("");

        Assert.True(_lab.Reads(Ann, $"{Deep}/f"));
        Assert.IsType<Redirect>(Eos.Do(head => new OpenWrite(head, $"{Deep}/new", 3, true, null), Ann));
        Eos.Settle();
        Eos.CrashDirectories();

        Assert.Equal(before, Top(Ann).TagOf(""));
    }

    [Fact]
    public void A_directory_of_the_earlier_format_starts_counting_in_the_commit_of_its_change()
    {
        Eos.HasRoster = false;
        _lab.Put(Ann, $"{Lab}/f");
        Eos.Settle();
        var id = IdOf(Lab);
        Assert.Equal(0ul, Eos.State(id).Totals.Changes);
        Assert.Equal(Errno.NotSupported, Assert.IsType<Refused>(TryTop(Ann)).Why);

        Eos.HasRoster = true;
        var (tag, commits) = (TagOf(Lab), Eos.CommitsOf(id));
        Eos.Must(head => new Rename(head, $"{Lab}/f", $"{Lab}/g", false), Ann);

        Assert.Equal(commits + 1, Eos.CommitsOf(id));
        Assert.NotEqual(tag, TagOf(Lab));
    }

    [Fact]
    public void A_share_changes_the_tags_and_rights_of_its_recipient_at_any_depth()
    {
        var before = Top(Cem).TagOf("");
        _lab.Put(Ann, $"{Deep}/private", "600");
        _lab.Run(Ann, $"share add {Home}/a --with=cem");
        var readOnly = RowsOf($"{Home}/a", Cem)["b"];

        Assert.NotEqual(before, Top(Cem).TagOf(""));
        Assert.Equal(SyncRights.Read, readOnly.Rights);
        Assert.Equal(SyncRights.Read, RowsOf(Deep, Cem)["f"].Rights);
        Assert.Equal(SyncRights.None, RowsOf(Deep, Cem)["private"].Rights);

        _lab.Run(Ann, $"share add {Home}/a --with=cem --write");
        var writable = RowsOf($"{Home}/a", Cem)["b"];

        Assert.NotEqual(readOnly.Tag, writable.Tag);
        Assert.Equal(SyncRights.Read | SyncRights.Write | SyncRights.Delete | SyncRights.Move, writable.Rights);
        Assert.Equal(writable, StateOf(Deep, Cem));
    }

    [Fact]
    public void Each_restore_of_a_backup_and_each_promotion_starts_a_new_epoch()
    {
        List<string?> epochs = [Top(Ann).Epoch];
        Assert.Equal(epochs[0], Top(Bob).Epoch);
        var (backup, tag) = (Eos.Instance.State[SyncEpoch.Section, "id"]!, TagOf(Deep));

        Eos.DeletionGate.Set(new DeletionPause { Restores = 1 }, null, TimeSpan.Zero);
        epochs.Add(Top(Ann).Epoch);
        Assert.NotEqual(tag, TagOf(Deep));

        Eos.Instance.Set(SyncEpoch.Section, "id", backup);
        epochs.Add(Top(Ann).Epoch);

        Eos.Instance.Set(TreeSettings.Section, "99", $"{new TreeSettings(TreeState.Writable)}");
        Assert.Equal(epochs[^1], Top(Ann).Epoch);
        Eos.Instance.Set(TreeSettings.Section, "99", $"{new TreeSettings(TreeState.Writable) { Term = 1 }}");
        epochs.Add(Top(Ann).Epoch);

        Assert.Distinct(epochs);
    }

    [Fact]
    public void A_home_that_cannot_be_read_fails_the_top_folder_instead_of_vanishing_from_it()
    {
        _lab.Chmod(Home, "000");

        Assert.IsType<Refused>(TryTop(Ann));
    }

    [Fact]
    public void The_shares_of_a_disabled_user_fail_instead_of_vanishing_until_the_user_is_removed()
    {
        _lab.Run(Ann, $"share add {Deep} --with=cem");
        var active = Top(Cem).TagOf("");

        _lab.Run(Root, "user disable ann");
        Assert.Equal(["ann"], Top(Cem).ChildrenOf("/shared"));
        Assert.NotEqual(active, Top(Cem).TagOf(""));
        Assert.Equal(Errno.NotPermitted, Assert.IsType<Refused>(TryTop(Cem, "/shared/ann")).Why);

        _lab.Run(Root, "user enable ann");
        Assert.Equal(["b"], Top(Cem).ChildrenOf("/shared/ann"));

        _lab.Run(Root, "user rm ann");
        Assert.Empty(Top(Cem).ChildrenOf("/shared"));
    }

    [Fact]
    public void A_directory_that_fails_is_never_left_out_of_a_listing()
    {
        var (team, child) = (IdOf(Lab), IdOf(Deep));
        Eos.Refuses = message => message.Directory == team || message.Directory == child;

        Assert.Equal(Errno.InputOutput, Assert.IsType<Refused>(TryTop(Ann)).Why);
        foreach (var path in new[] { Deep, $"{Home}/a" })
            Assert.Equal(Errno.InputOutput, Assert.IsType<Refused>(Eos.Do(new List(HeadOf(Ann), path, "", true))).Why);
    }

    [Fact]
    public void An_overwrite_by_a_sync_client_keeps_the_sync_id_and_the_share_and_recycles_the_old_contents()
    {
        const string path = $"{Deep}/f";
        _lab.Run(Ann, $"share add {path} --with=cem");
        _lab.Put(Ann, path);
        Assert.Empty(_lab.Listed(Ann));
        var first = RecordOf(path);

        for (var size = 4ul; size < 6; size++)
        {
            var open = new OpenWrite(HeadOf(Ann), path, size, true, null)
            {
                Replaces = RecordOf(path).Id,
                Metadata = new() { Continues = true },
            };
            Eos.Commit(Assert.IsType<Redirect>(Eos.Do(open)), size);
        }

        Assert.Equal((first.Inode, 5ul), (RecordOf(path).SyncId.Value, RecordOf(path).Content.Size));
        Assert.True(_lab.Reads(Cem, path));
        Assert.Equal([path, path], _lab.Listed(Ann));
        Assert.Equal(["3", "4"], _lab.Run(Ann, "recycle ls").Records.Select(row => row["size"]).Order());
    }

    [Theory]
    [InlineData($"{Deep}/g", false)]
    [InlineData($"{Home}/other/g", false)]
    [InlineData($"{Home}/other/g", true)]
    public void An_overwrite_through_a_hard_link_recycles_the_old_contents_in_the_home_of_the_file(
        string link,
        bool hasVersions
    )
    {
        const string path = $"{Deep}/f";
        Eos.Must(head => new MountProtocol.MakeHardLink(head, path, link), Ann);
        if (hasVersions)
            Eos.Must(head => new ChangeAttributes(head, Deep, NoOptions.Add("sys.versioning", "3"), "", false));
        var first = Assert.IsType<Status>(Eos.Do(head => new Stat(head, link))).Entry;

        var open = new OpenWrite(HeadOf(Ann), link, 5, true, null)
        {
            Replaces = new FileId(first.Id),
            Metadata = new() { Continues = true },
        };
        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(open)), 5);

        Assert.Equal([$"{Deep}/g"], _lab.Listed(Ann));
        Assert.All([path, link], name => Assert.Equal(5ul, SizeOf(name)));

        var key = _lab.Run(Ann, "recycle ls").Records.Single()["restore-key"];
        _lab.Remove(Ann, link);
        _lab.Run(Ann, $"recycle restore {key}");
        Assert.Equal((5ul, 3ul), (SizeOf(path), SizeOf($"{Deep}/g")));
        Assert.False(SharedNames.HasLinks(RecordOf($"{Deep}/g")));
    }

    private ulong SizeOf(string path) => Assert.IsType<Status>(Eos.Do(head => new Stat(head, path))).Entry.Size;

    private Head HeadOf(uint uid)
    {
        var head = Eos.Head(uid);
        return head with { Claim = head.Claim with { IsSyncClient = true } };
    }

    private DirectoryId IdOf(string path) => new(Assert.IsType<Status>(Eos.Do(head => new Stat(head, path))).Entry.Id);

    private FileRecord RecordOf(string path) =>
        Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, path))).File;

    private SyncState StateOf(string path, uint uid)
    {
        Eos.Settle();
        return Assert.IsType<Status>(Eos.Do(new Stat(HeadOf(uid), path))).Entry.Sync!;
    }

    private string TagOf(string path) => StateOf(path, Ann).Tag;

    private Dictionary<string, SyncState> RowsOf(string path, uint uid)
    {
        Eos.Settle();
        var listing = Assert.IsType<Listing>(Eos.Do(new List(HeadOf(uid), path, "", Long: true)));
        return listing.Entries.ToDictionary(entry => entry.Name, entry => entry.Sync!);
    }

    private IFinal TryTop(uint uid, string name = "") =>
        Eos.Do(new Administer(HeadOf(uid), "share", "top", [name], NoOptions));

    private TopFolder Top(uint uid)
    {
        Eos.Settle();
        return TopFolder.Of(Assert.IsType<Report>(TryTop(uid)));
    }
}
