using Akka.Actor;
using Akka.Configuration;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>Gives read-only access to a disk that a node may be using. Does not read the index.</summary>
internal static class DiskInspector
{
    /// <summary>The size of a replica that is too large for a pack.</summary>
    public const int UnpackedSize = PackFrame.MaxBytes + 100_000;

    /// <summary>Opens a view of a disk that shows the packs as they are when the view is first used.</summary>
    public static PackedDisk Of(string root, IVolume? volume = null) =>
        new(
            new FolderDisk(root) { Volume = new Unindexed(volume ?? LocalVolume.Instance) },
            itemBytes: 0,
            PackLimits.Default
        );

    /// <summary>Starts a filesystem that stores small files as ordinary files, which tests can access.</summary>
    public static EosFilesystem StartWithoutPacks(
        ActorSystem system,
        EosHandles handles,
        FstProtocol.FsIdentity identity,
        FstProtocol.ConfigStatus status,
        IDisk disk
    )
    {
        var config = ConfigurationFactory.ParseString("eos.fst.pack-up-to = 0").WithFallback(system.Settings.Config);
        var settings = FilesystemSettings.From(new Eos.Kernel.Settings(config, "eos.fst"));
        return FilesystemStart.Run(system, handles, identity, status, disk, settings, clock: null);
    }

    /// <summary>Returns the unverified bytes of a committed replica or stripe, or null if there is none.</summary>
    public static byte[]? BytesOf(string root, FileId file) => BytesOf(Of(root), file);

    /// <inheritdoc cref="BytesOf(string, FileId)"/>
    public static byte[]? BytesOf(IDisk disk, FileId file)
    {
        try
        {
            if (disk.FindRecord(file) is not { } record)
                return null;
            using var stored = disk.Open(file, record.Open);
            var bytes = new byte[stored.Length];
            for (var at = 0; at < bytes.Length; )
                at += stored.ReadUnchecked(bytes.AsSpan(at), at);
            return bytes;
        }
        catch (DiskFault)
        {
            return null; // The copy was moved or removed concurrently.
        }
    }

    /// <summary>Corrupts one byte of a pack item, bypassing its server.</summary>
    /// <param name="at">The offset within the item's data. Negative offsets address its header.</param>
    public static void Damage(PackedDisk disk, FileId file, int at)
    {
        var (path, place) = disk.Locate(file)!.Value;
        using var pack = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var offset = place.Offset + place.Length - place.Size + at;
        var one = new byte[1];
        RandomAccess.Read(pack, one, offset);
        one[0] ^= 1;
        RandomAccess.Write(pack, one, offset);
    }

    private sealed class Unindexed(IVolume real) : ForwardingVolume(real)
    {
        public override bool Exists(string path) => Path.GetFileName(path) != "index" && base.Exists(path);

        public override IRowFile OpenRows(string path, bool creates) => throw new DiskFault(Errno.ReadOnly, "it looks");

        public override void Forget(string path) { }
    }
}
