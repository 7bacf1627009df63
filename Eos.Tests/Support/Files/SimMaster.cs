using System.Collections.Immutable;
using System.Text;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;
using Eos.Services;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// Stands in for <see cref="JobRunner"/>: runs the real services and their jobs until it is made to fail.
/// </summary>
internal sealed class SimMaster : IJobHost
{
    private static readonly ServiceSettings Settings = new(
        Tick: TimeSpan.FromSeconds(1),
        Interval: TimeSpan.FromSeconds(4),
        Grace: TimeSpan.FromSeconds(10),
        ReviewInterval: TimeSpan.FromSeconds(20),
        OrderLease: TimeSpan.FromSeconds(5)
    )
    {
        Instance = "dev",
    };

    private readonly SimServers _world;
    private readonly ServiceAudit _audit;
    private readonly ulong _token;
    private readonly ServiceRun[] _runs;
    private readonly OfflineFilesystems _absences;
    private readonly Dictionary<OpId, (SimJobContext Context, Action<IFinal> Answered)> _running = [];
    private readonly OwnOperationIds _ids;
    private readonly DamageFindings _findings;
    private bool _isDead;

    /// <summary>Resumes from the rows that earlier masters have stored.</summary>
    public SimMaster(SimServers world, ServiceAudit audit, ulong token)
    {
        _world = world;
        _audit = audit;
        _token = token;
        _ids = new OwnOperationIds { Lanes = new OpSequence { NewClient = world.NewSession } };
        _absences = new OfflineFilesystems(world.ReadRows(ServiceRows.Absences, []), (key, value) =>
            Store(ServiceRows.Absences, key, value)
        );
        _runs =
        [
            .. ServiceTable
                .IndexedFileServices(Settings.Interval)
                .Select(service => new ServiceRun(service, this, new(service.Name, "off"), PassesOf(service.Name))),
        ];
        _findings = new(this, () => Array.ForEach(_runs, run => run.Wake(DegradedFiles.Damaged)));
        Walk = new(this);
        Walk.Starting += pause => Array.ForEach(_runs, run => run.JoinWalk(pause));
        world.Loop.After(Settings.Tick, Tick);
    }

    public ServiceContext CurrentContext { get; private set; } = null!;

    public Instant Now => _world.Eos.Now;

    public HashSet<FileId> Claims { get; } = [];

    public SharedWalk Walk { get; }

    /// <summary>Abandons all running jobs and returns the next master.</summary>
    public SimMaster Fail()
    {
        _world.Note("the master fails");
        _isDead = true;
        foreach (var (context, _) in _running.Values)
            context.IsAbandoned = true;
        return new SimMaster(_world, _audit, _token + 1);
    }

    public void Queue(string service, StoredJob job)
    {
        Store(ServiceRows.Jobs, ServiceRows.Key(service, job.File, job.Slot), StoredJob.Codec.Encode(job));
        Array.ForEach(_runs, run => run.Wake(new FileSource.Queue(service)));
    }

    public OpId Run(IService service, string command, Func<JobStart, Operation> create, Action<IFinal> answered)
    {
        var head = _world.Eos.HeadOfAnother();
        var job = new SimJob(
            command.Replace("Job", "", StringComparison.Ordinal).ToLowerInvariant(),
            Now,
            CurrentContext.Places
        );
        var context = new SimJobContext(_world, _audit, job);
        var start = new JobStart(
            head,
            _world.Eos.Facts with
            {
                OwnIds = _ids,
                Turn = _world.Chances.Next(),
            },
            new JobOptions(_token, Settings.OrderLease, CurrentContext.Places.Overdue)
        );
        _running[head.Op] = (context, answered);
        After(TimeSpan.Zero, () => _world.Loop.Start(async () =>
            {
                var answer = await create(start).RunAsync(context);
                if (answer is JobResult { Failure: { } failure })
                    _world.Note($"{job.Service} fails: {failure.Text}");
                End(answer);
            }));
        return head.Op;
    }

    public void Abandon(OpId op)
    {
        _running[op].Context.IsAbandoned = true;
        After(TimeSpan.Zero, () => End(new Unknown(op, "it was given up")));
    }

    public void After(TimeSpan pause, Action act) => _world.Loop.After(pause, () =>
        {
            if (!_isDead)
                act();
        });

    public void Store(string index, byte[] key, byte[]? value)
    {
        if (value is null && !_world.ReadRows(index, key).Any(row => row.Key.Span.SequenceEqual(key)))
            return;

        // Simulates a master failure between the end of a job and this write.
        if (value is null && index == ServiceRows.Jobs && _world.Chances.Chance(_world.OvertakeProbability))
            return;

        var change = value is null ? SystemProtocol.IndexChange.Delete : SystemProtocol.IndexChange.Set;
        _world.Eos.DamageRows(default, new SystemProtocol.IndexOp(index, key, change, value, 0));
    }

    public void StoreStatus(ServiceStatus status) { }

    public void Record(SourceItem item, ImmutableArray<Finding> findings) => _findings.Record(item, findings);

    public void Revise(Func<InstanceState, Revision> revise) =>
        _world.Eos.Instance.Answer(new InstanceProtocol.Change(_world.Eos.HeadOfAnother().Op, revise), Now);

    private Dictionary<string, PassRecord> PassesOf(string service) =>
        _world
            .ReadRows(ServiceRows.Passes, ServiceRows.Key(service))
            .ToDictionary(
                row => Encoding.UTF8.GetString(row.Key.Span).Split('/', 2)[1],
                ServiceRows.Decode<PassRecord>
            );

    private void End(IFinal answer)
    {
        if (!_isDead && _running.Remove(answer.Op, out var job))
            job.Answered(answer);
    }

    private void Tick()
    {
        if (_isDead)
            return;

        var places = _world.Eos.Facts.Places;
        var away = _absences.Update(places);
        var overdue = away.Where(fs => Now - fs.Value >= Settings.Grace).Select(fs => fs.Key).ToImmutableHashSet();
        CurrentContext = new ServiceContext(
            places with
            {
                Overdue = overdue,
            },
            _world.Eos.Instance.State,
            [.. away.Keys.Order()],
            Settings
        )
        {
            OfflineSince = away,
        };
        _findings.RecordReported(CurrentContext.View);
        foreach (var run in _runs)
        {
            run.ClearBackoffs();
            run.Refresh();
        }

        After(Settings.Tick, Tick);
    }
}
