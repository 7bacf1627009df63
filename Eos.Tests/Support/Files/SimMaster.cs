using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;
using Eos.Services;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// What <see cref="JobRunner"/> is in a node: it runs the real services and their jobs, until it dies.
/// </summary>
internal sealed class SimMaster : IJobHost
{
    private static readonly ServiceSettings Settings = new(
        Tick: TimeSpan.FromSeconds(1),
        Interval: TimeSpan.FromSeconds(4),
        Grace: TimeSpan.FromSeconds(10),
        ReviewInterval: TimeSpan.FromSeconds(20),
        OrderLease: TimeSpan.Zero // background work would pause by the real clock
    );

    private readonly SimServers _world;
    private readonly ulong _token;
    private readonly ServiceRun[] _runs;
    private readonly Absences _absences = new([], (_, _) => { });
    private readonly Dictionary<OpId, (SimJobContext Context, Action<IFinal> Answered)> _running = [];
    private readonly HashSet<string> _rows;
    private readonly OwnOperationIds _ids;
    private bool _isDead;

    /// <param name="rows">The keys that masters have stored.</param>
    private SimMaster(SimServers world, ulong token, HashSet<string> rows)
    {
        _world = world;
        _token = token;
        _rows = rows;
        _ids = new OwnOperationIds { Lanes = new OpSequence { NewClient = world.NewSession } };
        _runs =
        [
            .. ServiceTable
                .OfFiles(Settings.Interval)
                .Select(service => new ServiceRun(service, this, new(service.Name, "off"), [])),
        ];
        world.Loop.After(Settings.Tick, Tick);
    }

    public ServiceFacts Facts { get; private set; } = null!;

    public Instant Now => _world.Eos.Now;

    public HashSet<FileId> Claims { get; } = [];

    /// <summary>Switches all services on.</summary>
    public static SimMaster Start(SimServers world)
    {
        foreach (var key in (string[])["converter.status", "fsck.collect", "fsck.repair"])
            world.Eos.Instance.Set(ServiceKeys.Section, key, "on");
        world.Eos.Instance.Set(ServiceKeys.Section, "fsck.collect-interval-min", "0.3");
        string[] services = ["balancer", "groupbalancer", "geobalancer", "groupdrainer", "lru", "inspector"];
        foreach (
            var setting in services
                .Select(name => $"{name}=on")
                .Concat(["balancer.threshold=0", "balancer.update.interval=20"])
        )
            Assert.IsType<Report>(
                world.Ask(h => new Administer(h, "space", "config", ["default", $"space.{setting}"], NoOptions))
            );
        return new SimMaster(world, 1, []);
    }

    /// <summary>Its jobs end where they are, and the next master begins.</summary>
    public SimMaster Fail()
    {
        _world.Note("the master fails");
        _isDead = true;
        foreach (var (context, _) in _running.Values)
            context.IsAbandoned = true;
        return new SimMaster(_world, _token + 1, _rows);
    }

    public void Queue(string service, StoredJob job)
    {
        Store(ServiceRows.Jobs, ServiceRows.Key(service, job.File, job.Slot), StoredJob.Shape.Encode(job));
        Array.ForEach(_runs, run => run.Wake(new FileSource.Queue(service)));
    }

    public OpId Run(string command, Func<JobStart, Operation> create, Action<IFinal> answered)
    {
        var head = _world.Eos.HeadOfAnother();
        var context = new SimJobContext(_world);
        var start = new JobStart(
            head,
            _world.Eos.Facts with
            {
                OwnIds = _ids,
            },
            new JobTerms(_token, Settings.OrderLease, Facts.Places.Overdue)
        );
        _running[head.Op] = (context, answered);
        After(TimeSpan.Zero, () => _world.Loop.Start(async () =>
            {
                var answer = await create(start).RunAsync(context);
                if (answer is JobResult { Bytes: > 0 } or JobResult { Failure: not null })
                    _world.NoteJob(command, (JobResult)answer);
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
        var name = index + Convert.ToHexString(key);
        if (value is not null)
            _rows.Add(name);
        else if (!_rows.Remove(name))
            return;

        var change = value is null ? SystemProtocol.IndexChange.Delete : SystemProtocol.IndexChange.Set;
        _world.Eos.DamageRows(default, new SystemProtocol.IndexOp(index, key, change, value, 0));
    }

    public void StoreStatus(ServiceStatus status) { }

    public void Record(SourceItem item, ImmutableArray<Finding> findings)
    {
        foreach (var known in item.Findings)
            Store(ServiceRows.Findings, ServiceRows.Key(item.File, known.Fs), null);
        foreach (var found in findings)
            Store(ServiceRows.Findings, ServiceRows.Key(item.File, found.Fs), [(byte)found.Fault]);
    }

    public void Revise(Func<InstanceState, Revision> revise) =>
        _world.Eos.Instance.Answer(new InstanceProtocol.Change(_world.Eos.HeadOfAnother().Op, revise), Now);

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
        Facts = new ServiceFacts(
            places with
            {
                Overdue = overdue,
            },
            _world.Eos.Instance.State,
            [.. away.Keys.Order()],
            Settings
        )
        {
            AwaySince = away,
        };
        foreach (var run in _runs)
        {
            run.EndRests();
            run.Refresh();
        }

        After(Settings.Tick, Tick);
    }
}
