using System.Net.Mail;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>Runs workflow actions on one node. Thread-safe.</summary>
/// <param name="host">The address at which others reach the node.</param>
internal sealed class WorkflowRunner(WorkflowSettings settings, string host) : IDisposable
{
    /// <summary>The max number of results of synchronous actions that are kept for retried requests.</summary>
    private const int MaxCachedResults = 10_000;

    private readonly CancellationTokenSource _shutdown = new();
    private readonly SemaphoreSlim _slots = new(settings.MaxConcurrent);
    private readonly Dictionary<string, Task<WorkflowOutcome>> _runs = [];
    private readonly Queue<string> _order = new();

    /// <summary>Creates a runner that kills its programs when the actor system terminates.</summary>
    public static WorkflowRunner For(Akka.Actor.ActorSystem system, string host)
    {
        var runner = new WorkflowRunner(
            WorkflowSettings.From(new Settings(system.Settings.Config, "eos.workflow")),
            host
        );
        system.RegisterOnTermination(runner.Dispose);
        return runner;
    }

    /// <summary>Runs a job for a client request. A retry of the request gets the result of the first run.</summary>
    public Task<WorkflowOutcome> RunOnceAsync(WorkflowJob job)
    {
        lock (_runs)
        {
            if (_runs.TryGetValue(job.Id, out var run))
                return run;
            while (_order.Count >= MaxCachedResults && _runs[_order.Peek()].IsCompleted)
                _runs.Remove(_order.Dequeue());
            _order.Enqueue(job.Id);
            return _runs[job.Id] = RunThrottledAsync(job);
        }
    }

    /// <summary>Runs a job. A cancelled job has the result EINTR.</summary>
    public async Task<WorkflowOutcome> RunAsync(WorkflowJob job, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var timeout = settings.Timeout;
        try
        {
            var action = WorkflowAction.Parse(job.Action);
            limit.CancelAfter(timeout = (action as WorkflowAction.Notice)?.Timeout ?? timeout);
            return await RunAsync(action, job with { Host = host }, limit.Token);
        }
        catch (OperationCanceledException)
        {
            return cancel.IsCancellationRequested
                ? WorkflowOutcome.Failed(Errno.Interrupted, "the action was interrupted")
                : WorkflowOutcome.Failed(Errno.TimedOut, $"the action timed out after {timeout.TotalSeconds} s");
        }
        catch (EosException wrong)
        {
            return WorkflowOutcome.Failed(wrong.Why, wrong.Message);
        }
        catch (Exception lost) when (lost is IOException or SocketException or HttpRequestException or SmtpException)
        {
            return WorkflowOutcome.Failed(Errno.TryAgain, ErrorText.Of(lost));
        }
    }

    /// <summary>Kills the programs that are still running.</summary>
    public void Dispose() => _shutdown.Cancel();

    private async Task<WorkflowOutcome> RunThrottledAsync(WorkflowJob job)
    {
        await _slots.WaitAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await RunAsync(job, _shutdown.Token);
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task<WorkflowOutcome> RunAsync(WorkflowAction action, WorkflowJob job, CancellationToken cancel)
    {
        switch (action)
        {
            case WorkflowAction.Program program:
                var file = Path.Combine(settings.Programs, program.Name);
                return await ProgramRun.RunAsync(file, program.Arguments.Select(job.ExpandPlaceholders), job, cancel);
            case WorkflowAction.Mail mail:
                await WorkflowNotifier.MailAsync(mail, job, settings, cancel);
                return WorkflowOutcome.Done;
            case WorkflowAction.Notice notice:
                await WorkflowNotifier.SendAsync(notice, job.Json(), cancel);
                return WorkflowOutcome.Done;
            default:
                if (settings.TapeProgram.Length == 0)
                    return WorkflowOutcome.Failed(Errno.NotSupported, "eos.workflow.tape-program is not set");
                string[] args =
                [
                    job.Event.Name.Replace(WorkflowNames.Sync, ""),
                    job.Event.Path,
                    job.ExpandPlaceholders("<eos::wfe::version>"),
                ];
                return await ProgramRun.RunAsync(settings.TapeProgram, args, job, cancel);
        }
    }
}
