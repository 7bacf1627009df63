using Akka.Actor;
using Eos.Admin;
using Eos.Kernel;
using Eos.Kv;
using Eos.Roster;
using static Eos.Admin.NodeAdminProtocol;

namespace Eos.Host;

/// <summary>
/// Writes a member's state, without secrets, to a data disk: to one of its own node, or else to one of another node.
/// </summary>
/// <param name="memberFolder">Has the member's files.</param>
/// <param name="disks">Null: the node does not have the role fst.</param>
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

    /// <summary>The receiver verifies the whole backup before it answers the last chunk.</summary>
    private const int MinVerifiedBytesPerSecond = 5 << 20;

    private static readonly TimeSpan ChunkTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The format of the instance allows such backups, and it has data disks.</summary>
    public bool IsEnabled =>
        roster.Last.Format >= Levels.VerifiedMetadata && roster.Last.NodeInfos.Any(info => info.DataPlace.Length > 0);

    /// <summary>The backups of this member on the disks of its own node.</summary>
    public IEnumerable<string> ListLocal() => Local?.List().Select(backup => backup.Folder) ?? [];

    /// <summary>Whether a backup's disk has failed or takes no files, while another disk of this node does.</summary>
    public bool IsAtRisk(BackupNote backup) =>
        backup.Node == roster.Self.Name
        && disks is not null
        && !disks.IsOnWritableDisk(backup.Folder)
        && disks.Writable.Any();

    private DiskBackups? Local => disks is { Running.Count: > 0 } ? new(disks, roster.Self.Name, state) : null;

    /// <summary>An upper bound of the size of a backup.</summary>
    private long StateSize => new DirectoryInfo(memberFolder).EnumerateFiles("state.db*").Sum(file => file.Length);

    /// <exception cref="IOException">It has failed, and the earlier backups are as they were.</exception>
    public async Task<MadeBackup> MakeAsync(Instant now)
    {
        var local = Local;
        var folder = local?.Begin(StateSize) ?? BeginBesideState();
        try
        {
            await folder.WriteAsync((part, done) => engine.Extract(part, SecretRows.Redact, done));
            if (local is null)
                return await SendAsync(folder, now);
            var (made, verdict) = local.Finish(folder, now);
            return new MadeBackup(roster.Self.Name, made, verdict);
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

    /// <summary>Each member begins with another node, so that the backups of a group lie on several machines.</summary>
    private async Task<MadeBackup> SendAsync(BackupFolder folder, Instant now)
    {
        var verdict = folder.VerifyPart();
        var known = await roster.ReadAsync() ?? roster.Last;
        var nodes = known
            .NodeInfos.Where(info => info.DataPlace.Length > 0 && info.Place != roster.Self.Place)
            .OrderByDescending(known.IsRunning)
            .ToList();
        var first = Math.Max(0, known.Members.IndexOf(roster.Self.Place));
        var failure = new IOException("no other node has data disks");
        for (var i = 0; i < Math.Min(nodes.Count, known.Members.Length + 2); i++)
        {
            var node = nodes[(first + i) % nodes.Count];
            try
            {
                return new MadeBackup(node.Name, await SendAsync(node, folder.PartFile, now), verdict);
            }
            catch (Exception e) when (e is IOException or AskTimeoutException)
            {
                failure = new IOException($"{node.Name}: {e.Message}", e);
            }
        }
        throw failure;
    }

    /// <returns>The folder of the backup on that node.</returns>
    private async Task<string> SendAsync(NodeInfo node, string file, Instant now)
    {
        var self = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var receiver = system.ActorSelection($"{self.Protocol}://{self.System}@{node.Place}/user/{Name}");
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
                    throw new IOException((other as NodeAdminProtocol.Failed)?.Text ?? "it takes no backups now");
            }
        }
    }
}

/// <param name="Node">The name of the node that has the folder.</param>
internal sealed record MadeBackup(string Node, string Folder, StateVerdict Verdict);
