using Eos.Admin;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit;

/// <summary>Tests the stored number of replicas: of a new and an upgraded instance, and after the command.</summary>
public sealed class DefaultReplicasTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();

    private NamespaceInMemory Site => _lab.Eos;

    [Theory]
    [InlineData("auto", 2)]
    [InlineData("1", 1)]
    public void A_new_instance_stores_its_number_which_neither_a_reset_nor_a_setting_changes(string setting, int count)
    {
        var eos = new NamespaceInMemory { HasRoster = true };
        eos.Configure($"replicas = {setting}");
        eos.Must(head => new RemoveDirectory(head, "/eos/dev"));
        Assert.IsType<Done>(eos.Do(new TopDirectoryOperation(eos.Head(), RecycleBin.Keeper, eos.Facts).RunAsync));

        Assert.IsType<Report>(eos.Do(head => Request(head, "config reset")));
        eos.Configure("replicas = 3");

        Assert.Equal(count, eos.Settings.UsualIn(eos.View).Stripes);
    }

    [Theory]
    [InlineData("auto", false, 1)]
    [InlineData("auto", true, 2)]
    [InlineData("2", false, 2)]
    public void An_older_instance_keeps_one_replica_on_one_node_and_its_number_on_two(
        string setting,
        bool isRedundant,
        int count
    )
    {
        Site.Configure($"replicas = {setting}");
        if (isRedundant)
            Site.Instance.Set(ViewConfiguration.Section, "/config/eosdev/space/default#redundant", "on");
        Run("config reset");
        Assert.Equal(1, Put("/eos/dev/alone").Layout.Stripes);
        Site.AddFilesystem(2);
        Assert.Equal(count, Put("/eos/dev/before").Layout.Stripes);

        var stored = Site.Settings.ReplicasIn(Site.View.Configuration).AddTo(Revision.None);
        Site.Instance.Answer(new InstanceProtocol.Change(Site.Head().Op, _ => stored), Site.Now);
        Site.Configure("replicas = 3");
        Run("config reset");

        Assert.Equal(count, Put("/eos/dev/after").Layout.Stripes);
    }

    [Fact]
    public void Health_names_one_copy_until_the_command_has_run()
    {
        var notice = Assert.Single(Notices());
        Assert.Equal((HealthLevel.Ok, "Run 'eos config replicas 2'."), (notice.Level, notice.Advice));

        Run("config replicas 2");

        Assert.Empty(Notices());
        Assert.StartsWith("new files get 2 replicas", Assert.Single(Run("config replicas").Lines));
    }

    [Theory]
    [InlineData("0")]
    [InlineData("17")]
    [InlineData("two")]
    public void An_invalid_number_is_rejected(string count) =>
        Assert.Equal(Errno.Invalid, _lab.Fails(Root, $"config replicas {count}"));

    [Fact]
    public void The_command_raises_existing_files_unless_their_directory_asks_for_one_copy()
    {
        _lab.Mkdir(Root, "/eos/dev/scratch");
        Site.Must(head => new ChangeAttributes(
            head,
            "/eos/dev/scratch",
            NoOptions.Add("sys.forced.layout", "plain"),
            "",
            false
        ));
        Put("/eos/dev/scratch/f");
        var before = Put($"{Home}/f");

        Run("config replicas 2");
        new ServicesInMemory(Site).Start(new RepairService(TimeSpan.FromMinutes(1))).RunSteps();

        var raised = ContentOf($"{Home}/f");
        Assert.Equal((LayoutType.Replica, 2), (raised.Layout.Type, raised.Layout.Stripes));
        Assert.Equal((before.Checksum, before.Layout.Checksum), (raised.Checksum, raised.Layout.Checksum));
        Assert.Equal(1, ContentOf("/eos/dev/scratch/f").Layout.Stripes);
    }

    [Fact]
    public void The_preview_names_the_homes_that_a_second_replica_would_fill()
    {
        Run("user set ann --quota=100");
        Run("user set bob --quota=200");
        Site.Put($"{Home}/f", Ann, size: 60);
        Site.Put($"{Homes}/bob/f", Bob, size: 60);

        var line = Assert.Single(Run("preview replicas 2").Lines);

        Assert.Matches("ann.* would be full.* 120 B of 100 B used", line);
    }

    [Theory]
    [InlineData(50, null)]
    [InlineData(200, "filesystem 2 is too small")]
    [InlineData(900, "filesystems 1, 2 are too small")]
    public void The_preview_names_the_disks_that_the_replicas_would_fill(ulong added, string? expected)
    {
        Site.AddFilesystem(2);
        SetUsage(1, capacity: 1000, free: 500);
        SetUsage(2, capacity: 100, free: 100);

        var lines = ReplicaForecast.FullDisks(Site.View, Site.Facts.Candidates, added);

        Assert.Equal(expected, lines.SingleOrDefault()?.Split(':')[0]);
    }

    [Fact]
    public void With_one_disk_files_want_two_replicas_and_no_service_reads_them()
    {
        Run("config replicas 2");
        var content = Put("/eos/dev/f");
        Assert.Equal((2, 1), (content.Layout.Stripes, content.Locations.Length));
        Assert.Empty(ServicesInMemory.ReadAll(Site, FileSource.Degraded));

        Site.AddFilesystem(2, node: 1);

        Assert.Single(ServicesInMemory.ReadAll(Site, FileSource.Degraded));
        Assert.Equal(2, Put("/eos/dev/g").Locations.Length);
    }

    [Fact]
    public void The_repair_starts_no_job_until_a_single_server_has_another_working_disk()
    {
        Run("config replicas 2");
        Site.AddFilesystem(2, node: 1);
        Put("/eos/dev/f");
        var dead = new FsId(2);
        var item = Assert.Single(ServicesInMemory.ReadAll(Site, FileSource.OnFilesystem(dead)));
        Site.View = Site.View.WithLost([dead], Site.Now);
        Assert.Null(Plan());

        Site.AddFilesystem(3, node: 1);

        Assert.NotNull(Plan());

        Job? Plan()
        {
            var context = new ServicesInMemory(Site).CurrentContext;
            var places = context.Places with { Overdue = new HashSet<FsId> { dead } };
            return RepairService.Plan(item, context with { Places = places });
        }
    }

    [Theory]
    [InlineData("drain")]
    [InlineData("draindead")]
    public void A_drain_gives_up_the_second_replica_only_if_the_instance_asks_for_one(string status)
    {
        Run("config replicas 2");
        Site.AddFilesystem(2, node: 1);
        var content = Put("/eos/dev/f");

        Run($"fs config 2 configstatus={status}");
        Assert.Equal(2, Site.Facts.Places.Evaluate(content).Wanted);

        Run("config replicas 1");
        Assert.Equal(1, Site.Facts.Places.Evaluate(content).Wanted);
    }

    private Report Run(string command) => _lab.Run(Root, command);

    private Content Put(string path)
    {
        Site.Put(path);
        return ContentOf(path);
    }

    private Content ContentOf(string path) =>
        Assert.IsType<FileInformation>(Site.Do(head => new Inform(head, path))).File.Content;

    private IEnumerable<HealthProblem> Notices() =>
        Assert
            .IsType<HealthReport>(Site.Do(new HealthOperation(Site.Head(), Site.Facts).RunAsync))
            .Problems.Where(problem => problem.Text.Contains("one copy", StringComparison.Ordinal));

    private void SetUsage(uint fs, ulong capacity, ulong free)
    {
        var report = Site.View.Filesystems[new FsId(fs)].Report;
        Site.View = Site.View.Apply(
            report with
            {
                Usage = report.Usage with { Capacity = capacity, Free = free },
                Sequence = report.Sequence + 1,
            },
            Site.Now
        );
    }
}
