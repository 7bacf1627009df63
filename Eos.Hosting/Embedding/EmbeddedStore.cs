using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Persistence;
using Eos.Client;
using Eos.Fst;
using Eos.Host;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Remoting;

namespace Eos.Hosting;

/// <summary>The metadata store of an embedded node: the journal in its data directory, or a shared journal.</summary>
internal sealed class EmbeddedStore
{
    private static readonly TimeSpan JournalTimeout = TimeSpan.FromMinutes(2);

    private readonly ActorSystem _system;
    private readonly DataFolder _folder;
    private readonly bool _wasEmpty;

    private EmbeddedStore(ActorSystem system, DataFolder folder, bool wasEmpty)
    {
        _system = system;
        _folder = folder;
        _wasEmpty = wasEmpty;
    }

    /// <summary>Checks the store. Call this before Eos starts, because Eos writes to the store at once.</summary>
    /// <exception cref="EosException">ENODEV: the store is empty, but the disks are not.</exception>
    public static async Task<EmbeddedStore> CheckAsync(ActorSystem system, DataFolder folder, CancellationToken cancel)
    {
        var hasIds = await HasEventsAsync(system, IdAllocator.Name, cancel);
        var isEmpty = !hasIds && !await HasEventsAsync(system, ConfigurationActor.Name, cancel);
        if (isEmpty && StoreCheck.Labelled(DisksOf(folder)).Count > 0)
            throw StoreMismatchError(folder, "the metadata store is empty");
        return new EmbeddedStore(system, folder, isEmpty);
    }

    /// <summary>Gives the store an id unless it has one. Eos must be running.</summary>
    /// <exception cref="EosException">ENODEV: the disks belong to another store.</exception>
    public async Task<MetadataStore> OpenAsync(EosClient root, CancellationToken cancel)
    {
        var rows = new StoreRows(
            new KeptBook(ClusterSharding.Get(_system).ShardRegion(_system.NameOf(ConfigurationActor.Name)))
        );
        var disks = DisksOf(_folder);
        if (await StoreCheck.RetryAsync(() => StoreCheck.AreForeignAsync(rows, disks), cancel))
            throw StoreMismatchError(_folder, "the metadata store belongs to another instance");

        // A journal restored from a backup that predates its upgrade recovers its id from the disks.
        var labelled = StoreCheck.Labelled(disks).Select(path => StoreLabel.Read(new FolderDisk(path))?.Store);
        var proposed = _wasEmpty
            ? StoreId.CreateNew()
            : labelled.FirstOrDefault(store => store is not null) ?? StoreId.CreateUpgraded();
        var id = await StoreCheck.RetryAsync(() => rows.GetOrSetIdAsync(proposed), cancel);
        return new MetadataStore(rows, () => id, upTo => StoreCheck.ReserveFileIdsAsync(root, upTo));
    }

    private static List<string> DisksOf(DataFolder folder)
    {
        var record = NodeRecord.Read(folder.Path);
        var named = record.Disks.Where(disk => !disk.IsRemoved).Select(disk => disk.Path);
        return [.. NodeFilesystems.FoldersIn(folder), .. named, .. record.NewDisks];
    }

    private static async Task<bool> HasEventsAsync(ActorSystem system, string persistenceId, CancellationToken cancel)
    {
        var journal = Persistence.Instance.Apply(system).JournalFor(PersistencePlugins.Find(system).Journal);
        var answer = await journal.Ask<object>(
            asker => new ReplayMessages(1, 0, 0, persistenceId, asker),
            JournalTimeout,
            cancel
        );
        return answer is RecoverySuccess success
            ? success.HighestSequenceNr > 0
            : throw new EosException(Errno.InputOutput, $"the journal can't be read: {answer}");
    }

    private static EosException StoreMismatchError(DataFolder folder, string reason) =>
        new(
            Errno.NoDevice,
            $"{reason}, and these disks have been used: {string.Join(", ", StoreCheck.Labelled(DisksOf(folder)))}. "
                + $"Restore {folder.Journal}, or the database of EosOptions.Shared, from its backup. A new instance needs "
                + "an empty data folder and empty disks"
        );
}
