using Eos.Admin;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests the snapshots of an instance that was created with no option.</summary>
public class DefaultSnapshotsTests
{
    private const string Top = "/eos/dev",
        Home = $"{Homes}/ann",
        Archive = $"{Top}/archive",
        TapeKey = "sys.workflow.closew.default";

    private readonly NamespaceInMemory _eos = NewInstance();
    private readonly SnapshotsInMemory _tree;
    private readonly LabInMemory _lab;

    public DefaultSnapshotsTests()
    {
        Start(_eos);
        _tree = new(_eos, Top);
        _lab = new(_eos);
    }

    [Fact]
    public void An_overwritten_file_is_in_the_snapshot_of_the_next_hour()
    {
        _eos.Put($"{Home}/f", Ann, size: 10);
        Assert.False(_tree.Settings.IsDue(_eos.Now.Seconds));
        var name = PassHour();
        _eos.Put($"{Home}/f", Ann, size: 20);

        Assert.Equal("hourly=24 daily=30", _tree.Must("ls").Records[0]["schedule"]);
        Assert.Equal(10ul, _tree.Read($"{Home}/.snap/{name}/f", Ann));
        Assert.Empty(Problems(_eos));
    }

    [Fact]
    public void The_first_snapshot_is_due_an_hour_after_the_creation_at_any_time_of_day()
    {
        var eos = NewInstance();
        eos.Now += TimeSpan.FromSeconds(3599 - (eos.Now.Seconds % 3600));
        Start(eos);
        var tree = Assert.Single(eos.Facts.Snapshots.Trees.Values);

        Assert.False(tree.IsDue(eos.Now.Seconds + 3599));
        Assert.True(tree.IsDue(eos.Now.Seconds + 3600));
    }

