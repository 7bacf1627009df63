namespace Eos.Kv;

/// <summary>
/// Whether a member still fetches a snapshot, so that the log after it must stay: for as long as it gets further,
/// whatever the size. One that only asks again and again must not make the log grow for ever. Any thread may ask.
/// </summary>
/// <param name="hold">How long nobody may read.</param>
internal sealed class ExportHold(TimeSpan hold, Func<TimeSpan> clock)
{
    /// <summary>So many holds without a further byte are allowed: the member builds its state after the last.</summary>
    private const int HoldsInPlace = 60;

    private volatile Reading? _last;

    private sealed record Reading(TimeSpan At, ulong Furthest, TimeSpan Moved);

    public bool IsHeld => _last is { } last && clock() - last.At < hold && clock() - last.Moved < hold * HoldsInPlace;

    /// <summary>There is another snapshot.</summary>
    public void Begin() => _last = new Reading(clock(), 0, clock());

    public void Read(ulong offset) =>
        _last =
            _last is { } last && offset <= last.Furthest
                ? last with
                {
                    At = clock(),
                }
                : new Reading(clock(), offset, clock());
}
