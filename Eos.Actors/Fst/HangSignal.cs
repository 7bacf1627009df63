namespace Eos.Fst;

/// <summary>
/// Tells those who wait for a disk that it hangs. Its calls cannot be interrupted, but their clients can go elsewhere.
/// Only the filesystem's actor sets the state; any thread may read it.
/// </summary>
[System.Diagnostics.CodeAnalysis.SuppressMessage("Design", "CA1001", Justification = "It has no timer to dispose")]
internal sealed class HangSignal
{
    private volatile CancellationTokenSource _source = new();

    /// <summary>A token that is canceled when the disk hangs, or already canceled if it does.</summary>
    public CancellationToken Token => _source.Token;

    public void Set(bool isHung)
    {
        if (isHung)
            _ = _source.CancelAsync();
        else if (_source.IsCancellationRequested)
            _source = new();
    }
}