    [Fact]
    public void The_feed_keeps_changes_from_its_first_reader_or_tree_add_on()
    {
        _lab.Run(Root, $"tree add {Top} --snapshots");
        Assert.True(IsUnread(_eos));
        _lab.Run(Root, $"tree add {Top}");
        Assert.False(IsUnread(_eos));

        var other = NewInstance();
        Start(other);
        Assert.IsType<FeedProtocol.Changes>(other.Do(head => new FeedProtocol.ReadChanges(head, Top, "")));
        Assert.False(IsUnread(other));

        static bool IsUnread(NamespaceInMemory eos) => Assert.Single(eos.View.Configuration.Trees.Values).IsUnread;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Snapshots_of_an_existing_instance_leave_out_its_tape_directories(bool isLinked)
    {
        var eos = new NamespaceInMemory { HasRoster = true };
        var lab = new LabInMemory(eos);
        const string template = $"{Top}/template",
            path = $"{Archive}/below/f";
        lab.Mkdir(Root, template);
        lab.Mkdir(Root, Archive);
        eos.Must(head => new ChangeAttributes(head, template, NoOptions.Add(TapeKey, "proto"), "", false));
        var tape = isLinked ? NoOptions.Add("sys.attr.link", template) : NoOptions.Add(TapeKey, "proto");
        eos.Must(head => new ChangeAttributes(head, Archive, tape, "", false));
        lab.Mkdir(Root, $"{Archive}/below");
        eos.Put(path);
        Evict(eos, path);

        var tree = new SnapshotsInMemory(eos, Top).Enable();
        tree.Create("s");

        var excluded = tree.Must("ls").Records.SelectMany(row => row.Pairs).Where(pair => pair.Key == "excluded");
        Assert.Equal([Archive, template], excluded.Select(pair => pair.Value));
        eos.Put($"{Archive}/below/g");
        Evict(eos, $"{Archive}/below/g");
    }

    [Fact]
    public void A_start_completes_a_creation_that_was_interrupted_at_any_step()
    {
        for (var steps = 0; ; steps++)
        {
            var eos = NewInstance();
            var left = steps;
            eos.BeforeMessage = _ =>
            {
                if (left-- == 0)
                    throw new OperationCanceledException();
            };
            if (Record.Exception(() => Start(eos)) is null)
                return;

            eos.ClearPathCache();
            Start(eos);
            var tree = new SnapshotsInMemory(eos, Top);
            eos.Put($"{Top}/f", size: 10);
            tree.Create("s");
            eos.Must(head => new RemoveFile(head, $"{Top}/f"));
            Assert.Equal(10ul, tree.Read($"{Top}/.snap/s/f"));
            Assert.Single(eos.Ls($"{Top}/proc/snapshots"));
        }
    }

    [Fact]
    public void An_existing_instance_gets_no_schedule_but_a_notice_whose_command_ends_it()
    {
        var eos = new NamespaceInMemory { HasRoster = true };
        Start(eos);

        Assert.Empty(eos.Facts.Snapshots.Trees);
        var notice = Assert.Single(Problems(eos));
        Assert.Equal(HealthLevel.Ok, notice.Level);
        Assert.Equal("Run 'eos snapshot schedule /eos/dev hourly=24 daily=30'.", notice.Advice);

        new SnapshotsInMemory(eos, Top).Enable().Must($"schedule {Top} hourly=24 daily=30");
        Assert.Empty(Problems(eos));
    }

    [Fact]
    public void A_reset_of_the_configuration_leaves_the_schedule()
    {
        var before = _tree.Settings.Serialize();
        _tree.Change(now => SavedConfiguration.Replace(now, NoOptions));
        Start(_eos);

        Assert.Equal(before, _tree.Settings.Serialize());
    }

    [Theory]
    [InlineData($"snapshot schedule {Top} off")]
    [InlineData($"tree rm {Top} --snapshots")]
    public void A_removed_schedule_does_not_return(string command)
    {
        PassHour();
        _lab.Run(Root, command);
        _tree.Change(now => DefaultSnapshots.Request(Revision.None, now, _eos.Facts));
        Start(_eos);

        Assert.DoesNotContain(_eos.Facts.Snapshots.Trees.Values, tree => tree.HasSchedule);
        Assert.StartsWith("no snapshots are scheduled", Assert.Single(Problems(_eos)).Text);
    }

    [Fact]
    public void No_snapshot_is_made_or_removed_while_the_copies_of_preserved_files_fill_a_quarter_of_the_disks()
    {
        _eos.AddFilesystem(2);
        _eos.Put($"{Home}/large", Ann, size: 249);
        _eos.Put($"{Home}/small", Ann, size: 1);
        PassHour();
        _eos.Put($"{Home}/large", Ann);
        PassHour();
        Assert.Equal(2, _tree.Settings.Snapshots.Length);

        _eos.Put($"{Home}/small", Ann);
        PassHour();
        Assert.Equal(2, _tree.Settings.Snapshots.Length);
        Assert.Equal(Errno.NoSpace, _lab.Fails(Root, $"snapshot create {Top} manual"));
        Assert.Contains(Problems(_eos), problem => problem.Text.Contains("at least 25% of the disks"));

        _eos.AddFilesystem(3);
        PassHour();
        Assert.Equal(3, _tree.Settings.Snapshots.Length);
    }

    [Fact]
    public void On_a_single_disk_a_preserved_file_counts_once()
    {
        _eos.Put($"{Home}/f", Ann, size: 249);
        PassHour();
        _eos.Put($"{Home}/f", Ann);
        PassHour();

        Assert.Equal(2, _tree.Settings.Snapshots.Length);
    }

    [Fact]
    public void Preserved_files_count_against_a_quota_only_beyond_an_allowance_that_was_set()
    {
        _lab.Run(Root, "user set ann --quota=100");
        for (var hour = 0; hour < 4; hour++)
        {
            _eos.Put($"{Home}/f", Ann, size: 20);
            PassHour();
            _tree.Measure();
        }
        Assert.Equal(60ul, _tree.CleanAndCount());

        _tree.Must($"allowance {Top} 10%");
        _tree.Measure();
        Assert.Equal(Errno.QuotaExceeded, _eos.Refusal(head => new OpenWrite(head, $"{Home}/g", 9, true, null), Ann));
    }

    [Fact]
    public void A_tree_inside_the_default_tree_is_rejected_with_the_command_that_removes_that()
    {
        var refused = Assert.IsType<Refused>(_lab.Try(Root, $"tree add {Home}"));
        Assert.Contains($"'eos tree rm --snapshots {Top}'", refused.Text);
        Assert.Equal(Errno.Busy, _lab.Fails(Root, $"tree rm {Top}"));

        _tree.Must($"create {Top} locked --lock=1h");
        var before = _eos.Instance.State;
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Root, $"tree rm {Top} --snapshots"));
        Assert.Same(before, _eos.Instance.State);

