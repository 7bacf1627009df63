using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests copying a sparse file whose size exceeds the 1,000 free bytes of the target filesystem.</summary>
public sealed class SparsePlacementTests
{
    private const string Path = "/eos/dev/f";
    private const ulong Size = (1 << 30) + 3;

    private static readonly FsId Source = new(1),
        Target = new(2);

    private readonly NamespaceInMemory _eos = new();

    public SparsePlacementTests()
    {
        _eos.Put(Path);
        _eos.AddFilesystem(Target.Value);
    }

    private IEnumerable<FsId> Targets =>
        _eos.Ordered.OfType<ReplicaOrder>().Where(order => order.Kind == OrderKind.Copy).Select(order => order.Fs);

    [Fact]
    public void A_drain_copies_a_sparse_file_if_its_allocated_size_fits()
    {
        var item = Extend(replicas: 1);
        Assert.Equal(Errno.NoSpace, Drain()?.Why);
        Assert.Empty(Targets);

        _eos.HoleBytes = 1 << 30;
        Drain();
        Assert.Contains(Target, Targets);

        Refusal? Drain()
        {
            var job = new RepairJob(item, new JobStart(_eos.Head(), _eos.Facts, JobOptions.OfCommand))
            {
                DrainedFilesystem = Source,
            };
            return JobResult.Of(_eos.Do(job.RunAsync)).Failure;
        }
    }

    [Fact]
    public void AdjustReplicas_copies_a_sparse_file_if_its_allocated_size_fits()
    {
        Extend(replicas: 2);
        Assert.Equal(Errno.NoSpace, _eos.Refusal(h => new AdjustReplicas(h, Path, KeepsAll: false)));

        _eos.HoleBytes = 1 << 30;
        Assert.IsType<Arranged>(_eos.Do(h => new AdjustReplicas(h, Path, KeepsAll: false)));
        Assert.Equal([Target], Targets);
    }

    [Fact]
    public void An_explicit_move_leaves_the_free_space_check_to_the_target()
    {
        Extend(replicas: 1);

        Assert.IsType<Arranged>(_eos.Do(h => new CopyReplica(h, Path, Source, Target, Moves: true)));

        Assert.Equal([Target], Targets);
    }

    private SourceItem Extend(int replicas)
    {
        var directory = Assert.IsType<FileInformation>(_eos.Do(h => new Inform(h, Path))).Parent;
        var entry = (FileEntry)_eos.State(directory).Entries.Find("f")!;
        var layout = LayoutId.Create(LayoutType.Replica, replicas, ChecksumType.Adler32);
        var file = entry.File with { Content = entry.File.Content with { Size = Size, Layout = layout } };
        var extended = entry with { File = file };
        _eos.Damage(directory, state => state with { Entries = state.Entries.Set(extended) });
        return new SourceItem(file.Id, directory, extended);
    }
}
