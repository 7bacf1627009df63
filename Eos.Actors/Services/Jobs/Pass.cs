using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Tracks a service's progress through one source. Mutable; owned by one <see cref="ServiceRun"/>.</summary>
internal sealed class Pass
{
    /// <summary>The pause after a pass that completes no job, as a multiple of that pass's duration.</summary>
    private const int BackoffFactor = 10;

    private Instant _begun;
    private Instant? _ended;
    private TimeSpan _backoff;
    private bool _mayBackOff;
    private bool _isWoken;
    private bool _wasEmpty;
    private ulong _expected;

    public Pass(Source source, PassRecord? stored, Instant now)
    {
        Source = source;
        if (stored is null)
        {
            _ended = source.StartsLate ? now : null;
            return;
        }

        _ended = stored.Ended == 0 ? null : Instant.Epoch + TimeSpan.FromSeconds(stored.Ended);
        LastCounts = stored.LastCounts;
        IsStored = true;
        Report = new PassReport(stored.Seen, 0, 0, 0);
        if (stored.Cursor is null)
            return;

        Begin(now);
        Cursor = stored.Cursor;
        Tally = new Tally(stored.Counts);
        Report = new PassReport(stored.Seen, 0, 0, Deferred: 1); // The last master's job results are unknown.
    }

    /// <summary>The source as the service last listed it.</summary>
    public Source Source { get; set; }

    /// <summary>The source as it was when the current pass began, or null if no pass is running.</summary>
    public Source? SourceAtStart { get; private set; }

    /// <summary>The start of the next page, or null if all pages have been read.</summary>
    public byte[]? Cursor { get; set; }

    public bool IsReading { get; set; }

    /// <summary>Whether the pass has a row in the metadata store.</summary>
    public bool IsStored { get; set; }

    public Instant StoredAt { get; set; }

    /// <summary>The items of the current page that have not been planned yet.</summary>
    public Queue<SourceItem> Waiting { get; } = new();

    /// <summary>A planned job that is waiting for a free slot.</summary>
    public (SourceItem Item, Job Job)? Held { get; set; }

    /// <summary>The number of running job batches.</summary>
    public int Running { get; set; }

    public PassReport Report { get; set; }

    public Tally Tally { get; private set; } = new([]);

    public Dictionary<string, long> LastCounts { get; private set; } = [];

    /// <summary>The counts of the last completed pass or, until there is one, of the first pass so far.</summary>
    public Dictionary<string, long> Counts => _ended is null ? Tally.Counts : LastCounts;

    public bool IsUnderWay => SourceAtStart is not null;

    public bool IsFinished =>
        IsUnderWay && Cursor is null && !IsReading && Waiting.Count == 0 && Held is null && Running == 0;

    /// <summary>The estimated number of items that remain to be processed.</summary>
    public ulong Queued =>
        Math.Max(
            Source.Files is FileSource.Walk ? 0 : (ulong)Waiting.Count,
            _expected - Math.Min(_expected, Report.Seen)
        );

    public PassRecord Record =>
        new()
        {
            Cursor = IsUnderWay ? Cursor : null,
            Seen = Report.Seen,
            Ended = _ended?.Seconds ?? 0,
            Counts = IsUnderWay ? Tally.Counts : [],
            LastCounts = LastCounts,
        };

    /// <summary>The pause that was due before the current pass.</summary>
    public TimeSpan LastPause { get; private set; }

    private TimeSpan Pause
    {
        get
        {
            var interval = _wasEmpty && Source.QuietInterval > Source.Interval ? Source.QuietInterval : Source.Interval;
            if (Source.ShorterInterval?.Invoke(Report.Seen) is { } shorter && shorter < interval)
                interval = shorter;
            return _mayBackOff && _backoff > interval ? _backoff : interval;
        }
    }

    public bool IsDue(Instant now) =>
        !IsUnderWay && (_isWoken || _ended is not { } ended || (now - ended).Duration() >= Pause);

    /// <summary>
    /// Checks whether to begin early, together with another walk: if it is due within half of the shorter pause.
    /// </summary>
    public bool JoinsWalk(Instant now, TimeSpan otherPause) =>
        !IsUnderWay
        && Source.Files is FileSource.Walk
        && _ended is { } ended
        && Pause - (now - ended).Duration() <= (otherPause < Pause ? otherPause : Pause) / 2;

    /// <summary>Counts the result of a job.</summary>
    public void Count(JobResult result, bool isTransient) =>
        Report = (result.Failure, isTransient) switch
        {
            (null, _) => Report with { Done = Report.Done + 1 },
            (_, true) => Report with { Deferred = Report.Deferred + 1 },
            _ => Report with { Failed = Report.Failed + 1 },
        };

    /// <summary>Signals that the source has new items, so that the next pass starts without waiting.</summary>
    public void Wake(ulong items = 0)
    {
        _isWoken = true;
        _expected += items;
    }

    /// <summary>
    /// Cancels the back-off before the next pass, since a running pass may be slow only because a node is offline.
    /// </summary>
    public void CancelBackoff() => _mayBackOff = false;

    public void Begin(Instant now)
    {
        LastPause = Pause;
        SourceAtStart = Source;
        Cursor = [];
        Tally = new Tally([]);
        Report = default;
        _begun = now;
        _mayBackOff = true;
        _isWoken = false;
        _expected = Source.Size > 0 ? Source.Size : _expected;
    }

    public void End(Instant now)
    {
        SourceAtStart = null;
        LastCounts = Tally.Counts;
        _ended = now;
        _wasEmpty = Report.Seen == 0;
        _backoff = Report.Done == 0 ? (now - _begun) * BackoffFactor : TimeSpan.Zero;
        _expected = Report.Deferred + (_isWoken ? _expected - Math.Min(_expected, Report.Seen) : 0);
    }
}