        _eos.Now += TimeSpan.FromHours(2);
        _lab.Run(Root, $"tree rm {Top} --snapshots");
        Assert.Equal("ending", _lab.Run(Root, "tree ls").Records[0]["state"]);
        Assert.Empty(_tree.Settings.Snapshots);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_tape_workflow_excludes_its_directory_and_says_so(bool isLinked)
    {
        _lab.Mkdir(Root, Archive);
        _lab.Mkdir(Root, $"{Top}/template");
        Set($"{Top}/template", TapeKey, "proto");
        var warning = isLinked ? Set(Archive, "sys.attr.link", $"{Top}/template") : Set(Archive, TapeKey, "proto");
        Assert.StartsWith($"new snapshots leave out the contents of {Archive}", warning);

        const string path = $"{Archive}/f";
        _eos.Put(path);
        PassHour();
        Evict(_eos, path);
    }

    [Fact]
    public void Other_workflows_and_rejected_changes_exclude_nothing()
    {
        Assert.Equal("", Set(Home, TapeKey, "mail:ann@example.org"));
        Assert.Contains("is the top of a tree", Set(Top, TapeKey, "proto"));

        Set(Lab, TapeKey, "proto");
        _tree.Must($"include {Lab}");
        var tape = NoOptions.Add(TapeKey, "proto");
        _eos.Do(head => new ChangeAttributes(head, Lab, tape, "", false) { Recursive = true }, Ann);

        Assert.Equal(0, ExcludedDirectories.Of(_eos.Instance.State).Count);
    }

    private static void Evict(NamespaceInMemory eos, string path)
    {
        var file = Assert.IsType<FileInformation>(eos.Do(head => new Inform(head, path))).File;
        eos.Must(head => new WorkflowProtocol.CauseEvent(head, path, "default", "archived", TapeCopy.VersionOf(file)));
        Assert.IsType<Status>(eos.Do(head => new WorkflowProtocol.Prepare(head, path, TapeStep.EvictNow, "")));
    }

    private static NamespaceInMemory NewInstance()
    {
        var eos = new NamespaceInMemory { HasRoster = true };
        eos.Must(head => new RemoveDirectory(head, Top));
        return eos;
    }

    private static void Start(NamespaceInMemory eos) =>
        Assert.IsType<Done>(
            eos.Do(new TopDirectoryOperation(eos.HeadOfAnother(), RecycleBin.Keeper, eos.Facts).RunAsync)
        );

    private static List<HealthProblem> Problems(NamespaceInMemory eos) =>
        eos.Do(context => TreeSnapshotHealth.CheckAsync(context, eos.Facts));

    /// <summary>Sets an attribute as root, and returns the warning.</summary>
    private string Set(string path, string key, string value) =>
        _eos.Must(head => new ChangeAttributes(head, path, NoOptions.Add(key, value), "", false)).Warning;

    /// <summary>Runs the schedule an hour later, and returns the name of the snapshot that is due.</summary>
    private string PassHour()
    {
        _eos.Now += TimeSpan.FromHours(1);
        _eos.Settle();
        for (var number = 1u; number <= _eos.View.Filesystems.Count; number++)
            _eos.AddFilesystem(number);

        var held = _tree.InStore(store => store.MeasureSpaceAsync());
        _tree.Change(now => TreeSnapshotChanges.CreateIfDue(now, _tree.Mark, _eos.Now, 0, held));
        _tree.Change(now => TreeSnapshotChanges.SkipIfFull(now, _tree.Mark, _eos.Now, held));
        _tree.Change(now => TreeSnapshotChanges.RemoveExpired(now, _tree.Mark, _eos.Now));
        return TreeSnapshot.NameAt(_eos.Now);
    }
}
