using Eos.Api;
using Eos.Tests.Support.Files;
using Eos.Tests.Support.Raft;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

public sealed class UnfoldedUpdateTests
{
    private const string Path = "/eos/dev/f";

    private readonly SimServers _servers = new(new SimRandom(1), nodes: 2);

    [Fact]
    public async Task A_replica_that_is_lost_between_the_commit_and_the_merge_of_an_update_is_restored()
    {
        var layout = NoOptions.SetItem("sys.forced.layout", "replica").SetItem("sys.forced.nstripes", "2");
        _servers.Eos.Must(h => new ChangeAttributes(h, "/eos/dev", layout, "", false));
        var open = Assert.IsType<Redirect>(
            _servers.Ask(h => new OpenWrite(h, Path, null, true, null) { Intent = new() { Opening = Opening.Handle } })
        );
        var file = (
            await _servers[open.Locations[0]].Process.Handles.OpenAsync(open.Capability, false, default)
        ).Value!;
        Assert.Null(await file.WriteAsync(0, new byte[300_000], default));
        Assert.Null(await file.SyncAsync(default));

        var victim = _servers[open.Locations[1]];
        _servers.Committed += (_, _) => victim.Disk.Remove(victim.Inspector.Folder.PathOf(open.File));
        Assert.Null(await file.WriteAsync(0, new byte[] { 7 }, default));
        Assert.Null(await file.CloseAsync(default));
        var stored = _servers.Find(Path)!;
        Assert.True(victim.Inspector.IsUnsettled(stored.Id, stored.Open));

        _servers.Ask(h => new VerifyReplicas(h, Path, null));
        _servers.Loop.ThrowFault();
        Assert.False(victim.Inspector.IsUnsettled(stored.Id, stored.Open));
        using var replica = victim.Inspector.Open(stored.Id, stored.Open);
        Assert.Equal(300_000, replica.Length);
    }
}
