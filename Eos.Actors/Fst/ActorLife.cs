namespace Eos.Fst;

/// <summary>
/// Whether a filesystem's actor runs. What is sent to one that has failed is lost until it is started again, so nobody
/// should wait for an answer. The actor changes it; any thread reads it.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "It has no timer to dispose")]
internal sealed class ActorLife
{
    private volatile CancellationTokenSource _present = new();

    /// <summary>Is cancelled when the actor stops, and at once while it is stopped.</summary>
    public CancellationToken End => _present.Token;

    /// <summary>An actor that has failed may have left jobs here. The next one boots when they are done.</summary>
    public DiskLane Lane { get; } = new();

    public void NoteStart()
    {
        if (_present.IsCancellationRequested)
            _present = new();
    }

    /// <summary>Those who wait go on elsewhere, not in the actor's turn.</summary>
    public void NoteStop() => _ = _present.CancelAsync();
}
