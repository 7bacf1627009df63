using System.Text.RegularExpressions;
using Akka.Event;

namespace Eos.Logs;

/// <summary>Shortens what Akka logs when a peer has not started yet or has stopped.</summary>
internal static class ConnectionFailures
{
    /// <summary>The names of Akka's exceptions for a failed or closed connection. Most are not public.</summary>
    private static readonly string[] ExpectedTypes =
    [
        "Akka.Remote.Transport.InvalidAssociationException",
        "Akka.Remote.InvalidAssociation",
        "Akka.Remote.ShutDownAssociation",
        "Akka.Remote.EndpointDisassociatedException",
    ];

    /// <summary>Returns a one-line warning for an expected connection failure, and any other event unchanged.</summary>
    public static LogEvent Shorten(LogEvent e)
    {
        if (e.LogLevel() < LogLevel.WarningLevel)
            return e;

        var text = e.Message?.ToString() ?? "";
        if (FindExpected(e.Cause) is { } cause)
        {
            var reason = FirstLine(cause.Message);
            var line = text.Contains(reason, StringComparison.Ordinal) ? text : $"{FirstLine(text)}: {reason}";
            return new Warning(e.LogSource, e.LogClass, FirstLine(line));
        }

        return HasExpectedInText(text) ? new Warning(e.LogSource, e.LogClass, WithoutStackTrace(text)) : e;
    }

    /// <summary>Returns the innermost expected exception, which has the most specific message.</summary>
    private static Exception? FindExpected(Exception? error)
    {
        if (error is null)
            return null;

        var isExpected = Array.IndexOf(ExpectedTypes, error.GetType().FullName ?? "") >= 0;
        return FindExpected(error.InnerException) ?? (isExpected ? error : null);
    }

    /// <summary>Akka formats the exception into the text of the two warnings that announce a gated address.</summary>
    private static bool HasExpectedInText(string text) =>
        text.StartsWith("Tried to associate with unreachable remote address", StringComparison.Ordinal)
        || (
            text.StartsWith("Association with remote system", StringComparison.Ordinal)
            && Array.Exists(ExpectedTypes, type => text.Contains(type, StringComparison.Ordinal))
        );

    private static string WithoutStackTrace(string text)
    {
        var line = Regex.Replace(FirstLine(text), @"(?<=\[)(Akka|System)\.[\w.]+: ", "");
        return line.AsSpan().Count('[') > line.AsSpan().Count(']') ? line + "]" : line;
    }

    private static string FirstLine(string text) => text.Split('\n', 2)[0].TrimEnd();
}
