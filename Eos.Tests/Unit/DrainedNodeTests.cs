using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests client redirection while the node of filesystem 1 is drained for a restart.</summary>
public sealed class DrainedNodeTests
{
    private const string Path = "/eos/dev/f";
    private static readonly FsId Drained = new(1);

    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void An_update_skips_the_drained_replica_if_two_others_are_available()
    {
        Store(replicas: 3);
        Drain();

        Assert.Equal<FsId>([new(2), new(3)], Assert.IsType<Redirect>(Update()).Locations.Order());
    }

    [Fact]
    public void Another_node_takes_over_the_update_of_a_file_with_two_replicas()
    {
        Store(replicas: 2);
        _eos.AddFilesystem(3);
        Drain();

        Assert.Equal<FsId>([new(2), new(3)], Assert.IsType<Redirect>(Update()).Locations);
        var fill = Assert.Single(_eos.Ordered.OfType<ReplicaOrder>());
        Assert.Equal((OrderKind.Fill, new FsId(3)), (fill.Kind, fill.Fs));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Requests_that_need_a_drained_node_use_it_while_online_and_wait_while_it_is_offline(uint replicas)
    {
        Store(replicas);
        Drain();
        Assert.Contains(Drained, Assert.IsType<Redirect>(Update()).Locations);

        _eos.View = _eos.View.WithLost([Drained], _eos.Now - TimeSpan.FromHours(1));
        Assert.IsType<Unknown>(Update());
        Assert.IsType<Unknown>(_eos.Do(head => new OpenWrite(head, "/eos/dev/g", 3, true, null)));
        Assert.Equal(replicas == 1, _eos.Do(head => new OpenRead(head, Path)) is Unknown);

        _eos.Instance.Set(NodeDrain.Section, "node1:2552", null);
        Assert.Equal(Errno.TryAgain, Assert.IsType<Refused>(Update()).Why);
    }

    private void Store(uint replicas)
    {
        for (var fs = 2u; fs <= replicas; fs++)
            _eos.AddFilesystem(fs);
        _eos.Instance.Set("global", "/config/eosdev/space/default#policy.layout", replicas > 1 ? "replica" : "plain");
        _eos.Instance.Set("global", "/config/eosdev/space/default#policy.nstripes", $"{replicas}");
        _eos.Put(Path);
    }

    private void Drain() =>
        _eos.Instance.Set(NodeDrain.Section, "node1:2552", $"{new NodeDrain(_eos.Now, "node1:8001")}");

    private IFinal Update() => _eos.Do(head => new OpenUpdate(head, Path));
}
