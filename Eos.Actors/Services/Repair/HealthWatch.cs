using System.Diagnostics.Metrics;
using Akka.Actor;
using Eos.Admin;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>Holds the latest health report of the instance. Thread-safe.</summary>
internal sealed class LastHealth
{
    private HealthReport? _report;

    /// <summary>The report, or null if the metadata store has not responded.</summary>
    public HealthReport? Report
    {
        get => Volatile.Read(ref _report);
        set => Volatile.Write(ref _report, value);
    }

    public string Text => Report?.PublicStatus ?? "UNKNOWN";
}

/// <summary>Polls the local gateway for the instance's health, for <c>/health</c> and <c>/metrics</c>.</summary>
[Deletion(DeletionKind.Exempt, "Only reads, and reports the pause.")]
internal sealed class HealthWatch : ReceiveActor, IWithTimers
{
    public const string Name = "health-watch";

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Meter _meter = new("Eos.Services");
    private readonly LastHealth _last;

    public HealthWatch(IActorRef gateway, LastHealth last, TimeSpan interval)
    {
        _last = last;
        Receive<HealthPoll>(_ =>
            gateway.Tell(
                new GatewaySignals.RunForService(typeof(HealthWatch), _ops.Next(), "", (head, facts) =>
                    new HealthOperation(head, facts) { Stored = last.Report?.Stored, Policies = last.Report?.Policies }
                )
            )
        );
        Receive<IFinal>(answer =>
        {
            last.Report = answer as HealthReport;
            Timers.StartSingleTimer(
                nameof(HealthPoll),
                new HealthPoll(),
                last.Report is null ? interval / 10 : interval
            );
        });

        _meter.CreateObservableGauge(
            "eos_health",
            HealthLevelValue,
            description: "0: OK, 1: WARNING, 2: FAIL, 3: unknown"
        );
        _meter.CreateObservableGauge("eos_files_unhealthy", Files, description: "Files of the instance, by state");
        Gauge("eos_service_queued", "Files that a service still has to process", status => status.Queued);
        Gauge("eos_service_running", "Running jobs of a service", status => status.Running);
        Counter("eos_service_done", "Completed jobs of a service", status => status.Done);
        Counter("eos_service_failed", "Failed jobs of a service", status => status.Failed);
        Counter("eos_service_bytes", "Bytes that a service has written", status => status.Bytes);
        InstanceMeter.AddTo(_meter, last);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(IActorRef gateway, LastHealth last, TimeSpan interval) =>
        Akka.Actor.Props.Create(() => new HealthWatch(gateway, last, interval));

    protected override void PreStart() => Self.Tell(new HealthPoll());

    protected override void PostStop() => _meter.Dispose();

    private int HealthLevelValue() => (int?)_last.Report?.Level ?? 3;

    private IEnumerable<Measurement<long>> Files() =>
        from report in new[] { _last.Report }.OfType<HealthReport>()
        from state in Enum.GetValues<FileState>()
        where state != FileState.Healthy
        select new Measurement<long>(report.CountFiles(state), Tag("state", DegradedFiles.StateName(state)));

    private void Gauge(string name, string description, Func<ServiceStatus, ulong> read) =>
        _meter.CreateObservableGauge(name, () => ByService(read), description: description);

    private void Counter(string name, string description, Func<ServiceStatus, ulong> read) =>
        _meter.CreateObservableCounter(name, () => ByService(read), description: description);

    private IEnumerable<Measurement<long>> ByService(Func<ServiceStatus, ulong> read) =>
        (_last.Report?.Services ?? []).Select(status => new Measurement<long>(
            (long)read(status),
            Tag("service", status.Name)
        ));

    private static KeyValuePair<string, object?> Tag(string key, string value) => new(key, value);

    private sealed record HealthPoll;
}
