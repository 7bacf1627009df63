using Eos.Fst;

namespace Eos.Transfers;

/// <summary>
/// Removes the logs of fills that ended without a deletion order: those of failed updates, and those whose target was
/// stopped just as it became a location. Not thread-safe.
/// </summary>
internal sealed class FillSweep(IFilesystemGate gate)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    /// <summary>Returns normally after a disk error, which the next run may not meet.</summary>
    public async Task RunAsync()
    {
        var lane = gate.Meter.Scheduler.For(IoClass.Background);
        try
        {
            foreach (var key in await lane.Start(() => gate.Disk.Fills.List()))
                if (await HasEndedAsync(key, lane))
                    await lane.Start(() => gate.Disk.Fills.Remove(key));
        }
        catch (DiskFault)
        {
            // The filesystem's own checks report the disk.
        }
    }

    private async Task<bool> HasEndedAsync(FillKey key, DiskLane lane)
    {
        var fills = gate.Disk.Fills;
        if (await lane.Start(() => fills.FindDirectory(key)) is not { } directory)
            return false;

        // The update that starts a fill has the fill's id.
        var state = await FileQuery.AskAsync(
            gate,
            FileQuery.For(gate, directory, key.File, new Kernel.OpenId(key.Fill))
        );
        return state
                is { IsDeletionPaused: false, Verdicts: [FstProtocol.Ownership.Keep or FstProtocol.Ownership.GivenUp] }
            && state.File?.Content.Fills.Any(fill => fill.Id == key.Fill) == false;
    }
}
