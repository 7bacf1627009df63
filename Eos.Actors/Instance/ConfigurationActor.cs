using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Persistence;
using Eos.Journal;
using static Eos.Kv.SystemProtocol;

namespace Eos.Instance;

/// <summary>
/// Stores the configuration of an instance that has no metadata store. It is the only entity of the shard type
/// <c>configuration</c>, and uses the application's journal. It handles <see cref="ReadConfiguration"/> and
/// <see cref="SetConfiguration"/> as the metadata store does, and acknowledges a change once it is persisted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ConfigurationActor : ReceivePersistentActor
{
    /// <summary>The shard type, entity id and persistence id. It must never change.</summary>
    public const string Name = "configuration";

    private const long SnapshotEvery = 100;

    private ConfigurationTable _table = ConfigurationTable.Empty;

    public ConfigurationActor()
    {
        var plugins = PersistencePlugins.Find(Context.System);
        JournalPluginId = plugins.Journal;
        SnapshotPluginId = plugins.Snapshots;

        Recover<SnapshotOffer>(offer =>
        {
            var all = (ConfigurationRead)offer.Snapshot;
            _table = new ConfigurationTable(all.Version, all.Values ?? ConfigurationTable.Empty.Rows);
        });
        Recover<SetConfiguration>(entry => _table = _table.Apply(entry));
        Recover<RecoveryCompleted>(_ =>
        {
            if (_table.PlanFormat() is { } entry)
                Persist(entry, stored => _table = _table.Apply(stored));
        });
        Command<ReadConfiguration>(question => Sender.Tell(_table.Answer(question)));
        Command<SetConfiguration>(entry =>
        {
            if (_table.Refusal(entry) is { } refused)
            {
                Sender.Tell(refused);
                return;
            }
            Persist(entry, stored =>
            {
                _table = _table.Apply(stored);
                Sender.Tell(new ConfigurationSet(_table.Version));
                if (LastSequenceNr % SnapshotEvery == 0)
                    SaveSnapshot(new ConfigurationRead(_table.Version, _table.Rows));
            });
        });
        Command<SaveSnapshotSuccess>(s => DeleteMessages(s.Metadata.SequenceNr));
        Command<SaveSnapshotFailure>(f =>
            Log.Warning("could not save a snapshot of the configuration: {0}", f.Cause.Message)
        );
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteMessagesFailure>(f =>
            Log.Warning("could not delete old configuration events: {0}", f.Cause.Message)
        );
    }

    public override string PersistenceId => Name;

    public static Props Props() => Akka.Actor.Props.Create(() => new ConfigurationActor());

    /// <summary>Routes all messages to the single entity.</summary>
    public sealed class Extractor : IMessageExtractor
    {
        public string EntityId(object message) => message is ReadConfiguration or SetConfiguration ? Name : null!;

        public object EntityMessage(object message) => message;

        public string ShardId(object message) => EntityId(message);

        public string ShardId(string entityId, object? messageHint = null) => entityId;
    }
}
