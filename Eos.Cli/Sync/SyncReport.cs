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

    /// <summary>What the source has and the copy lacks.</summary>
    public Omissions Omissions { get; } = new();

    /// <summary>What a comparison of the source and the copy has found.</summary>
    public CheckReport Check
    {
        get
        {
            lock (_lock)
                return field ??= new(Omissions, Warn);
        }
    }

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
            session.Terminal.WriteFailure(failure);
        }
    }

    /// <summary>Runs a step, and reports its failure unless the instance is unreachable.</summary>
    /// <returns>Whether the step has succeeded.</returns>
    public async Task<bool> TryAsync(Func<Task> step)
    {
        try
        {
            await step();
            return true;
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            Fail(failure);
            return false;
        }
    }

    /// <summary>Names and counts something that is left out on purpose.</summary>
    public void Drop(string path, Omission omission)
    {
        Omissions.Add(omission.Kind);
        Warn($"{path}: {omission.Text}");
    }

    public void Warn(string text)
    {
        lock (_lock)
        {
            _progress.Clear();
            session.Terminal.Error.WriteLine($"warning: {PlainText.OneLine(text)}");
        }
    }

    /// <summary>Prints a command that the administrator may want to run, as one line for a shell.</summary>
    public void Suggest(params string[] arguments)
    {
        var line = string.Join(' ', arguments.Select(ShellText.Quote));
        lock (_lock)
            Print(new Pairs().Add("command", line), line);
    }

    /// <param name="findings">The lines to print before the summary.</param>
    public void PrintSummary(IEnumerable<(Pairs Record, string Text)> findings, int exitCode)
    {
        _progress.Clear();
        foreach (var finding in findings)
            Print(finding.Record, finding.Text);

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

    private void List(string action, string path) =>
        Print(new Pairs().Add("action", action).Add("path", path), $"{action} {PlainText.OneLine(path)}");

    private void Print(Pairs record, string text)
    {
        _progress.Clear();
        if (session.Options.Form == Form.Json)
            _changes.Add(record);
        else
            session.Out.WriteLine(session.Options.Form == Form.Monitoring ? record.Line() : text);
    }
}
