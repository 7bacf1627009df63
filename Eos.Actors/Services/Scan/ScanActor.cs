using Akka.Actor;
using Akka.Event;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Transfers;
using Eos.Views;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Services;

/// <summary>A filesystem actor's child that runs its <see cref="Scanner"/> while it is in service.</summary>
internal sealed class ScanActor : ReceiveActor, IWithTimers
{
    /// <summary>The number of findings unhandled by the master at which scanning pauses.</summary>
    private const int MaxReported = 10_000;

    /// <summary>The delay before regular scans, which leaves a starting node time for other work.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromMinutes(1);

    /// <summary>The poll interval during boot; short because health checks wait for the startup scan.</summary>
    private static readonly TimeSpan BootPollInterval = TimeSpan.FromMilliseconds(50);

    private readonly CancellationTokenSource _stopped = new();
    private readonly ScanDependencies _dependencies;
    private readonly Scanner _scanner;
    private readonly IPeers _peers;
    private readonly Instant _started;
    private InstanceState? _instance;
    private bool _isStartChecked;
    private (InstanceState? From, ViewConfiguration Configuration) _parsed;

    public ScanActor(ScanDependencies parts)
    {
        _dependencies = parts;
        _started = parts.Clock.Now;
        _peers = parts.Peers();
        var filesystem = Context.Parent;
        var gate = parts.Gate(filesystem);
        _scanner = new Scanner(gate, new ReplicaRepairer(gate, _peers), parts.Names, parts.Clock, (file, fault) =>
            filesystem.Tell(new ScanFound(file, fault))
        );
        var log = Context.GetLogger();

        Receive<InstanceProtocol.Published>(published => _instance = published.State);
        Receive<GetScanConditions>(ask => filesystem.Tell(ask));
        Receive<ScanConditions>(Step);
        Receive<StartChecked>(_ =>
        {
            _isStartChecked = true;
            filesystem.Tell(new GetScanConditions());
        });
        Receive<bool>(goesOn => goesOn, _ => filesystem.Tell(new GetScanConditions()));
        Receive<bool>(_ => Pause());
        Receive<Status.Failure>(failure =>
        {
            var level = TransferRefusal.FromFailure(failure.Cause) is null ? LogLevel.ErrorLevel : LogLevel.InfoLevel;
            log.Log(level, null, "filesystem {0}: the scan is paused: {1}", gate.Id, failure.Cause.Message);
            Pause();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(ScanDependencies parts) => Akka.Actor.Props.Create(() => new ScanActor(parts));

    protected override void PreStart()
    {
        _dependencies.Instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        Context.Parent.Tell(new GetScanConditions());
    }

    protected override void PostStop()
    {
        _stopped.Cancel();
        _peers.Dispose();
    }

    private void Pause() => Timers.StartSingleTimer(nameof(Pause), new GetScanConditions(), _dependencies.Tick);

    private void Step(ScanConditions terms)
    {
        var progress = _isStartChecked ? _scanner.Progress : _scanner.Progress with { IsComparing = true };
        if (progress != terms.Known)
            Context.Parent.Tell(progress);
        if (_instance is null || !terms.Serves || terms.Reported >= MaxReported)
        {
            var isBooting = !_isStartChecked && _dependencies.Clock.Now - _started < StartDelay;
            Timers.StartSingleTimer(
                nameof(Pause),
                new GetScanConditions(),
                isBooting ? BootPollInterval : _dependencies.Tick
            );
            return;
        }

        var number = SettingsLookup(_instance);
        if (!_isStartChecked)
        {
            CheckAtStartAsync(number).PipeTo(Self);
            return;
        }

        var isEarly =
            terms.RecheckCount == 0
            && !progress.IsComparing
            && _dependencies.Clock.Now - _started < StartDelay
            && Enum.GetValues<ScanKind>().All(kind => number(ScanPlan.IntervalKey(kind)) is 0 or > 60);
        if (isEarly)
            Pause();
        else
            StepAsync(number, terms.RecheckCount).PipeTo(Self);
    }

    private async Task<StartChecked> CheckAtStartAsync(Func<string, ulong> number)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        await _scanner.CheckAtStartAsync(number, _stopped.Token);
        return new StartChecked();
    }

    private async Task<bool> StepAsync(Func<string, ulong> number, int doubts)
    {
        // Yield, so that disk I/O does not block the actor.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return await _scanner.StepAsync(number, doubts, _stopped.Token);
    }

    /// <summary>Returns a lookup of settings that tries the filesystem, then its space, then the defaults.</summary>
    private Func<string, ulong> SettingsLookup(InstanceState instance)
    {
        var own = ConfiguredFilesystems.Find(instance, _dependencies.Identity.Id);
        var group = own[FsConfiguration.GroupKey] is { Length: > 0 } configured
            ? configured
            : _dependencies.Identity.Group;
        if (!ReferenceEquals(_parsed.From, instance))
            _parsed = (instance, ViewConfiguration.Parse(instance));
        var space = _parsed.Configuration.SpaceKeys(ViewConfiguration.SpaceOf(group));
        return key =>
            Digits.Parse<ulong>(own[key])
            ?? Digits.Parse<ulong>(space.GetValueOrDefault(key))
            ?? Digits.Parse<ulong>(SpaceDefaults.All[key])!.Value;
    }

    private sealed record StartChecked;
}

/// <param name="Gate">Returns the gate for a filesystem actor.</param>
/// <param name="Instance">Publishes the configuration.</param>
/// <param name="Tick">How often to check whether a pass is due.</param>
internal sealed record ScanDependencies(
    FstProtocol.FsIdentity Identity,
    Func<IActorRef, IFilesystemGate> Gate,
    Func<IPeers> Peers,
    IScanNames Names,
    IActorRef Instance,
    IClock Clock,
    TimeSpan Tick
);
