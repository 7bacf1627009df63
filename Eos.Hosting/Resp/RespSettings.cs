using System.ComponentModel;
using Akka.Configuration;
using Eos.Host.Callers;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host.Resp;

/// <summary>The settings of the Redis endpoint, from <c>eos.resp</c>. Sizes are in bytes.</summary>
/// <param name="Bind">The address to listen on.</param>
/// <param name="Port">The port to listen on, or 0 for any free port.</param>
/// <param name="Limits">The size limits of one request.</param>
/// <param name="Password">The password that clients must supply, or empty for none.</param>
/// <param name="PasswordFile">A password file of mode 0400, or empty to use the inline password.</param>
/// <param name="RequirePasswordForLocalhost">Whether local clients must also authenticate.</param>
/// <param name="Tls">The TLS settings, or null for unencrypted connections.</param>
/// <param name="Open">Whether remote clients are accepted even if no password is set.</param>
/// <param name="MaxClients">The max number of concurrent connections.</param>
/// <param name="BacklogCommands">The max number of pending requests per connection.</param>
/// <param name="BacklogBytes">The max memory for one connection's pending requests and replies.</param>
/// <param name="BacklogTotal">
/// The max memory for the requests and replies of all connections. Half is for replies larger than
/// <paramref name="QuestionBytes"/>.
/// </param>
/// <param name="EntryCommands">The max number of a connection's consecutive writes in one log entry.</param>
/// <param name="EntryBytes">The max size of a log entry, unless a single write is larger.</param>
/// <param name="EntryMost">The max size of a transaction.</param>
/// <param name="FlushMost">The max amount that one log entry of a FLUSHALL removes.</param>
/// <param name="QuestionCommands">The max number of a connection's consecutive reads in one query.</param>
/// <param name="QuestionBytes">The max size of a query's replies. Reads that do not fit are resubmitted.</param>
/// <param name="ReplyMost">The max size of one reply.</param>
/// <param name="ReadsInFlight">The max number of concurrent queries per connection.</param>
/// <param name="PushQueue">The max size of a subscriber's queued messages before it is disconnected.</param>
/// <param name="ChannelBytes">The max memory for the channel names of one subscriber.</param>
/// <param name="WriteTimeout">The time after which a client that reads no replies is disconnected.</param>
/// <param name="IdleTimeout">The time after which an idle client is disconnected, or 0 for never.</param>
/// <param name="CheckInterval">The interval between checks for lost leadership and idle clients.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RespSettings(
    string Bind,
    int Port,
    RespLimits Limits,
    string Password,
    string PasswordFile,
    bool RequirePasswordForLocalhost,
    RespTlsSettings? Tls,
    bool Open,
    int MaxClients,
    int BacklogCommands,
    long BacklogBytes,
    long BacklogTotal,
    int EntryCommands,
    long EntryBytes,
    long EntryMost,
    ClearBounds FlushMost,
    int QuestionCommands,
    long QuestionBytes,
    long ReplyMost,
    int ReadsInFlight,
    long PushQueue,
    long ChannelBytes,
    TimeSpan WriteTimeout,
    TimeSpan IdleTimeout,
    TimeSpan CheckInterval
)
{
    /// <summary>The budget that the endpoint's connections count toward.</summary>
    internal ConnectionBudget Connections { get; init; } = ConnectionBudget.OfProcess;

    /// <summary>Whether a free port is used instead if the configured port is in use.</summary>
    internal bool HasPortFallback { get; init; }

    private const int MaxUnauthenticatedArguments = 10;
    private const int StrangersBytes = 16 << 10;

    /// <summary>
    /// The request limits for unauthenticated clients. They suffice for authentication, and a client that exceeds them
    /// is disconnected.
    /// </summary>
    public RespLimits Strangers =>
        new(
            Math.Min(Limits.BulkBytes, StrangersBytes),
            MaxUnauthenticatedArguments,
            Math.Min(Limits.CommandBytes, StrangersBytes),
            Math.Min(Limits.InlineBytes, StrangersBytes),
            StrangersBytes
        );

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static RespSettings From(Settings s)
    {
        var wanted = RespTlsSettings.From(s.Section("ssl"));
        var tls = s.Flag("enable-ssl") ? wanted : null;
        var settings = new RespSettings(
            s.Text("bind"),
            s.Int("port"),
            RespLimits.From(s),
            s.Text("password"),
            s.Text("password-file"),
            s.Flag("require-password-for-localhost"),
            tls,
            s.Flag("open"),
            s.Int("max-clients"),
            s.Int("backlog-commands"),
            s.Bytes("backlog-bytes"),
            s.Bytes("backlog-total"),
            s.Int("entry-commands"),
            s.Bytes("entry-bytes"),
            s.Bytes("max-transaction"),
            new ClearBounds((ulong)s.Int("flush-rows"), (ulong)s.Bytes("flush-bytes")),
            s.Int("query-commands"),
            s.Bytes("query-bytes"),
            s.Bytes("max-reply"),
            s.Int("reads-in-flight"),
            s.Bytes("push-queue"),
            s.Bytes("channel-bytes"),
            s.Duration("write-timeout"),
            s.Duration("idle-timeout"),
            s.Duration("check-interval")
        )
        {
            HasPortFallback = s.Flag("port-fallback"),
        };
        Must(settings.Port is >= 0 and <= 65535, $"port is {settings.Port}: 0 .. 65535");
        Must(settings.MaxClients >= 1, "max-clients: 1 ..");
        Must(settings.BacklogCommands >= 1, "backlog-commands: 1 ..");
        Must(settings.BacklogBytes >= 64 << 10, "backlog-bytes: 64 KiB ..");
        Must(
            settings.BacklogTotal >= 2 * settings.BacklogBytes && settings.BacklogTotal >= 2 * settings.ReplyMost,
            "backlog-total: twice backlog-bytes and max-reply .."
        );
        Must(settings.EntryCommands is >= 1 and <= 100_000, "entry-commands: 1 .. 100000");
        Must(settings.EntryBytes is >= 1024 and <= 2 << 20, "entry-bytes: 1 KiB .. 2 MiB");
        Must(
            settings.EntryMost >= settings.EntryBytes && settings.EntryMost <= 3 << 20,
            "max-transaction: entry-bytes .. 3 MiB"
        );
        Must(settings.FlushMost.Rows is >= 1 and <= 1_000_000, "flush-rows: 1 .. 1000000");
        Must(settings.FlushMost.Bytes is >= 64 << 10 and <= 1 << 30, "flush-bytes: 64 KiB .. 1 GiB");
        Must(settings.QuestionCommands is >= 1 and <= 100_000, "query-commands: 1 .. 100000");
        Must(settings.QuestionBytes >= 2 << 20, "query-bytes: 2 MiB ..");
        Must(
            settings.ReplyMost >= settings.QuestionBytes && settings.ReplyMost is >= 16 << 20 and <= 1 << 30,
            "max-reply: 16 MiB and query-bytes .. 1 GiB"
        );
        Must(settings.ChannelBytes >= 4 << 10, "channel-bytes: 4 KiB ..");
        Must(settings.ReadsInFlight >= 1, "reads-in-flight: 1 ..");
        Must(settings.PushQueue >= 64 << 10, "push-queue: 64 KiB ..");
        Must(settings.WriteTimeout >= TimeSpan.FromMilliseconds(100), "write-timeout: 100ms ..");
        Must(settings.IdleTimeout >= TimeSpan.Zero, "idle-timeout: 0s ..");
        Must(settings.CheckInterval >= TimeSpan.FromMilliseconds(10), "check-interval: 10ms ..");
        return settings;
    }

    private static void Must(bool holds, string rule)
    {
        if (!holds)
            throw new ConfigurationException($"eos.resp.{rule}");
    }
}
