using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Ensures that a new replica overwrites only an older version of the same file. After a rollback or a metadata
/// restore, a disk may hold newer data or another file's data under the same file id.
/// </summary>
internal static class OverwriteGuard
{
    /// <exception cref="EosException">EAGAIN if the write must go to another filesystem.</exception>
    public static void Check(IFilesystemGate gate, Capability write)
    {
        if (Forbids(gate.Disk, write))
            throw new EosException(
                Errno.TryAgain,
                $"filesystem {gate.Id} holds different data under file id {write.File}: see 'eos ns salvage'"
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

        // A conversion changes the open id but keeps the generation and the content.
        var whole = existing.Stripe is null ? (existing.Size, existing.Checksum) : existing.OfFile;
        return whole is not var (size, sum) || (size == write.Content.Size && !Differ(sum, write.Content.Checksum));
    }

    private static bool Differ(Checksum one, Checksum other) =>
        one.Type == other.Type && one.Hex.Length > 0 && other.Hex.Length > 0 && one.Hex != other.Hex;

    /// <summary>Treats an unreadable record as missing, so that the replica can still be repaired.</summary>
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
