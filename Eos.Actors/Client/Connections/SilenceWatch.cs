using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Detects that pending requests get no response, diagnoses the cause, and reports each cause once. It pings the
/// gateway first, because some requests are just slow.
/// </summary>
/// <param name="askForLife">Sends a request that any live gateway answers immediately.</param>
/// <param name="diagnose">Returns the problem, or null if there is none.</param>
/// <param name="report">Receives each new problem.</param>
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

    /// <summary>Resets the silence timer when a reply arrives, or when a request is sent on an idle link.</summary>
    public void HandleSign()
    {
        _lastSign = clock.Now;
        _hasAsked = false;
    }

    /// <summary>Pings or diagnoses the link if due. Called periodically while requests are pending.</summary>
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

    /// <summary>Starts a diagnosis, unless one is running or ran recently.</summary>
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
            // The diagnosis timed out. The next one may find the cause.
        }
        finally
        {
            _isDiagnosing = false;
        }
    }
}
