using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>The severity of a log line. EOS uses syslog's levels; here, larger values are more severe.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Severity
{
    Debug = 0,
    Info = 1,
    Notice = 2,
    Warning = 3,
    Error = 4,
    Critical = 5,
    Alert = 6,
    Emergency = 7,
}

/// <summary>Converts severities to and from their names.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Severities
{
    private static readonly string[] Names = ["debug", "info", "notice", "warning", "err", "crit", "alert", "emerg"];

    public static string Word(this Severity severity) => Names[(int)severity];

    /// <summary>Returns the severity with the given name, or null if the name is unknown.</summary>
    public static Severity? Parse(string word) =>
        Array.IndexOf(Names, word == "error" ? "err" : word) is var index and >= 0 ? (Severity)index : null;

    /// <summary>Returns the error for an unknown severity name.</summary>
    public static Refusal Unknown(string word) =>
        new(Errno.Invalid, $"'{word}' is not a log level; use one of {string.Join(' ', Names)}");
}
