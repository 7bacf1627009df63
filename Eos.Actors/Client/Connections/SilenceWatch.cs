using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Notices that requests wait and nothing comes back, finds out why, and says so once for each reason. First the
/// gateway is asked for a sign of life: some work simply takes long.
/// </summary>
/// <param name="askForLife">Sends something that any living gateway answers at once.</param>
/// <param name="diagnose">Finds out what is wrong; null: nothing is.</param>
/// <param name="report">Gets each new problem.</param>
internal sealed class SilenceWatch(
    Action askForLife,
    Func<CancellationToken, ValueTask<LinkProblem?>> diagnose,
    Action<LinkProblem> report,
    IClock clock
)
{
    private static readonly TimeSpan AskAfter = TimeSpan.FromMilliseconds(700);
    public static readonly TimeSpan DiagnoseAfter = TimeSpan.FromMilliseconds(1200);
    private static readonly TimeSpan DiagnoseEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DiagnosisLimit = TimeSpan.FromSeconds(10);

    private Instant _lastSign = clock.Now;
    private Instant _nextDiagnosis;
    private bool _hasAsked;
    private bool _isDiagnosing;
    private string _lastText = "";

    /// <summary>Something came from the gateway, or a request was sent while none waited.</summary>
    public void HandleSign()
    {
        _lastSign = clock.Now;
        _hasAsked = false;
    }

    /// <summary>Called now and then while requests wait.</summary>
    public void Check()
    {
        var now = clock.Now;
        if (!_hasAsked && now >= _lastSign + AskAfter)
        {
            _hasAsked = true;
            askForLife();
        }
        if (now >= _lastSign + DiagnoseAfter)
            Diagnose();
    }

    /// <summary>Looks for the reason, unless it has done so recently.</summary>
    public void Diagnose()
    {
        var now = clock.Now;
        if (_isDiagnosing || now < _nextDiagnosis)
            return;
        _isDiagnosing = true;
        _nextDiagnosis = now + DiagnoseEvery;
        _ = DiagnoseAsync();
    }

    private async Task DiagnoseAsync()
    {
        using var limit = new CancellationTokenSource(DiagnosisLimit);
        try
        {
            var problem = await diagnose(limit.Token).ConfigureAwait(false);
            if (problem is null || problem.Text == _lastText)
                return;
            _lastText = problem.Text;
            report(problem);
        }
        catch (OperationCanceledException)
        {
            // no reason was found in time: the next look may find one
        }
        finally
        {
            _isDiagnosing = false;
        }
    }
}
