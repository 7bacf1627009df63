using Akka.Actor;
using Akka.Persistence;

namespace Eos.Tests.Support;

/// <summary>
/// A single-member Raft group in a temporary folder, which stores the journal and snapshots of successive actor
/// systems.
/// </summary>
public sealed class RaftPlugins : IDisposable
{
    /// <summary>Extends hocon/akka.conf, which has the plugin classes and the member's shutdown phase.</summary>
    public static readonly string Hocon =
        File.ReadAllText(RepositoryFile.Path("hocon/akka.conf"))
        + "\n"
        + """
            akka.persistence {
              journal.plugin = "eos.persistence.journal.raft"
              snapshot-store.plugin = "eos.persistence.snapshot-store.raft"
            }
            eos.raft.timeouts = tight
            eos.journal.session.duration = 60s
            """;

    private readonly TemporaryFolder _folder = new();
    private readonly HashSet<string> _known = [];
    private Task _member = Task.CompletedTask;

    /// <summary>Starts the member in the given actor system. Requests wait until it is ready.</summary>
    public void Start(ActorSystem system)
    {
        _known.Clear();
        _member = QdbMember.StartAsync(
            system,
            _folder.Path,
            new Eos.Raft.RaftNodeProtocol.PeerCard(Eos.Raft.RaftNodeProtocol.MemberEndpoints.None, "test"),
            _ => { }
        );
    }

    /// <summary>Claims a persistence id, as the recovery of its actor would.</summary>
    public async Task Recover(ActorSystem system, string id)
    {
        if (!_known.Add(id))
            return;
        var probe = new Collector(system);
        Persistence.Instance.Apply(system).JournalFor("").Tell(new ReplayMessages(0, 0, 0, id, probe.Ref));
        await probe.Next<RecoverySuccess>();
    }

    public void Dispose() => _folder.Dispose();
}
