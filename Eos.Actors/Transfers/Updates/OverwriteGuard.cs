using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// A new replica takes the place only of an older version of its own file. After a rollback or a restore of the
/// metadata, a disk may have newer bytes under the same file id, or those of another file.
/// </summary>
internal static class OverwriteGuard
{
    /// <exception cref="EosException">EAGAIN: the write must go to another filesystem.</exception>
    public static void Check(IFilesystemGate gate, Capability write)
    {
        if (Forbids(gate.Disk, write))
            throw new EosException(
                Errno.TryAgain,
                $"filesystem {gate.Id} has other bytes under file id {write.File}: see 'eos ns salvage'"
            );
    }

    public static bool Forbids(IDisk disk, Capability write) =>
        FindRecord(disk, write.File) is { } existing && !MayReplace(existing, write);

    internal static bool MayReplace(ReplicaRecord existing, Capability write)
    {
        if (existing.Open == write.Open || existing.Open == write.Converts)
            return true;
        if (write is { Operation: CapabilityOperation.Write, IsConversion: false })
            return false;
        if (existing.Generation != write.Generation)
            return existing.Generation < write.Generation;

        // A conversion changes the open, and keeps generation and content.
        var whole = existing.Stripe is null ? (existing.Size, existing.Checksum) : existing.OfFile;
        return whole is not var (size, sum) || (size == write.Content.Size && !Differ(sum, write.Content.Checksum));
    }

    private static bool Differ(Checksum one, Checksum other) =>
        one.Type == other.Type && one.Hex.Length > 0 && other.Hex.Length > 0 && one.Hex != other.Hex;

    /// <summary>A replica whose record can't be read must still be repaired.</summary>
    private static ReplicaRecord? FindRecord(IDisk disk, FileId file)
    {
        try
        {
            return disk.FindRecord(file);
        }
        catch (DiskFault)
        {
            return null;
        }
    }
}
