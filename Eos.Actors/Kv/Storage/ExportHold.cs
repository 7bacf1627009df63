namespace Eos.Kv;

/// <summary>
/// Tracks whether a member is still fetching a snapshot, so that the log after it is retained. The hold lasts while the
/// transfer makes progress; retries alone cannot extend it forever. Any thread may query it.
/// </summary>
/// <param name="hold">The max time between reads.</param>
internal sealed class ExportHold(TimeSpan hold, Func<TimeSpan> clock)
{
    /// <summary>
    /// The max number of hold periods without progress. After the last byte, the member still has to build its state.
    /// </summary>
    private const int MaxHoldsWithoutProgress = 60;

    private volatile ReadProgress? _last;

    private sealed record ReadProgress(TimeSpan At, ulong Furthest, TimeSpan Moved);

    public bool IsHeld =>
        _last is { } last && clock() - last.At < hold && clock() - last.Moved < hold * MaxHoldsWithoutProgress;

    /// <summary>Starts the hold for a new snapshot.</summary>
    public void Begin() => _last = new ReadProgress(clock(), 0, clock());

    public void Read(ulong offset) =>
        _last =
            _last is { } last && offset <= last.Furthest
                ? last with
                {
                    At = clock(),
                }
                : new ReadProgress(clock(), offset, clock());
}
