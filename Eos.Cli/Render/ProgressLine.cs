using System.Diagnostics;

namespace Eos.Cli.Render;

/// <summary>How far a long command is: one line that is written over, for somebody who can see it.</summary>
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

    /// <summary>For work that has nothing to count: what is awaited, and since when.</summary>
    public void ShowWaiting(string text) => Show($"{text} ({(int)_clock.Elapsed.TotalSeconds} s)");

    /// <summary>Takes the line away, before anything else is printed.</summary>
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
