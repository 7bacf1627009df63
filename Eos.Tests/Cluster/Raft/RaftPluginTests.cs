using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Runs the journal conformance tests on the Raft journal.</summary>
public sealed class RaftJournalConformance : JournalConformance, IDisposable
{
    private readonly RaftPlugins _raft = new();

    protected override string Hocon => RaftPlugins.Hocon;

    protected override void Started() => _raft.Start(System);

    public void Dispose() => _raft.Dispose();
}

/// <summary>Runs the snapshot store conformance tests on the Raft snapshot store.</summary>
public sealed class RaftSnapshotStoreConformance : SnapshotStoreConformance, IDisposable
{
    private readonly RaftPlugins _raft = new();

    protected override string Hocon => RaftPlugins.Hocon;

    protected override void Started() => _raft.Start(System);

    protected override Task Introduce(string id) => _raft.Recover(System, id);

    public void Dispose() => _raft.Dispose();
}
