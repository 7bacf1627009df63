using Eos.Kernel;
using Eos.Traffic;
using Eos.Transfers;

namespace Eos.Host.XRootD;

/// <summary>A file that is open for reading.</summary>
internal sealed class ReadFile(FileReader reader, Admission from, HandleServer handles) : ServedFile
{
    public override TransferAccount? Account => from.Account;

    public override FileId Id => reader.Record.File;

    public override long Length => reader.Length;

    public override Instant Modified => reader.Record.Modified;

    public override Task<TransferOutcome<int>> ReadAsync(Memory<byte> into, long at, CancellationToken cancel) =>
        reader.ReadAsync(into, at, cancel);

    public override bool IsRemote => !reader.IsLocal;

    public override void ExpectRead(ByteSpan range) => reader.Expect(range);

    public override Task<TransferRefusal?> ReadVectorAsync(
        IReadOnlyList<ReadTarget> ranges,
        CancellationToken cancel
    ) => reader.ReadVectorAsync(ranges, cancel);

    public override ValueTask DisposeAsync()
    {
        handles.EndRead(from);
        return reader.DisposeAsync();
    }
}
