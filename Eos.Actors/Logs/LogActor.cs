using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using static Eos.Logs.LogProtocol;

namespace Eos.Logs;

/// <summary>
/// Buffers this node's latest log lines, and gets or sets the log level. Lines that are not buffered are still written
/// to the log. Path: <c>/user/log</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class LogActor : ReceiveActor
{
    /// <summary>The max number of characters in a response.</summary>
    private const int MaxResponseLength = 200_000;

    private LogState _state;

    /// <param name="place">The node's <c>host:port</c>.</param>
    /// <param name="name">The node's name, which may be empty.</param>
    public LogActor(string place, string name, IReadOnlySet<string> roles, LogSettings settings, IClock clock)
    {
        _state = LogState.Create(ToSeverity(LogLevels.AtStart(Context.System)));
        Receive<LogEvent>(e =>
        {
            var line = LineOf(ConnectionFailures.Shorten(RoutineLines.Lower(e)));
            var isHidden = line.Severity == Severity.Debug && _state.Level != Severity.Debug;
            if (!isHidden && !LogRules.IsNoise(line.Source, e.Message.ToString() ?? ""))
                _state = _state.Add(line, settings.Lines);
        });
        Receive<LogProtocol.IQuestion>(
            q => !LogRules.IsMeant(q.Node, place, name, roles, Sender.Path.Address.HasLocalScope),
            _ => Sender.Tell(new NotMeant(place))
        );
        Receive<AskLevel>(_ => Sender.Tell(new Level(place, name, _state.Level)));
        Receive<SetLevel>(set =>
        {
            _state = _state with
            {
                Level = set.Severity,
                Ignored =
                [
                    .. set.Ignored.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries),
                ],
            };
            Context.System.EventStream.Publish(new LogLevels.Changed(LevelOf(set.Severity)));
            LogLevels.Listen(Context.System.EventStream, Self, LevelOf(set.Severity));
            Context.GetLogger().Warning("the log level is now {0}", set.Severity.Word());
            Sender.Tell(new Level(place, name, set.Severity));
        });
        Receive<Read>(read =>
            Sender.Tell(new Lines(place, _state.Find(clock.Now - read.Age, read.Least, read.Word, MaxResponseLength)))
        );
    }

    public static Props Props(
        string place,
        string name,
        IReadOnlySet<string> roles,
        LogSettings settings,
        IClock clock
    ) => Akka.Actor.Props.Create(() => new LogActor(place, name, roles, settings, clock));

    protected override void PreStart() =>
        LogLevels.Listen(Context.System.EventStream, Self, LogLevels.AtStart(Context.System));

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private static LogLine LineOf(LogEvent e)
    {
        var text = e.Cause is null
            ? e.Message.ToString() ?? ""
            : $"{e.Message}: {e.Cause.GetType().Name}: {e.Cause.Message}";
        return new LogLine(
            Instant.From(new DateTimeOffset(e.Timestamp.ToUniversalTime())),
            ToSeverity(e.LogLevel()),
            e.LogSource,
            text.Length > LogLine.Longest ? text[..LogLine.Longest] + "…" : text
        );
    }

    private static Severity ToSeverity(LogLevel level) =>
        level switch
        {
            LogLevel.DebugLevel => Severity.Debug,
            LogLevel.InfoLevel => Severity.Info,
            LogLevel.WarningLevel => Severity.Warning,
            _ => Severity.Error,
        };

    /// <summary>Maps a severity to one of Akka's levels, which end at Error.</summary>
    private static LogLevel LevelOf(Severity severity) =>
        severity switch
        {
            Severity.Debug => LogLevel.DebugLevel,
            Severity.Info or Severity.Notice => LogLevel.InfoLevel,
            Severity.Warning => LogLevel.WarningLevel,
            _ => LogLevel.ErrorLevel,
        };
}
