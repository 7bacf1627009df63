using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Counts the queries to directories and the row reads behind the requests of a mount.</summary>
public class TreeSnapshotCostTests
{
    private const string Top = "/eos/dev/t",
        Deep = $"{Top}/1/2/3/4/5/6/7/8";

    private readonly NamespaceInMemory _eos = new();
    private readonly SnapshotsInMemory _tree;

    public TreeSnapshotCostTests()
    {
        _eos.Must(head => new MakeDirectory(head, Deep, true, null));
        _tree = new SnapshotsInMemory(_eos, Top).Enable();
    }

    [Theory]
    [InlineData(20)]
    [InlineData(166)]
    public void A_long_listing_of_snap_reads_the_directories_above_it_once(int snapshots)
    {
        for (var i = 0; i < snapshots; i++)
        {
            _eos.Put($"{Deep}/f");
            _tree.Create($"s{i}");
        }

        var cost = Count(() =>
        {
            var names = _eos.Ls($"{Deep}/.snap");
            Assert.Equal(snapshots, names.Count);
            foreach (var name in names)
                Assert.IsType<Status>(_eos.Do(head => new MountProtocol.Look(head, $"{Deep}/.snap/{name}", default)));
        });
        Assert.InRange(cost, snapshots, (4 * snapshots) + 75);
    }

    [Fact]
    public void Archiving_a_snapshot_takes_at_most_half_as_many_reads_again_as_the_live_files()
    {
        for (var i = 0; i < 400; i++)
        {
            _eos.Must(head => new MakeDirectory(head, $"{Deep}/d{i / 20}", true, null));
            _eos.Put($"{Deep}/d{i / 20}/f{i}");
        }
        _tree.Create("s");

        var live = Count(() => Archive(Deep));
        Assert.InRange(Count(() => Archive($"{Deep}/.snap/s")), live, live * 3 / 2);
    }

    private void Archive(string top)
    {
        foreach (var directory in _eos.Ls(top).Select(name => $"{top}/{name}"))
        {
            var names = _eos.Ls(directory);
            var answer = _eos.Do(head => new PrefetchProtocol.Prefetch(head, directory, [.. names]));
            Assert.Equal(20, Assert.IsType<PrefetchProtocol.Prefetched>(answer).Files.Length);
        }
    }

    private int Count(Action requests)
    {
        _eos.ClearPathCache();
        var before = _eos.SentMessages.Count + _eos.Rows.Scans;
        requests();
        return _eos.SentMessages.Count + _eos.Rows.Scans - before;
    }
}
