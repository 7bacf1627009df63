using System.Diagnostics;

namespace Eos.Cli.Render;

/// <summary>Shows the progress of a long command on one line, rewritten in place, in interactive use only.</summary>
internal sealed class ProgressLine(Session session) : IDisposable
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private bool _isShown;

    public void Show(string text)
    {
        if (!session.ShowsProgress)
            return;
        session.Out.Write($"\r{text}\e[K");
        session.Out.Flush();
        _isShown = true;
    }

    /// <summary>Shows a status text and the elapsed time, for work without measurable progress.</summary>
    public void ShowWaiting(string text) => Show($"{text} ({(int)_clock.Elapsed.TotalSeconds} s)");

    /// <summary>Erases the progress line. Call this before printing other output.</summary>
    public void Clear()
    {
        if (!_isShown)
            return;
        session.Out.Write("\r\e[K");
        session.Out.Flush();
        _isShown = false;
    }

    public void Dispose() => Clear();
}
