using Eos.Cli.Render;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Counts and prints the changes, failures and progress of a sync. Safe for concurrent use.</summary>
/// <param name="listsChanges">Whether to print a line for each change.</param>
internal sealed class SyncReport(Session session, bool listsChanges, bool isDryRun) : IDisposable
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _lock = new();
    private readonly ProgressLine _progress = new(session);
    private readonly long[] _counts = new long[Enum.GetValues<SyncAction>().Length];
    private readonly List<Pairs> _changes = [];
    private ulong _bytes;
    private long _failures;
    private long _shownAt;

    /// <summary>The errno of the first failure.</summary>
    public Errno FirstErrno { get; private set; }

    public bool HasChanges => _counts.Sum() > Count(SyncAction.None);

    private string Summary =>
        $"{Count(SyncAction.Create)} created, {Count(SyncAction.Replace)} replaced, "
        + $"{Count(SyncAction.Update)} updated, {Count(SyncAction.Remove)} removed, "
        + $"{Count(SyncAction.None)} unchanged, {_failures} failed; "
        + $"{HumanSize.WithUnit((long)_bytes, isBinary: false)} {(isDryRun ? "to copy" : "copied")}";

    public void Record(SyncAction action, string path, ulong bytes)
    {
        lock (_lock)
        {
            _counts[(int)action]++;
            _bytes += bytes;
            if (listsChanges && action != SyncAction.None)
                List($"{action}".ToLowerInvariant(), path);
            if (TimeProvider.System.GetElapsedTime(_shownAt) < ProgressInterval)
                return;

            _shownAt = TimeProvider.System.GetTimestamp();
            _progress.Show(Summary);
        }
    }

    public void Fail(EosException failure)
    {
        lock (_lock)
        {
            FirstErrno = _failures++ == 0 ? failure.Why : FirstErrno;
            _progress.Clear();
            session.Terminal.WriteFailure(failure.Why, failure.Message);
        }
    }

    public void Warn(string text)
    {
        lock (_lock)
        {
            _progress.Clear();
            session.Terminal.Error.WriteLine($"warning: {PlainText.OneLine(text)}");
        }
    }

    public void PrintSummary(int exitCode)
    {
        _progress.Clear();
        var record = new Pairs()
            .Add("created", Count(SyncAction.Create))
            .Add("replaced", Count(SyncAction.Replace))
            .Add("updated", Count(SyncAction.Update))
            .Add("removed", Count(SyncAction.Remove))
            .Add("unchanged", Count(SyncAction.None))
            .Add("failed", _failures)
            .Add("bytes", (long)_bytes);
        session.Out.WriteLine(
            session.Options.Form switch
            {
                Form.Json => Pairs.Envelope([.. _changes, record], exitCode),
                Form.Monitoring => record.Line(),
                _ => Summary,
            }
        );
    }

    public void Dispose() => _progress.Dispose();

    private long Count(SyncAction action) => _counts[(int)action];

    private void List(string action, string path)
    {
        _progress.Clear();
        var record = new Pairs().Add("action", action).Add("path", path);
        if (session.Options.Form == Form.Json)
            _changes.Add(record);
        else
            session.Out.WriteLine(
                session.Options.Form == Form.Monitoring ? record.Line() : $"{action} {PlainText.OneLine(path)}"
            );
    }
}
