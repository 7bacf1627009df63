using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Detects that pending requests get no response, diagnoses the cause, and reports each cause once. It pings the
/// gateway first, because some requests are just slow.
/// </summary>
/// <param name="ping">Sends a request that any live gateway answers immediately.</param>
/// <param name="diagnose">Returns the problem, or null if there is none.</param>
/// <param name="report">Receives each new problem.</param>
internal sealed class LinkWatchdog(
    Action ping,
    Func<CancellationToken, ValueTask<LinkProblem?>> diagnose,
    Action<LinkProblem> report,
    IClock clock
)
{
    private static readonly TimeSpan PingAfter = TimeSpan.FromMilliseconds(700);
    public static readonly TimeSpan DiagnoseAfter = TimeSpan.FromMilliseconds(1200);
    private static readonly TimeSpan DiagnoseEvery = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DiagnosisTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxReplyAge = TimeSpan.FromSeconds(5);

    private Instant _lastActivity = clock.Now;
    private Instant? _lastReply;
    private Instant _nextDiagnosis;
    private bool _hasPinged;
    private bool _isDiagnosing;
    private string _lastText = "";

    /// <summary>Whether a gateway has replied to a request or a ping in the last few seconds.</summary>
    public bool HasRecentReply => _lastReply is { } last && clock.Now < last + MaxReplyAge;

    public void RecordReply()
    {
        RecordActivity();
        _lastReply = _lastActivity;
    }

    /// <summary>Resets the silence timer when a reply arrives, or when a request is sent on an idle link.</summary>
    public void RecordActivity()
    {
        _lastActivity = clock.Now;
        _hasPinged = false;
    }

    /// <summary>Pings or diagnoses the link if due. Called periodically while requests are pending.</summary>
    public void Check()
    {
        var now = clock.Now;
        if (!_hasPinged && now >= _lastActivity + PingAfter)
        {
            _hasPinged = true;
            ping();
        }
        if (now >= _lastActivity + DiagnoseAfter)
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
        using var limit = new CancellationTokenSource(DiagnosisTimeout);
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
