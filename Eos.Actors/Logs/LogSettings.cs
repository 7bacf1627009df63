using System.ComponentModel;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>Holds a node's log settings: <c>eos.log</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogSettings
{
    public LogSettings(int lines, string level)
    {
        if (level.Length > 0)
            Logging.LogLevelFor(level);
        Lines = SettingRange.Check("eos.log.lines", lines, 0, 1_000_000);
        Level = level;
    }

    public static LogSettings From(Settings s) => new(s.Int("lines"), s.Text("level"));

    /// <summary>The number of recent lines to keep in memory.</summary>
    public int Lines { get; }

    /// <summary>The Akka name of the log level at startup, or empty to use Akka's own level.</summary>
    public string Level { get; }
}
