using Akka.Actor;
using Akka.Event;
using Eos.Api;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>A background worker that runs in consecutive rounds.</summary>
internal interface ITreeWorker : IAsyncDisposable
{
    /// <returns>The delay before the next round.</returns>
    Task<TimeSpan> RunRoundAsync(CancellationToken cancel);
}

/// <summary>
/// A master service that runs one worker per tree and per bucket with notifications, and restarts a worker when its
/// settings change.
/// </summary>
[Deletion(DeletionKind.Exempt, "Mirrors and snapshot workers check for a pause before they delete anything.")]
internal sealed class TreeService : ReceiveActor, IWithTimers
{
    public const string Name = "trees";

    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, Running> _workers = [];
    private readonly TreeDependencies _dependencies;
    private volatile InstanceState _instance = InstanceState.Empty;

    public TreeService(ServiceParts node, KvClient store, ulong token)
    {
        _dependencies = new TreeDependencies(node, store, token, () => _instance);
        Receive<InstanceProtocol.Published>(published =>
        {
            _instance = published.State;
            Reconcile();
        });
        Receive<Due>(due => RunRound(due.Key));
        Receive<Ended>(HandleEnd);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ServiceParts node, KvClient store, ulong token) =>
        Akka.Actor.Props.Create(() => new TreeService(node, store, token));

    protected override void PreStart() => _dependencies.Node.Instance.Tell(new InstanceProtocol.Subscribe());

    protected override void PostStop()
    {
        _ = StopAsync([.. _workers.Values], _dependencies);

        static async Task StopAsync(Running[] workers, TreeDependencies parts)
        {
            await Task.WhenAll(workers.Select(running => running.StopAsync()));
            await parts.DisposeAsync();
        }
    }

    private IEnumerable<(string Key, string Settings, Func<ITreeWorker> Create)> ConfiguredWorkers()
    {
        foreach (var (key, text) in _instance.Section(TreeSettings.Section))
            yield return (
                key,
                $"{text} {_instance[MirrorSettings.Section, key]} {_instance[MirrorSettings.TokenSection, key]}",
                () => new TreeMaintainer(_dependencies, TreeSettings.IdOf(key), TreeSettings.Parse(text))
            );
        foreach (var key in _instance.Section(TreeSnapshotSettings.Section).Keys)
            yield return ($"snapshots {key}", "", () => new TreeSnapshotWorker(_dependencies, TreeSettings.IdOf(key)));
        foreach (var (key, name) in _instance.Section(NotificationSettings.BucketSection))
            yield return ($"bucket {key}", name, () => new BucketNotifier(_dependencies, TreeSettings.IdOf(key), name));
    }

    private void Reconcile()
    {
        var wanted = ConfiguredWorkers().ToDictionary(worker => worker.Key);
        foreach (
            var (key, running) in _workers.Where(one =>
                wanted.GetValueOrDefault(one.Key).Settings != one.Value.Settings
            )
        )
            Stop(key, running);
        foreach (var (key, settings, create) in wanted.Values.Where(worker => !_workers.ContainsKey(worker.Key)))
        {
            _workers[key] = new Running(settings, create());
            RunRound(key);
        }
    }

    private void RunRound(string key)
    {
        if (_workers.GetValueOrDefault(key) is not { IsStopping: false, Round.IsCompleted: true } running)
            return;
        var round = Task
            .Factory.StartNew(
                () => running.Worker.RunRoundAsync(running.Stop.Token),
                CancellationToken.None,
                TaskCreationOptions.None,
                TaskScheduler.Default
            )
            .Unwrap();
        running.Round = round;
        round.PipeTo(
            Self,
            success: pause => new Ended(key, running, pause, null),
            failure: cause => new Ended(key, running, PauseAfterFailure, cause.GetBaseException())
        );
    }

    private void HandleEnd(Ended ended)
    {
        if (ended.Pause is null)
        {
            _workers.Remove(ended.Key);
            Reconcile();
            return;
        }

        if (ended is { Failure: not (null or EosException), Worker.IsStopping: false })
            Context.GetLogger().Warning(ended.Failure, "the worker for {0} failed and will retry", ended.Key);
        if (!ended.Worker.IsStopping)
            Timers.StartSingleTimer(ended.Key, new Due(ended.Key), ended.Pause.Value);
    }

    /// <summary>Stops a worker. Its replacement starts only after it has ended.</summary>
    private void Stop(string key, Running running)
    {
        if (!running.IsStopping)
            running
                .StopAsync()
                .PipeTo(
                    Self,
                    success: () => new Ended(key, running, null, null),
                    failure: _ => new Ended(key, running, null, null)
                );
    }

    private sealed record Due(string Key) : INoSerializationVerificationNeeded;

    /// <param name="Pause">The delay before the next round, or null if the worker has stopped.</param>
    private sealed record Ended(string Key, Running Worker, TimeSpan? Pause, Exception? Failure)
        : INoSerializationVerificationNeeded;

    private sealed record Running(string Settings, ITreeWorker Worker)
    {
        public CancellationTokenSource Stop { get; } = new();

        public Task Round { get; set; } = Task.CompletedTask;

        public bool IsStopping => Stop.IsCancellationRequested;

        public async Task StopAsync()
        {
            await Stop.CancelAsync().ConfigureAwait(false);
            await Round.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Worker.DisposeAsync().ConfigureAwait(false);
        }
    }
}
