using Akka.Actor;
using Eos.Admin;
using Eos.Kernel;
using Eos.Kv;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;

namespace Eos.Host;

/// <summary>
/// Backs up a member's state, without secrets, to a data disk of its own node or else of another node.
/// </summary>
/// <param name="memberFolder">The directory of the member's files.</param>
/// <param name="disks">Null if the node does not have the fst role.</param>
internal sealed class DiskBackupWriter(
    ActorSystem system,
    NodeRoster roster,
    KvEngine engine,
    string memberFolder,
    StateSettings state,
    NodeDisks? disks
)
{
    private const int ChunkBytes = 256 << 10;

    /// <summary>Sets the last chunk's timeout: the receiver verifies the whole backup before it replies.</summary>
    private const int MinVerifiedBytesPerSecond = 5 << 20;

    private static readonly TimeSpan ChunkTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Whether the instance has data disks.</summary>
    public bool IsEnabled => roster.Last.NodeInfos.Any(info => info.DataAddress.Length > 0);

    /// <summary>Lists this member's backups on the local disks.</summary>
    public IEnumerable<string> ListLocal() => Local?.List().Select(backup => backup.Folder) ?? [];

    /// <summary>Checks whether a backup's disk is no longer writable while another local disk is.</summary>
    public bool IsAtRisk(BackupNote backup) =>
        backup.Node == roster.Self.Name
        && disks is not null
        && !disks.IsOnWritableDisk(backup.Folder)
        && disks.Writable.Any();

    private DiskBackups? Local => disks is { Running.Count: > 0 } ? new(disks, roster.Self.Name, state) : null;

    /// <summary>An upper bound on the size of a backup, in bytes.</summary>
    private long StateSize => new DirectoryInfo(memberFolder).EnumerateFiles("state.db*").Sum(file => file.Length);

    /// <exception cref="IOException">The backup failed; earlier backups are unchanged.</exception>
    public async Task<CompletedBackup> MakeAsync(Instant now)
    {
        var local = Local;
        var folder = local?.Begin(StateSize) ?? BeginBesideState();
        try
        {
            await folder.WriteAsync((part, done) => engine.Extract(part, SecretRows.Redact, done));
            if (local is null)
                return await SendAsync(folder, now);
            var (made, verdict) = local.Finish(folder, now);
            return new CompletedBackup(roster.Self.Name, made, verdict);
        }
        finally
        {
            folder.Discard();
        }
    }

    private BackupFolder BeginBesideState()
    {
        var parent = Path.GetDirectoryName(memberFolder)!;
        var needed = 3 * StateSize;
        if (new DriveInfo(parent).AvailableFreeSpace < needed)
            throw new IOException($"{parent} needs {needed} bytes free to send a backup to a node with data disks");

        var folder = new BackupFolder(parent, roster.Self.Name, state);
        folder.Begin();
        return folder;
    }

    /// <summary>Sends the backup to another node. Members start at different nodes to spread the backups.</summary>
    private async Task<CompletedBackup> SendAsync(BackupFolder folder, Instant now)
    {
        var verdict = folder.VerifyPartial();
        var known = await roster.ReadAsync() ?? roster.Last;
        var nodes = known
            .NodeInfos.Where(info => info.DataAddress.Length > 0 && info.Address != roster.Self.Address)
            .OrderByDescending(known.IsRunning)
            .ToList();
        var first = Math.Max(0, known.Members.IndexOf(roster.Self.Address));
        var failure = new IOException("no other node has data disks");
        for (var i = 0; i < Math.Min(nodes.Count, known.Members.Length + 2); i++)
        {
            var node = nodes[(first + i) % nodes.Count];
            try
            {
                return new CompletedBackup(node.Name, await SendAsync(node, folder.PartialFile, now), verdict);
            }
            catch (Exception e) when (e is IOException or AskTimeoutException)
            {
                failure = new IOException($"{node.Name}: {ErrorText.Of(e)}", e);
            }
        }
        throw failure;
    }

    /// <summary>Sends the file in chunks and returns the backup's directory on the receiving node.</summary>
    private async Task<string> SendAsync(NodeInfo node, string file, Instant now)
    {
        var self = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var receiver = system.ActorSelection($"{self.Protocol}://{self.System}@{node.Address}/user/{Name}");
        using var source = File.OpenHandle(file);
        var size = RandomAccess.GetLength(source);
        var timeout = ChunkTimeout + TimeSpan.FromSeconds(size / MinVerifiedBytesPerSecond);
        var buffer = new byte[ChunkBytes];
        for (long offset = 0; ; )
        {
            var count = RandomAccess.Read(source, buffer, offset);
            var chunk = BackupReceiver.ChunkOf(roster.Self.Name, now, size, offset, buffer.AsSpan(0, count));
            offset += count;
            switch (await receiver.Ask<INodeReply>(chunk, offset < size ? ChunkTimeout : timeout))
            {
                case Answer { Lines: [var stored] }:
                    return stored;
                case Answer when offset < size:
                    break;
                case var other:
                    throw new IOException(
                        (other as NodeAdminProtocol.Failed)?.Text ?? "the node does not accept backups at the moment"
                    );
            }
        }
    }
}

/// <summary>A completed backup, with the name of the node that stores it.</summary>
internal sealed record CompletedBackup(string Node, string Folder, StateVerdict Verdict);
