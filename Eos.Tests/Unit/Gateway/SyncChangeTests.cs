using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Api.HoldProtocol;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;
using Needs = Eos.Api.MountProtocol.Rights;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests what sync clients see of shares, hard links and sizes, and what mounts see of their saves.</summary>
public sealed class SyncChangeTests
{
    private const string Home = $"{Homes}/ann",
        Paper = $"{Home}/a/paper";

    private const ulong Mount = 0xa;

    private readonly LabInMemory _lab = new();

    public SyncChangeTests()
    {
        Eos.HasRoster = true;
        _lab.Mkdir(Ann, $"{Home}/a");
        _lab.Put(Ann, Paper);
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void Sharing_and_unsharing_a_private_folder_in_a_team_changes_the_tags_above_it()
    {
        const string closed = $"{Lab}/a/closed";
        _lab.Mkdir(Ann, $"{Lab}/a");
        _lab.Mkdir(Ann, closed);
        _lab.Run(Ann, $"share close {closed}");
        _lab.Run(Ann, $"share add {closed} --with=cem"); // Only the first share marks the folder.

        AssertTagsChange(Bob, [Lab, $"{Lab}/a"], () => _lab.Run(Ann, $"share add {closed} --with=bob"));
        Assert.True(StatOf(closed, Bob).Sync!.Rights.HasFlag(SyncRights.Read));
        AssertTagsChange(Bob, [Lab, $"{Lab}/a"], () => _lab.Run(Ann, $"share add {closed} --with=bob --write"));
        AssertTagsChange(Bob, [Lab, $"{Lab}/a"], () => _lab.Run(Ann, $"share rm {closed} --with=bob"));
    }

    [Fact]
    public void A_change_of_a_file_changes_the_tag_of_each_directory_with_a_hard_link_to_it()
    {
        string[] directories = [$"{Home}/a", LinkIn($"{Home}/b"), LinkIn($"{Home}/c")];

        AssertTagsChange(Ann, directories, () => Save(Paper, 5));
        AssertTagsChange(Ann, directories, () => Save($"{Home}/b/link", 6));
        AssertTagsChange(Ann, directories, () => _lab.Chmod(Paper, "600"));
        AssertTagsChange(Ann, directories, () =>
            Eos.Commit(Assert.IsType<Redirect>(Eos.Do(head => new OpenUpdate(head, Paper), Ann)), 7)
        );
    }

    [Fact]
    public void A_lost_notice_for_hard_links_is_sent_again_after_a_crash_and_only_the_last_one_is_kept()
    {
        var (home, other) = (new DirectoryId(StatOf($"{Home}/a", Ann).Id), LinkIn($"{Home}/b"));
        Eos.LosesNotices = true;
        _lab.Chmod(Paper, "640");
        _lab.Chmod(Paper, "600");
        Assert.Single(Eos.State(home).Outbox);

        Eos.CrashDirectories();
        var before = StatOf(other, Ann).Sync!.Tag;
        Eos.LosesNotices = false;
        Eos.Heal();

        Assert.NotEqual(before, StatOf(other, Ann).Sync!.Tag);
        Assert.Empty(Eos.State(home).Outbox);
    }

    [Fact]
    public void A_further_hard_link_changes_no_tag_of_the_other_directories()
    {
        var other = LinkIn($"{Home}/b");
        var before = StatOf(other, Ann).Sync!.Tag;

        LinkIn($"{Home}/c");

        Assert.Equal(before, StatOf(other, Ann).Sync!.Tag);
    }

    [Fact]
    public void The_folders_that_group_teams_and_shares_have_the_size_of_their_contents()
    {
        Save(Paper, 100);
        _lab.Put(Ann, $"{Lab}/f");
        _lab.Put(Bob, $"{Homes}/bob/f");
        _lab.Run(Ann, $"share add {Home}/a --with=bob");
        Eos.Settle();

        ulong SizeOf(string name) =>
            TopFolder
                .Of(Assert.IsType<Report>(Eos.Do(new Administer(HeadOf(Bob), "share", "top", [name], NoOptions))))
                .SizeOf(name);

        Assert.Equal([3ul, 100ul, 100ul, 106ul], new[] { "/teams", "/shared", "/shared/ann", "" }.Select(SizeOf));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_file_that_is_open_on_a_mount_cannot_be_used_to_write_into_a_later_save(bool hasHardLink)
    {
        if (hasHardLink)
            LinkIn($"{Home}/b");
        var open = new HoldFile(HeadOfMount(null), Paper, StatOf(Paper, Ann).Id, HoldKind.Open, Needs.Write, false);
        var held = Assert.IsType<FileHeld>(Eos.Do(open));

        Save(Paper, 5);

        Assert.Equal(Errno.Stale, Assert.IsType<Refused>(Eos.Do(new OpenUpdate(HeadOfMount(held), Paper))).Why);
    }

    [Fact]
    public void A_file_keeps_its_id_through_saves_and_rewrites_and_old_contents_return_with_other_ids()
    {
        var id = SyncIdOf(Paper);
        Save(Paper, 5);
        Overwrite(Eos.Head(Ann), Paper, 6);
        Save(Paper, 7);
        Assert.Equal(id, SyncIdOf(Paper));

        List<FileId> ids = [id];
        foreach (var row in _lab.Run(Ann, "recycle ls").Records)
        {
            Eos.Must(head => new Rename(head, Paper, $"{Paper}{ids.Count}", false), Ann);
            _lab.Run(Ann, $"recycle restore {row["restore-key"]}");
            ids.Add(SyncIdOf(Paper));
        }

        Assert.Equal(3, ids.Distinct().Count());
    }

    private void AssertTagsChange(uint uid, string[] directories, Action change)
    {
        var before = Array.ConvertAll(directories, path => StatOf(path, uid).Sync!.Tag);
        change();
        Assert.All(directories, path => Assert.DoesNotContain(StatOf(path, uid).Sync!.Tag, before));
    }

    private string LinkIn(string directory)
    {
        _lab.Mkdir(Ann, directory);
        Eos.Must(head => new MountProtocol.MakeHardLink(head, Paper, $"{directory}/link"), Ann);
        return directory;
    }

    private void Save(string path, ulong size) => Overwrite(HeadOf(Ann), path, size);

    private void Overwrite(Head head, string path, ulong size)
    {
        var open = new OpenWrite(head, path, size, true, null)
        {
            Replaces = new FileId(StatOf(path, Ann).Id),
            Metadata = new() { Continues = true },
        };
        Eos.Commit(Assert.IsType<Redirect>(Eos.Do(open)), size);
    }

    private FileId SyncIdOf(string path)
    {
        var entry = StatOf(path, Ann);
        return new[] { entry.Sync!.Id, entry.Origin, new(entry.Id) }.First(id => id != default);
    }

    private Entry StatOf(string path, uint uid)
    {
        Eos.Settle();
        return Assert.IsType<Status>(Eos.Do(new Stat(HeadOf(uid), path))).Entry;
    }

    private Head HeadOf(uint uid)
    {
        var head = Eos.Head(uid);
        return head with { Claim = head.Claim with { IsSyncClient = true } };
    }

    private Head HeadOfMount(FileHeld? held)
    {
        var head = Eos.Head(Ann);
        return head with
        {
            Op = head.Op with { Client = MountIds.Mark(head.Op.Client, Mount) },
            Open = held is null ? null : new(held.Ticket, new(held.Entry.Id)),
        };
    }
}
