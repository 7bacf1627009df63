using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests what a repair concludes about a damaged file that it cannot find.</summary>
public sealed class MovingFileFindingsTests
{
    private const string Top = "/eos/dev",
        Path = $"{Top}/f";

    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void A_file_keeps_its_findings_on_its_way_to_a_snapshot()
    {
        var tree = new SnapshotsInMemory(_eos, Top).Enable();
        var item = PutDamagedFile();
        tree.Create("before");
        _eos.LosesCommands = _eos.LosesNotices = true;

        _eos.Put(Path);

        Assert.NotEmpty(_eos.State(item.Directory).Outbox);
        Assert.Null(Repair(item).Findings);
    }

    [Fact]
    public void A_removed_file_loses_its_findings_when_its_replicas_are_deleted()
    {
        var item = PutDamagedFile();
        var orders = new List<FstProtocol.DropReplicas>();
        _eos.Deleting = orders.Add;
        _eos.Must(head => new RemoveFile(head, Path) { IsForced = true });

        foreach (var order in orders.ToList())
            _eos.Tell(new FstProtocol.ReplicaDropped(order.Directory, _eos.HeadOfAnother().Op, order.Fs, order.Files));

        Assert.Empty(Repair(item).Findings!.Value);
    }

    private SourceItem PutDamagedFile()
    {
        _eos.Put(Path);
        var directory = Assert.IsType<FileInformation>(_eos.Do(head => new Inform(head, Path))).Parent;
        var entry = (FileEntry)_eos.State(directory).Entries.Find("f")!;
        return new(entry.File.Id, directory, entry)
        {
            Findings = [new(entry.File.Content.Locations[0], CopyFault.DiskChecksum)],
        };
    }

    private JobResult Repair(SourceItem item) =>
        JobResult.Of(_eos.Do(new RepairJob(item, new(_eos.Head(), _eos.Facts, JobOptions.OfCommand)).RunAsync));
}
