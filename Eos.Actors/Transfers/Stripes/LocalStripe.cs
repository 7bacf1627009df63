using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Reads a stripe from another disk of this node as the data port would, but without a connection.</summary>
internal sealed class LocalStripe(FileReader file, FsId fs, long offset) : IPeerBytes
{
    private long _at = offset;

    public Instant Modified => file.Record.Modified;

    public int? Stripe => file.Record.Stripe?.Index;

    public BlockHoles Holes => file.Record.Blocks?.Holes ?? BlockHoles.None;

    /// <returns>Null if the stripe has no block checksums, so that only a download can verify it.</returns>
    public static async Task<IPeerBytes?> OpenAsync(
        IPeers peers,
        TransferSettings settings,
        Admission from,
        long offset,
        CancellationToken cancel
    )
    {
        var opened = await TransferStep.Run(
            FileReader.OpenAsync(
                error => FileReader.OpenBytesAsync(peers, settings, from, alone: true, error, cancel),
                settings,
                from,
                alone: true,
                cancel
            )
        );
        var file = ValueOf(opened, from.Gate.Id);
        if (file.ChecksBlocks)
            return new LocalStripe(file, from.Gate.Id, offset);

        await file.DisposeAsync();
        return null;
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        await Task.Yield(); // Lets other sources be read in parallel and replace this one if its disk hangs.
        var read = ValueOf(await file.ReadAsync(into, _at, cancel), fs);
        _at += read;
        return read;
    }

    public void Dispose() => _ = file.DisposeAsync().AsTask();

    private static T ValueOf<T>(TransferOutcome<T> outcome, FsId fs) =>
        outcome.Refusal is { } error
            ? throw new PeerFault(fs, error.Why, $"filesystem {fs}: {error.Text}") { Reason = error.Reason }
            : outcome.Value!;
}
