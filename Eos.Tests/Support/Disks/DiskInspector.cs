using Eos.Fst;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>Looks at a disk that a node may be using, and changes nothing. It does not read the index.</summary>
internal static class DiskInspector
{
    /// <summary>It shows the packs as they are at its first use.</summary>
    public static PackedDisk Of(string root, IVolume? volume = null) =>
        new(
            new FolderDisk(root) { Volume = new Unindexed(volume ?? LocalVolume.Instance) },
            () => 0,
            PackLimits.Default
        );

    /// <summary>Its filesystems store each small file as an ordinary one, which a test can reach.</summary>
    public static EosHandles WithoutPacks(this EosHandles node) => node with { Format = () => Levels.OfPacks - 1 };

    /// <summary>The bytes of a kept replica or stripe, whatever they are; null: there is none.</summary>
    public static byte[]? BytesOf(string root, FileId file)
    {
        IDisk disk = Of(root);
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
            return null; // it was moved or removed meanwhile
        }
    }

    /// <summary>Changes a byte of an item, unknown to its server.</summary>
    /// <param name="at">Counted from the first of its bytes; the head lies before that.</param>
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
