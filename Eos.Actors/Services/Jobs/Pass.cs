using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>How far a service has come with one source. Mutable; belongs to one <see cref="ServiceRun"/>.</summary>
internal sealed class Pass
{
    /// <summary>A pass that achieves nothing takes at most a tenth of the time.</summary>
    private const int RestFactor = 10;

    private Instant _begun;
    private Instant? _ended;
    private TimeSpan _rest;
    private bool _mayRest;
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
        Report = new PassReport(stored.Seen, 0, 0, Deferred: 1); // what the jobs of the last master came to is unknown
    }

    /// <summary>As the service has named it last.</summary>
    public Source Source { get; set; }

    /// <summary>The source as it was when the pass began; null: none is under way.</summary>
    public Source? Begun { get; private set; }

    /// <summary>Where the next page begins; null: all are read.</summary>
    public byte[]? Cursor { get; set; }

    public bool IsReading { get; set; }

    /// <summary>It has a row in the group.</summary>
    public bool IsStored { get; set; }

    public Instant StoredAt { get; set; }

    /// <summary>Items of the page that have no plan yet.</summary>
    public Queue<SourceItem> Waiting { get; } = new();

    /// <summary>A job that waits for room.</summary>
    public (SourceItem Item, Job Job)? Held { get; set; }

    /// <summary>Batches of jobs.</summary>
    public int Running { get; set; }

    public PassReport Report { get; set; }

    public Tally Tally { get; private set; } = new([]);

    public Dictionary<string, long> LastCounts { get; private set; } = [];

    /// <summary>Those of the last pass; before one has ended, what the first has counted so far.</summary>
    public Dictionary<string, long> Counts => _ended is null ? Tally.Counts : LastCounts;

    public bool IsUnderWay => Begun is not null;

    public bool IsFinished =>
        IsUnderWay && Cursor is null && !IsReading && Waiting.Count == 0 && Held is null && Running == 0;

    /// <summary>Items that are still to be looked at, as far as that is known.</summary>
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

    public bool IsDue(Instant now)
    {
        var interval = _wasEmpty && Source.QuietInterval > Source.Interval ? Source.QuietInterval : Source.Interval;
        if (Source.ShorterInterval?.Invoke(Report.Seen) is { } shorter && shorter < interval)
            interval = shorter;
        var pause = _mayRest && _rest > interval ? _rest : interval;
        return !IsUnderWay && (_isWoken || _ended is not { } ended || (now - ended).Duration() >= pause);
    }

    /// <summary>The source has so many new items: the next pass waits for no interval.</summary>
    public void Wake(ulong items = 0)
    {
        _isWoken = true;
        _expected += items;
    }

    /// <summary>
    /// The next pass waits only for its interval. One that is under way may be slow because it waits for a lost node.
    /// </summary>
    public void EndRest() => _mayRest = false;

    public void Begin(Instant now)
    {
        Begun = Source;
        Cursor = [];
        Tally = new Tally([]);
        Report = default;
        _begun = now;
        _mayRest = true;
        _isWoken = false;
        _expected = Source.Size > 0 ? Source.Size : _expected;
    }

    public void End(Instant now)
    {
        Begun = null;
        LastCounts = Tally.Counts;
        _ended = now;
        _wasEmpty = Report.Seen == 0;
        _rest = Report.Done == 0 ? (now - _begun) * RestFactor : TimeSpan.Zero;
        _expected = Report.Deferred + (_isWoken ? _expected - Math.Min(_expected, Report.Seen) : 0);
    }
}
