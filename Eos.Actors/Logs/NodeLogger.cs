using System.ComponentModel;
using Akka.Actor;
using Akka.Event;

namespace Eos.Logs;

/// <summary>
/// Writes the log to standard output, from a level on that may change while the node runs. The engine's own level can't
/// change: every actor keeps the one that it was made with. So the engine's stays at DEBUG, and each listener takes
/// from the event stream what it wants.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeLogger : DefaultLogger
{
    private LogLevel _least;

    public NodeLogger() => _least = LogLevels.AtStart(Context.System);

    protected override bool Receive(object message)
    {
        switch (message)
        {
            case LogLevels.Changed changed:
                _least = changed.Least;
                LogLevels.Listen(Context.System.EventStream, Self, _least);
                return true;
            case LogEvent e when e.LogLevel() < _least:
                // the engine subscribes loggers to everything from its own level on
                LogLevels.Listen(Context.System.EventStream, Self, _least);
                return true;
            case LogEvent e
                when e.LogLevel() > LogLevel.DebugLevel && LogRules.IsNoise(e.LogSource, e.Message.ToString() ?? ""):
                return true;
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

/// <summary>From which level on a node logs.</summary>
internal static class LogLevels
{
    private static readonly LogLevel[] All =
    [
        LogLevel.DebugLevel,
        LogLevel.InfoLevel,
        LogLevel.WarningLevel,
        LogLevel.ErrorLevel,
    ];

    /// <summary>Published on the event stream.</summary>
    public sealed record Changed(LogLevel Least);

    public static LogLevel AtStart(ActorSystem system) =>
        LogSettings.From(new Kernel.Settings(system.Settings.Config, "eos.log")).Level is { Length: > 0 } level
            ? Logging.LogLevelFor(level)
            : system.EventStream.LogLevel;

    /// <summary>Has the event stream send that listener the lines from a level on, and no others.</summary>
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
