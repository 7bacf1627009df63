using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using Eos.Client;
using Eos.Fst;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Roster;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Checks the metadata store at node startup. A previously used node fails with ENODEV if the store is empty or belongs
/// to another instance. The check does not depend on data that format 5 adds.
/// </summary>
internal sealed class NodeStore
{
    private const string EmptyStoreMessage = "the metadata store is empty";

    private readonly ActorSystem _system;
    private readonly DataFolder _folder;
    private readonly QdbSettings _qdb;
    private readonly StoreRows _rows;
    private readonly List<string> _ownDisks;

    /// <summary>The node's labelled disks, including newly named ones, as after the loss of the data folder.</summary>
    private readonly List<string> _allDisks;

    public NodeStore(ActorSystem system, DataFolder folder)
    {
        _system = system;
        _folder = folder;
        _qdb = QdbSettings.From(new Settings(system.Settings.Config, "eos.qdb"));
        _rows = new StoreRows(new GroupBook(KvGroup.Get(system).Client));
        var record = NodeRecord.Read(folder.Path);
        var named = record.Disks.Where(disk => !disk.IsRemoved).Select(disk => disk.Path);
        _ownDisks = StoreCheck.Labelled(named.Concat(NodeFilesystems.FoldersIn(folder)));
        _allDisks = [.. _ownDisks, .. StoreCheck.Labelled(record.NewDisks)];
    }

    private bool HasBeenUsed => _allDisks.Count > 0 || new FormatFile(_folder.Path).Read() > 0;

    /// <summary>Stops a sole founder without files from founding a second group. Call before Raft starts.</summary>
    public void CheckMember()
    {
        var self = Cluster.Get(_system).SelfAddress;
        var foundsAlone = _qdb.Members.All(member => member.Value == $"{self.Host}:{self.Port}");
        var files = Path.Combine(_folder.Qdb, _qdb.Group);
        if (foundsAlone && HasBeenUsed && !(Directory.Exists(files) && Directory.EnumerateFiles(files).Any()))
            throw CreateStoreError(
                $"{EmptyStoreMessage}: {files} is missing",
                "If other members have the metadata, run 'eos qdb rm' for this node and 'eos node token' on one of them, then 'eos server --rejoin TOKEN' here. Otherwise stop all nodes"
            );
    }

    /// <summary>Waits until the store responds, and validates it. Call before the node writes to the store.</summary>
    public async Task CheckGroupAsync(CancellationToken cancel)
    {
        if (!HasBeenUsed)
            return;
        if (await StoreCheck.RetryAsync(FindProblemAsync, cancel) is { } problem)
            throw CreateStoreError(problem, "Stop all nodes, move the qdb folder of the first node aside");
        if (await StoreCheck.RetryAsync(PauseDeletionIfRolledBackAsync, cancel))
            _system.Log.Warning(
                "the metadata store is older than this node's disks: run 'eos ns salvage', then 'eos service release'"
            );
    }

    /// <summary>
    /// Repeats the revocations that a restore has undone, from the summaries in the data folder and on the disks. Call
    /// it before the node reads the signing keys or starts its gateway, so that no revived credential is ever accepted.
    /// </summary>
    public async Task RepeatRevocationsAsync(CancellationToken cancel)
    {
        var store = await StoreCheck.RetryAsync(() => _rows.ReadAsync(StoreId.Row), cancel);
        var summaries = ReadSummaries(store);

        // Each restore advances the log, and so the token of every later session, by a fixed gap.
        var group = KvGroup.Get(_system);
        var wasRestored = group.HasSession && (await group.Session.Begun.WaitAsync(cancel)).Token >= GroupRestore.Gap;
        var recovery = RevocationRecovery.Of(_system);
        await StoreCheck.RetryAsync(RecoverAsync, cancel);

        async Task<bool> RecoverAsync()
        {
            await recovery.RunAsync(summaries, wasRestored);
            return true;
        }
    }

    /// <summary>Opens the store for the node's filesystems. Call after the node has joined the roster.</summary>
    public async Task<MetadataStore> OpenAsync(NodeRoster roster, EosClient root, CancellationToken cancel) =>
        new(_rows, () => roster.Last.Store, upTo => StoreCheck.ReserveFileIdsAsync(root, upTo))
        {
            Position = await StoreCheck.RetryAsync(ReadPositionAsync, cancel),
            RequiresEncryption = () => roster.RequiresEncryption,
        };

    /// <summary>Skips the disks of other instances, which the node rejects later.</summary>
    private List<AccountSummary> ReadSummaries(string? store)
    {
        List<AccountSummary> summaries = [];
        foreach (var path in _allDisks.Prepend(_folder.Path))
        {
            try
            {
                var isDisk = path != _folder.Path;
                if (isDisk && store is not null && StoreLabel.Read(new FolderDisk(path))?.Store != store)
                    continue;
                if (AccountSummaryFiles.Read(isDisk ? Path.Combine(path, DiskBackups.FolderName) : path) is { } summary)
                    summaries.Add(summary);
            }
            catch (Exception e) when (DiskFault.Covers(e))
            {
                _system.Log.Warning("the summary of the accounts in {0} can't be read: {1}", path, ErrorText.Of(e));
            }
        }

        return summaries;
    }

    private async Task<StorePosition> ReadPositionAsync() =>
        StorePosition.Create(_qdb.Cluster, await _rows.ReadVersionAsync());

    private async Task<string?> FindProblemAsync()
    {
        var format = await _rows.ReadAsync(SystemConfiguration.FormatKey);
        if (format is null && await _rows.ReadAsync(CapabilityKeyBook.Key) is null)
            return EmptyStoreMessage;
        return await StoreCheck.AreForeignAsync(_rows, _ownDisks)
            ? "the metadata store belongs to another instance"
            : null;
    }

    private async Task<bool> PauseDeletionIfRolledBackAsync()
    {
        var now = await ReadPositionAsync();
        var labels = _ownDisks.Select(path => StoreLabel.Read(new FolderDisk(path))).OfType<StoreLabel>().ToList();
        var store = await _rows.ReadAsync(StoreId.Row);
        if (!labels.Exists(label => label.Store == (store ?? label.Store) && label.Position.IsAfter(now)))
            return false;
        var rows = new GroupRows(KvGroup.Get(_system).Client);
        await rows.SetAsync(Operations.SyncEpoch.Row, "");
        await rows.SetAsync(DeletionRows.RolledBack, $"{now.Version}");
        return true;
    }

    private EosException CreateStoreError(string problem, string firstStep)
    {
        var disks = _allDisks.Count > 0 ? $" with the disks {string.Join(", ", _allDisks)}" : "";
        var backup = DiskBackups.FindNewest(_allDisks) is { } newest
            ? $"The newest backup on these disks is {newest}; prefer a newer one if you keep backups in a folder"
            : $"This node found no backup: check {DiskBackups.FolderName} on the other data disks";
        return new EosException(
            Errno.NoDevice,
            $"{problem}, but this node has served an instance{disks}. No file was changed. {firstStep}, and run "
                + $"'eos restore BACKUP --cluster NEW-ID' (docs/guides/runbook.md). {backup}. A new instance needs an empty "
                + "data folder and empty disks"
        );
    }
}
