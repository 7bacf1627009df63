using System.ComponentModel;
using Akka.Configuration;
using Eos.Host.Callers;
using Eos.Host.Http;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host.Resp;

/// <summary>The settings of the Redis endpoint, from <c>eos.resp</c>. Sizes are in bytes.</summary>
/// <param name="Bind">The address to listen on.</param>
/// <param name="Port">The port to listen on, or 0 for any free port.</param>
/// <param name="Limits">The size limits of one request.</param>
/// <param name="Password">The password that clients must supply, or empty for none.</param>
/// <param name="PasswordFile">A password file of mode 0400, or empty to use the inline password.</param>
/// <param name="RequirePasswordForLocalhost">Whether local clients must also authenticate.</param>
/// <param name="Tls">The TLS settings, or null if the port also accepts clients without TLS.</param>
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
    internal ConnectionBudget Connections { get; init; } = ConnectionBudget.ProcessWide;

    /// <summary>Whether a free port is used instead if the configured port is in use.</summary>
    internal bool HasPortFallback { get; init; }

    /// <summary>Decides which clients may connect without TLS.</summary>
    internal NetworkGuard Network { get; init; } = new();

    /// <summary>Returns the node's certificate, or null. It is offered if there is no <see cref="Tls"/>.</summary>
    internal Func<ServerCertificate?> NodeCertificate { get; init; } = () => null;

    /// <summary>Whether the node has applied <c>eos network protect-redis</c> in an earlier run.</summary>
    internal bool IsProtected { get; init; }

    /// <summary>Stores <see cref="IsProtected"/>, because the port opens before the node knows the policy.</summary>
    internal Action SaveProtection { get; init; } = () => { };

    /// <inheritdoc cref="RespTlsSettings.HandshakeTimeout"/>
    internal TimeSpan HandshakeTimeout { get; init; }

    private const int MaxUnauthenticatedArguments = 10;
    private const int MaxUnauthenticatedBytes = 16 << 10;

    /// <summary>
    /// The request limits for unauthenticated clients. They suffice for authentication, and a client that exceeds them
    /// is disconnected.
    /// </summary>
    public RespLimits Strangers =>
        new(
            Math.Min(Limits.BulkBytes, MaxUnauthenticatedBytes),
            MaxUnauthenticatedArguments,
            Math.Min(Limits.CommandBytes, MaxUnauthenticatedBytes),
            Math.Min(Limits.InlineBytes, MaxUnauthenticatedBytes),
            MaxUnauthenticatedBytes
        );

    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static RespSettings From(Settings s)
    {
        var wanted = RespTlsSettings.From(s.Section("ssl"));
        var tls = s.Flag("enable-ssl") ? wanted : null;
        var backlogBytes = s.Bytes("backlog-bytes", 64 << 10);
        var entryBytes = s.Bytes("entry-bytes", 1 << 10, 2 << 20);
        var queryBytes = s.Bytes("query-bytes", 2 << 20);
        var maxReply = s.Bytes("max-reply", Math.Max(16 << 20, queryBytes), 1 << 30, "at least query-bytes");
        return new RespSettings(
            s.Text("bind"),
            s.Port("port"),
            RespLimits.From(s),
            s.Text("password"),
            s.Text("password-file"),
            s.Flag("require-password-for-localhost"),
            tls,
            s.Flag("open"),
            s.Int("max-clients", 1),
            s.Int("backlog-commands", 1),
            backlogBytes,
            s.Bytes(
                "backlog-total",
                2 * Math.Max(backlogBytes, maxReply),
                note: "twice the larger of backlog-bytes and max-reply"
            ),
            s.Int("entry-commands", 1, 100_000),
            entryBytes,
            s.Bytes("max-transaction", entryBytes, 3 << 20, "at least entry-bytes"),
            new ClearBounds((ulong)s.Int("flush-rows", 1, 1_000_000), (ulong)s.Bytes("flush-bytes", 64 << 10, 1 << 30)),
            s.Int("query-commands", 1, 100_000),
            queryBytes,
            maxReply,
            s.Int("reads-in-flight", 1),
            s.Bytes("push-queue", 64 << 10),
            s.Bytes("channel-bytes", 4 << 10),
            s.Duration("write-timeout", TimeSpan.FromMilliseconds(100)),
            s.Duration("idle-timeout", TimeSpan.Zero),
            s.Duration("check-interval", TimeSpan.FromMilliseconds(10))
        )
        {
            HasPortFallback = s.Flag("port-fallback"),
            HandshakeTimeout = wanted.HandshakeTimeout,
        };
    }
}
