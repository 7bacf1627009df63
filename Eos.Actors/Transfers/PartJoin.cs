using System.Buffers;
using System.Text;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Makes an upload of files that lie on its own disk, so that their bytes pass no link.</summary>
internal static class PartJoin
{
    /// <summary>Of the capabilities for 10 000 parts.</summary>
    public const int MaxListBytes = 32 << 20;

    /// <summary>The parts that a list names: a capability to read in each line.</summary>
    public static List<Capability> Parse(ReadOnlySpan<byte> list, CapabilityKeys keys, Instant now) =>
        [
            .. from line in Encoding.ASCII.GetString(list).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            let check = SignedCapability.Open(line, keys, now)
            let refusal = check.Refusal ?? SignedCapability.Compare(check.Capability!, CapabilityOperation.Read)
            select refusal is null ? check.Capability! : throw new EosException(refusal.Why, refusal.Text),
        ];

    /// <summary>Every byte is read and checked, also where the disk shares it. EXDEV: the part is not here.</summary>
    /// <param name="write">Takes the next bytes of the upload.</param>
    public static async Task AppendAsync(
        IDisk disk,
        IResumableUpload upload,
        Capability part,
        Func<ReadOnlyMemory<byte>, Task> write
    )
    {
        using var bytes = Open(disk, part);
        var head = bytes.Head;
        if (
            head is not { Stripe: null, Blocks: not null }
            || head.Checksum != part.Content.Checksum
            || (ulong)bytes.Length != part.Content.Size
        )
            throw new EosException(Errno.CrossDevice, $"{part.Path}: this filesystem has no whole replica of it");
        if (bytes.Length > 0)
            upload.Share(bytes);
        using var buffer = MemoryPool<byte>.Shared.Rent(BlockTable.UsualBlockSize);
        for (var at = 0L; at < bytes.Length; )
        {
            var read = bytes.Read(buffer.Memory.Span, at);
            await write(buffer.Memory[..read]);
            at += read;
        }
    }

    private static IStoredBytes Open(IDisk disk, Capability part)
    {
        try
        {
            return disk.Open(part.File, part.Open);
        }
        catch (DiskFault missing) when (missing.Why == Errno.NoEntry)
        {
            throw new EosException(Errno.CrossDevice, $"{part.Path}: this filesystem has no replica of it");
        }
    }
}
