using Eos.Api;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Snapshots;

public class TreeSnapshotCheckTests
{
    private const string Top = "/eos/dev/t";

    [Fact]
    public void The_old_path_of_a_file_with_hard_links_is_that_of_a_link()
    {
        var eos = new NamespaceInMemory();
        eos.Must(head => new MakeDirectory(head, Top, true, null));
        var tree = new SnapshotsInMemory(eos, Top).Enable();
        eos.Put($"{Top}/a", size: 10);
        var name = PreservedName.Of(Assert.IsType<FileInformation>(eos.Do(head => new Inform(head, $"{Top}/a"))).File);
        eos.Must(head => new MountProtocol.MakeHardLink(head, $"{Top}/a", $"{Top}/b"));
        tree.Create("s");
        tree.Update($"{Top}/a", 11);

        var store = name.DirectoryIn(tree.Mark);
        var path = eos.Do(context => new TreeSnapshotCheck(eos.Facts, context).FindOldPathAsync(store, $"{name}"));
        Assert.Equal($"{Top}/.snap/s/a", path);
    }
}
