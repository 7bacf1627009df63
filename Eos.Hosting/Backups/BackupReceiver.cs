using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Admin.NodeAdminProtocol;

namespace Eos.Host;

/// <summary>Stores the backups that members without data disks send to this node, in chunks.</summary>
internal sealed class BackupReceiver(string nodeAddress, NodeDisks disks, StateSettings state)
{
    /// <summary>The verb of a chunk. Only nodes send it; no gateway command uses it.</summary>
    public const string Verb = "receive";

    private readonly ConcurrentDictionary<string, BackupFolder> _receiving = new();

    /// <summary>Creates the request for one chunk. The time <c>made</c> determines the backup's name.</summary>
    public static Order ChunkOf(string member, Instant made, long size, long offset, ReadOnlySpan<byte> bytes) =>
        new(
            "backup",
            Verb,
            [member, $"{(made - Instant.Epoch).Ticks}", $"{size}", $"{offset}", Convert.ToBase64String(bytes)],
            ImmutableSortedDictionary<string, string>.Empty,
            IsFirst: false
        );

    /// <summary>Stores a chunk. The response to the last chunk has one line: the verified backup's directory.</summary>
    /// <exception cref="IOException">The backup failed and was removed.</exception>
    public Answer Receive(Order order)
    {
        var member = order.Argument(0);
        var made = Instant.Epoch + TimeSpan.FromTicks(NumberAt(1));
        var size = NumberAt(2);
        var offset = NumberAt(3);
        var bytes = Convert.FromBase64String(order.Argument(4));
        var backups = new DiskBackups(disks, member, state);
        if (!_receiving.TryRemove(member, out var folder) || offset == 0)
            folder = offset == 0 ? backups.Begin(size) : throw new IOException("the receiving node has restarted");

        try
        {
            var isLast = offset + bytes.Length == size;
            Write(folder.PartialFile, bytes, offset, isLast);
            if (isLast)
                return new Answer(nodeAddress, [], [backups.Finish(folder, made).Folder]);
            _receiving[member] = folder;
            return new Answer(nodeAddress, [], []);
        }
        catch
        {
            folder.Discard();
            throw;
        }

        long NumberAt(int index) => long.Parse(order.Argument(index), CultureInfo.InvariantCulture);
    }

    private static void Write(string file, byte[] bytes, long offset, bool isLast)
    {
        using var handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.Write);
        RandomAccess.Write(handle, bytes, offset);
        Writeback.Start(handle);
        if (!isLast)
            return;
        StableStorage.FlushFile(handle, file);
        StableStorage.FlushFolder(Path.GetDirectoryName(file)!);
    }
}
