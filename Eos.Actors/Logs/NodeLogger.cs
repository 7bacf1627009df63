using System.ComponentModel;
using Akka.Actor;
using Akka.Event;

namespace Eos.Logs;

/// <summary>
/// Writes the log to standard output, with a min level that can change at run time. Akka's own level cannot change,
/// because every actor keeps the level that it was created with. So Akka's level stays at DEBUG, and each listener
/// subscribes only to the levels that it needs.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeLogger : DefaultLogger
{
    private LogLevel _minLevel;

    public NodeLogger() => _minLevel = LogLevels.AtStart(Context.System);

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case LogLevels.Changed changed:
                _minLevel = changed.Least;
                LogLevels.Listen(Context.System.EventStream, Self, _minLevel);
                return true;
            case LogEvent e when e.LogLevel() < _minLevel:
                // Akka subscribes loggers to all levels from its own upward, so narrow the subscription again.
                LogLevels.Listen(Context.System.EventStream, Self, _minLevel);
                return true;
            case LogEvent e
                when e.LogLevel() > LogLevel.DebugLevel && LogRules.IsNoise(e.LogSource, e.Message.ToString() ?? ""):
                return true;
            case LogEvent e:
                var shortened = ConnectionFailures.Shorten(RoutineLines.Lower(e));
                return shortened.LogLevel() < _minLevel || base.Receive(shortened);
            default:
                return base.Receive(message);
        }
    }

    protected override void PreStart()
    {
        base.PreStart();
        Context.System.EventStream.Subscribe(Self, typeof(LogLevels.Changed));
    }
}

/// <summary>Reads and applies a node's min log level.</summary>
internal static class LogLevels
{
    private static readonly LogLevel[] All =
    [
        LogLevel.DebugLevel,
        LogLevel.InfoLevel,
        LogLevel.WarningLevel,
        LogLevel.ErrorLevel,
    ];

    /// <summary>Published on the event stream when the log level changes.</summary>
    public sealed record Changed(LogLevel Least);

    public static LogLevel AtStart(ActorSystem system) =>
        LogSettings.From(new Kernel.Settings(system.Settings.Config, "eos.log")).Level is { Length: > 0 } level
            ? Logging.LogLevelFor(level)
            : system.EventStream.LogLevel;

    /// <summary>Subscribes the listener to the given level and higher ones, and to no others.</summary>
    public static void Listen(EventStream stream, IActorRef listener, LogLevel least)
    {
        foreach (var level in All)
        {
            if (level >= least)
                stream.Subscribe(listener, level.ClassFor());
            else
                stream.Unsubscribe(listener, level.ClassFor());
        }
    }
}
