using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Logs;

/// <summary>One line of a node's log.</summary>
/// <param name="Source">The path of the actor, or the name of the component, that logged the line.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("log-line")]
public readonly partial record struct LogLine(
    [Field(1)] Instant At,
    [Field(2)] Severity Severity,
    [Field(3)] string Source,
    [Field(4)] string Text
)
{
    /// <summary>The max length of a buffered line's text, in characters.</summary>
    public const int Longest = 1_000;
}

/// <summary>Holds the latest lines of a node's log and the list of ignored sources. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogState(ImmutableQueue<LogLine> Lines, int Count, Severity Level, ImmutableArray<string> Ignored)
{
    public static LogState Create(Severity level) => new([], 0, level, []);

    /// <summary>
    /// Adds a line and drops the oldest lines beyond the limit. Skips the line if its source contains one of the
    /// ignored strings.
    /// </summary>
    public LogState Add(LogLine line, int keep)
    {
        if (Ignored.Any(text => line.Source.Contains(text, StringComparison.OrdinalIgnoreCase)))
            return this;
        var lines = Lines.Enqueue(line);
        var count = Count + 1;
        for (; count > keep; count--)
            lines = lines.Dequeue();
        return this with { Lines = lines, Count = count };
    }

    /// <summary>
    /// Returns the lines since a given time that have at least the given severity and contain <c>word</c> in their
    /// source or text. Omits the oldest lines if the result would exceed <c>room</c> characters.
    /// </summary>
    public ImmutableArray<LogLine> Find(Instant since, Severity least, string word, int room)
    {
        var found = Lines
            .Where(l =>
                l.At >= since
                && l.Severity >= least
                && (
                    l.Text.Contains(word, StringComparison.OrdinalIgnoreCase)
                    || l.Source.Contains(word, StringComparison.OrdinalIgnoreCase)
                )
            )
            .Reverse();
        return [.. found.TakeWhile(l => (room -= l.Text.Length + l.Source.Length) > 0).Reverse()];
    }
}
