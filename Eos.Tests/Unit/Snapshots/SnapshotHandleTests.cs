using Eos.Api;
using Eos.Mount;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

/// <summary>Tests the file handles of a mount once a new snapshot has the inode numbers of a removed one.</summary>
public sealed class SnapshotHandleTests
{
    private const string Top = "/eos/dev";

    private readonly NamespaceInMemory _eos = new();

    [Theory]
    [InlineData("/f")]
    [InlineData("")]
    public void The_handle_of_a_removed_snapshot_matches_nothing_in_a_later_one(string name)
    {
        var tree = new SnapshotsInMemory(_eos, Top).Enable();
        _eos.Put($"{Top}/f", size: 10);
        tree.Create("nightly");
        var old = StatOf($"{Top}/.snap/nightly{name}");
        for (var slot = 0; slot < TreeSnapshotIds.MaxSlot; slot++)
        {
            tree.Remove("nightly");
            tree.Create("nightly");
        }
        var later = StatOf($"{Top}/.snap/nightly{name}");
        Assert.Equal(Node.InodeOf(old.Entry), Node.InodeOf(later.Entry));

        var nodes = new NodeTable(StatOf(Top));
        var cached = nodes.Add(old, 0);

        Assert.False(cached.Matches(later.Entry));
        Assert.NotEqual(cached.Id, nodes.Add(later, 0).Id);
        Assert.NotEqual(cached.Generation, new NodeTable(StatOf(Top)).Add(later, 0).Generation);
        Assert.Equal(cached.Generation, new NodeTable(StatOf(Top)).Add(old, 0).Generation);
    }

    private Status StatOf(string path) =>
        Assert.IsType<Status>(_eos.Do(head => new MountProtocol.Look(head, path, default)));
}
