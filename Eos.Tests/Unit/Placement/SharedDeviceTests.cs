using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests a server whose filesystems 1 and 2 are folders on one device.</summary>
public sealed class SharedDeviceTests
{
    private readonly LabInMemory _lab = new();

    public SharedDeviceTests()
    {
        _lab.Run(LabInMemory.Root, "config replicas 2");
        Site.AddFilesystem(1, node: 1, device: 7);
        Site.AddFilesystem(2, node: 1, device: 7);
    }

    private NamespaceInMemory Site => _lab.Eos;

    [Fact]
    public void Every_new_file_has_a_replica_on_the_other_device()
    {
        Site.AddFilesystem(3, node: 1, device: 8);

        Assert.All(Enumerable.Range(0, 20), n => Assert.Contains(new FsId(3), Put($"f{n}").Locations));
    }

    [Fact]
    public void Two_replicas_on_one_device_tolerate_no_failure_and_are_crowded_once_there_is_another()
    {
        var content = Put("f");
        Site.AddFilesystem(3, node: 1, device: 7);
        var health = Site.Facts.Places.Evaluate(content);
        Assert.Equal(FileState.Healthy, health.State);
        Assert.Equal(default, FaultTolerance.OfCopies(content.Layout, health.Good));

        Site.AddFilesystem(4, node: 1, device: 8);

        health = Site.Facts.Places.Evaluate(content);
        Assert.Equal(FileState.Crowded, health.State);
        var step = RepairPlan.Next(new(health, content.Size, Site.Facts.Candidates, 0));
        Assert.Equal(new FsId(4), Assert.IsType<RepairStep.Copy>(step).Target);
    }

    [Fact]
    public void Neither_the_balancer_nor_a_surplus_brings_two_replicas_together()
    {
        Site.AddFilesystem(3, node: 1, device: 8);
        var content = Put("f") with { Locations = [new(1), new(3)] };
        var places = Site.Facts.Places;
        var (first, third) = (places.Of(new(1)), places.Of(new(3)));

        Assert.False(RepairPlan.KeepsSpread(places.Evaluate(content), third, first.Node, first.Device));
        Assert.True(RepairPlan.KeepsSpread(places.Evaluate(content), first, first.Node, first.Device));
        var surplus = places.Evaluate(content with { Locations = [new(1), new(2), new(3)] }).Surplus;
        Assert.NotEqual(third, Assert.Single(surplus));
    }

    [Fact]
    public void Nodes_that_share_a_device_keep_their_replicas_and_count_its_space_once()
    {
        Site.AddFilesystem(3, node: 2, device: 7);
        Site.AddFilesystem(4, node: 2, device: 8);
        var content = Put("f") with { Locations = [new(1), new(3)] };

        Assert.Equal(FileState.Healthy, Site.Facts.Places.Evaluate(content).State);
        Assert.Equal(2000ul, SumRules.CapacityOf(Site.View.Filesystems.Values));
    }

    [Fact]
    public void Two_folders_of_one_file_system_report_the_same_device()
    {
        using var folder = new TemporaryFolder();
        var (one, two) = (Measure("one"), Measure("two"));

        Assert.Equal((one.Volume, one.Device), (two.Volume, two.Device));
        Assert.Equal(OperatingSystem.IsLinux(), one.Device != 0);

        DiskSpace Measure(string name) =>
            LocalVolume.Instance.Measure(Directory.CreateDirectory(folder.Of(name)).FullName);
    }

    private Content Put(string name)
    {
        var path = $"/eos/dev/{name}";
        Site.Put(path);
        return Assert.IsType<FileInformation>(Site.Do(head => new Inform(head, path))).File.Content;
    }
}
