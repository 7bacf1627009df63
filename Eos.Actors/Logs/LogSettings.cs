using System.ComponentModel;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>Settings of the log of a node: `eos.log` in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogSettings
{
    public LogSettings(int lines, string level)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(lines, 0);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(lines, 1_000_000);
        if (level.Length > 0)
            Logging.LogLevelFor(level);
        Lines = lines;
        Level = level;
    }

    public static LogSettings From(Settings s) => new(s.Int("lines"), s.Text("level"));

    /// <summary>The last lines that are kept in memory.</summary>
    public int Lines { get; }

    /// <summary>
    /// From which level on is logged after the start, by the engine's word; empty: from the engine's own level on.
    /// </summary>
    public string Level { get; }
}
