using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Logging;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Eos.Host;

/// <summary>Forwards the warnings and errors of the node's protocol servers to the actor system's log.</summary>
internal sealed class PortLog(ActorSystem system) : ILoggerProvider, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel is >= LogLevel.Warning and < LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    )
    {
        if (!IsEnabled(logLevel))
            return;
        var text = formatter(state, exception);
        if (logLevel == LogLevel.Warning)
            system.Log.Warning(exception, "{0}", text);
        else
            system.Log.Error(exception, "{0}", text);
    }

    public void Dispose() { }
}
