using System.ComponentModel;
using Akka.Configuration;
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
        var settings = new KvClientSettings(
            s.Bytes("batch-size"),
            s.Duration("timeout"),
            s.Duration("max-timeout"),
            s.Duration("pause"),
            s.Duration("tick")
        );
        JournalSettings.Must(
            settings.BatchBytes is >= 1 << 10 and <= 1 << 21,
            "client.batch-size must be 1 KiB .. 2 MiB"
        );
        JournalSettings.Must(
            settings.Patience >= TimeSpan.FromMilliseconds(10) && settings.Patience <= settings.MostPatience,
            "client.timeout must be 10ms .. max-timeout"
        );
        JournalSettings.Must(settings.Pause >= TimeSpan.FromMilliseconds(1), "client.pause must be at least 1ms");
        JournalSettings.Must(settings.Tick >= TimeSpan.FromMilliseconds(1), "client.tick must be at least 1ms");
        return settings;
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
        var settings = new SessionSettings(s.Duration("duration"), s.Duration("renew-interval"), clockDrift);
        JournalSettings.Must(
            settings.Renewal >= TimeSpan.FromMilliseconds(10),
            "session.renew-interval must be at least 10ms"
        );
        JournalSettings.Must(
            settings.Duration >= 2 * settings.Renewal && settings.Duration <= TimeSpan.FromMinutes(10),
            "session.duration must be two renew-intervals .. 10min"
        );
        return settings;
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
        var settings = new JournalSettings(
            (int)s.Bytes("entry-size"),
            (int)s.Bytes("max-write"),
            (int)s.Bytes("page-size"),
            (int)s.Bytes("chunk-size"),
            s.Int("chunks-in-flight"),
            s.Duration("timeout")
        );
        Must(settings.EntryBytes is >= 1 << 10 and <= 1 << 20, "entry-size must be 1 KiB .. 1 MiB");
        Must(
            settings.MostBytes >= settings.EntryBytes && settings.MostBytes <= 1 << 20,
            "max-write must be entry-size .. 1 MiB"
        );
        Must(settings.PageBytes is >= 1 << 10 and <= 1 << 20, "page-size must be 1 KiB .. 1 MiB");
        Must(settings.ChunkBytes is >= 1 << 10 and <= 1 << 20, "chunk-size must be 1 KiB .. 1 MiB");
        Must(settings.ChunksInFlight is >= 1 and <= 64, "chunks-in-flight must be 1 .. 64");
        Must(settings.Patience >= TimeSpan.FromSeconds(1), "timeout must be at least 1s");
        return settings;
    }

    internal static void Must(bool holds, string law)
    {
        if (!holds)
            throw new ConfigurationException($"eos.journal.{law}");
    }
}
