using System.ComponentModel;
using Settings = Eos.Kernel.Settings;

namespace Eos.Journal;

/// <summary>The settings of a node's metadata store client: <c>eos.journal.client</c>.</summary>
/// <param name="BatchBytes">The max size of a message, unless a single request is larger.</param>
/// <param name="Patience">The initial timeout for a request to another node. It doubles with each retry.</param>
/// <param name="MostPatience">The max value of that timeout.</param>
/// <param name="Pause">The delay before retrying a request that no member could accept.</param>
/// <param name="Tick">The timer resolution for these times.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record KvClientSettings(
    long BatchBytes,
    TimeSpan Patience,
    TimeSpan MostPatience,
    TimeSpan Pause,
    TimeSpan Tick
)
{
    public static KvClientSettings From(Settings s)
    {
        var maxTimeout = s.Duration("max-timeout");
        return new KvClientSettings(
            s.Bytes("batch-size", 1 << 10, 2 << 20),
            s.Duration("timeout", TimeSpan.FromMilliseconds(10), maxTimeout, "at most max-timeout"),
            maxTimeout,
            s.Duration("pause", TimeSpan.FromMilliseconds(1)),
            s.Duration("tick", TimeSpan.FromMilliseconds(1))
        );
    }

    /// <summary>Returns the timeout for the given attempt, counted from 1.</summary>
    public TimeSpan PatienceAt(int sending)
    {
        var time = Patience * Math.Pow(2, Math.Min(sending - 1, 16));
        return time < MostPatience ? time : MostPatience;
    }
}

/// <summary>The settings of a node's session: <c>eos.journal.session</c>.</summary>
/// <param name="Duration">How long the session lasts without a renewal.</param>
/// <param name="Renewal">The interval between renewals.</param>
/// <param name="ClockDrift">The max fraction by which a leader's clock runs faster, from <c>eos.raft</c>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SessionSettings(TimeSpan Duration, TimeSpan Renewal, double ClockDrift)
{
    public static SessionSettings From(Settings s, double clockDrift)
    {
        var renewal = s.Duration("renew-interval", TimeSpan.FromMilliseconds(10));
        return new SessionSettings(
            s.Duration("duration", 2 * renewal, TimeSpan.FromMinutes(10), "at least twice renew-interval"),
            renewal,
            clockDrift
        );
    }

    /// <summary>How long a lease can be relied on after its request was sent, allowing for clock drift.</summary>
    public TimeSpan Believed => Duration / (1 + 2 * ClockDrift);
}

/// <summary>The settings of the Akka.Persistence plugins: <c>eos.journal</c>.</summary>
/// <param name="EntryBytes">The max size of an actor's events per log entry, except in an atomic write.</param>
/// <param name="MostBytes">The max size of an atomic write. Larger writes are rejected.</param>
/// <param name="PageBytes">The size of the events that a recovery reads at a time.</param>
/// <param name="ChunkBytes">The size of the chunks into which a snapshot is split.</param>
/// <param name="ChunksInFlight">The max number of chunks of one snapshot in flight.</param>
/// <param name="Patience">The timeout for a recovery, a deletion or a snapshot.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record JournalSettings(
    int EntryBytes,
    int MostBytes,
    int PageBytes,
    int ChunkBytes,
    int ChunksInFlight,
    TimeSpan Patience
)
{
    public static JournalSettings From(Settings s)
    {
        var entrySize = s.Bytes("entry-size", 1 << 10, 1 << 20);
        return new JournalSettings(
            (int)entrySize,
            (int)s.Bytes("max-write", entrySize, 1 << 20, "at least entry-size"),
            (int)s.Bytes("page-size", 1 << 10, 1 << 20),
            (int)s.Bytes("chunk-size", 1 << 10, 1 << 20),
            s.Int("chunks-in-flight", 1, 64),
            s.Duration("timeout", TimeSpan.FromSeconds(1))
        );
    }
}
