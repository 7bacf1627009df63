using Eos.Admin;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using IndexChange = Eos.Kv.SystemProtocol.IndexChange;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;

namespace Eos.Tests.Unit.Services;

/// <summary>
/// Tests the redundancy that <c>eos health</c> reports before the health service has counted files, such as right after
/// a failure or a master change. The fixture has four single-disk nodes and one file with two replicas.
/// </summary>
public sealed class WorstCaseToleranceTests
{
    private const string Path = "/eos/dev/f";

    private readonly NamespaceInMemory _eos = new();
    private readonly FileRecord _file;

    public WorstCaseToleranceTests()
    {
        for (uint fs = 2; fs <= 4; fs++)
            _eos.AddFilesystem(fs);
        Administer("space", "config", "default", "space.policy.layout=replica");
        _eos.Put(Path);
        _file = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, Path))).File;
        Assert.Equal(2, _file.Content.Locations.Length);
        Assert.Equal("1", ToleratedDisks());
    }

    private FsId Holder => _file.Content.Locations[0];

    [Theory]
    [InlineData(1, 1, 1, 1, 0, 0)]
    [InlineData(2, 2, 3, 1, 1, 1)]
    [InlineData(1, 2, 1, 1, 0, 1)]
    [InlineData(1, 2, 2, 1, 0, 0)]
    [InlineData(2, 2, 5, 5, 0, 0)]
    public void Failed_disks_and_nodes_are_subtracted_from_the_tolerance(
        int nodes,
        int disks,
        int lostDisks,
        int lostNodes,
        int nodesLeft,
        int disksLeft
    ) =>
        Assert.Equal(
            new FaultTolerance(nodesLeft, disksLeft),
            new FaultTolerance(nodes, disks).After(lostDisks, lostNodes)
        );

    [Theory]
    [InlineData(FstProtocol.ConfigStatus.DrainDead, "0")]
    [InlineData(FstProtocol.ConfigStatus.Off, "0")]
    [InlineData(FstProtocol.ConfigStatus.Drain, "1")]
    public void A_disk_that_stops_serving_reads_lowers_the_tolerance_immediately(
        FstProtocol.ConfigStatus status,
        string tolerated
    )
    {
        ChangeReport(Holder, report => report with { Status = status });

        Assert.Equal(tolerated, ToleratedDisks());
        Assert.Contains($" or {tolerated} more disk", Administer("health", "").Lines[^1]);
    }

    [Fact]
    public void A_broken_disk_lowers_the_tolerance_immediately()
    {
        var broken = new FstProtocol.FsHealth(FstProtocol.BootStatus.OperationError, Errno.InputOutput, "broken");
        ChangeReport(Holder, report => report with { Health = broken });

        Assert.Equal("0", ToleratedDisks());
    }

    [Fact]
    public void A_dead_disk_without_files_does_not_lower_the_tolerance()
    {
        var unused = _eos.View.Filesystems.Keys.Except(_file.Content.Locations).First();
        ChangeReport(unused, report => report with { Status = FstProtocol.ConfigStatus.DrainDead });

        Assert.Equal("1", ToleratedDisks());
    }

    [Fact]
    public void A_replica_reported_as_missing_lowers_the_tolerance_immediately()
    {
        ChangeReport(Holder, report => report with { Missing = [_file.Id] });

        Assert.Equal("0", ToleratedDisks());
    }

    [Fact]
    public void A_recorded_checksum_error_lowers_the_tolerance_immediately()
    {
        var key = ServiceRows.Key(_file.Id, Holder);
        byte[] fault = [(byte)CopyFault.DiskChecksum];
        _eos.DamageRows(DirectoryId.Root, new IndexOp(ServiceRows.Findings, key, IndexChange.Set, fault, 0));

        Assert.Equal("0", ToleratedDisks());
    }

    [Fact]
    public void A_dropped_replica_lowers_the_tolerance_immediately()
    {
        _eos.Must(h => new TagPlace(h, Path, Holder, PlaceTag.Remove));

        Assert.Equal("0", ToleratedDisks());
    }

    [Fact]
    public void An_offline_node_lowers_the_tolerance_before_its_disks_are_marked_offline()
    {
        var node = new NodeInfo(new("h:1", 1), "node", "1", Levels.Current) { DataAddress = $"node{Holder}:8001" };
        var report = new HealthReport(default, [], []) { Places = _eos.Facts.Places, Roster = new(1, [node], []) };

        var tolerance = _eos.Do(context => WorstCaseTolerance.ReadAsync(context, report, new FaultTolerance(2, 2)));

        Assert.Equal(new FaultTolerance(1, 1), tolerance);
    }

    private string ToleratedDisks() =>
        Administer("health", "").Records[0].Pairs.Single(pair => pair.Key == "tolerance.disks").Value;

    private Report Administer(string noun, string verb, params string[] args) =>
        Assert.IsType<Report>(_eos.Do(h => new Administer(h, noun, verb, [.. args], NoOptions)));

    private void ChangeReport(FsId fs, Func<FstProtocol.FsReport, FstProtocol.FsReport> change)
    {
        var last = _eos.View.Reported[fs].Report;
        _eos.View = _eos.View.Apply(change(last) with { Sequence = last.Sequence + 100 }, _eos.Now);
    }
}
