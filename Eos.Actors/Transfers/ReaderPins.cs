using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Holds the <see cref="PinnedStripes">pins</see> of one reader at the locations of its file. A location that cannot
/// pin its stripe is read without a pin.
/// </summary>
internal sealed class ReaderPins : IAsyncDisposable
{
    private readonly CancellationTokenSource _closed = new();
    private readonly Task<IDisposable?>[] _pins;

    /// <param name="timeout">The max time that <see cref="Ready"/> waits for a location.</param>
    public ReaderPins(IPeers peers, IFilesystemGate gate, IEnumerable<ChainGrant> places, TimeSpan timeout)
    {
        _pins = [.. places.Select(place => PinAsync(peers, gate, place, _closed.Token))];
        Ready = Task.WhenAll(_pins).WaitAsync(timeout).WhenEndedAsync();
    }

    /// <summary>A task that completes when all locations have responded or the timeout expires.</summary>
    public Task Ready { get; }

    /// <summary>Checks whether a read needs pins. A file of one stripe group is in memory and needs none.</summary>
    public static bool AreNeededFor(Capability capability) =>
        capability is { Operation: CapabilityOperation.Read, Content: { Layout.IsCoded: true, Size: { } size } }
        && (long)size > StripeGeometry.Of(capability.Content.Layout, size).GroupSize;

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        foreach (var pin in _pins)
            (await pin)?.Dispose();
        _closed.Dispose();
    }

    private static async Task<IDisposable?> PinAsync(
        IPeers peers,
        IFilesystemGate gate,
        ChainGrant place,
        CancellationToken cancel
    )
    {
        try
        {
            return place.Place.Fs == gate.Id
                ? gate.Meter.Pins.Add(gate.Disk, place)
                : await peers.PinAsync(place, cancel);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return null;
        }
    }
}
