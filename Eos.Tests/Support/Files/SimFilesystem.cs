using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Stands in for <see cref="FilesystemActor"/>: runs the real rules and performs their effects.</summary>
internal sealed class SimFilesystem : IFilesystemGate
{
    public static readonly FilesystemSettings Settings = FilesystemSettings.From(
        new Settings(Eos.Kernel.Settings.Reference, "eos.fst")
    );

    private static readonly TimeSpan CommitTimeout = TimeSpan.FromSeconds(10);

    private static readonly PackLimits SmallPacks = new(64 << 10);

    private readonly SimServers _world;
    private readonly SimNode _node;
    private readonly SimVolume _volume;
    private readonly SimRepairer _restorer;
    private readonly Guid _session;
    private readonly ulong _incarnation;
    private readonly Dictionary<TransferId, TaskCompletionSource<object>> _waiting = [];
    private readonly Dictionary<OpId, InlineWrite> _writes = [];
    private readonly SimLane _lane;
    private FilesystemState _state;
    private DeletionBatch? _deletions;
    private ulong _reports;

    public SimFilesystem(SimServers world, SimNode node, SimVolume volume)
    {
        _world = world;
        _node = node;
        _volume = volume;
        _session = world.NewSession();
        _incarnation = (ulong)world.Eos.Now.Nanoseconds;
        _state = FilesystemState.Empty with { Memory = node.Memory };
        _lane = new SimLane(world.Loop);
        Disk = new PackedDisk(new FolderDisk(SimDisk.Root) { Volume = volume }, world.ItemBytes, SmallPacks);
        _restorer = new SimRepairer(world, this);
        Disk.Offers!.CopiedBytes = SimInode.PageSize;
    }

    public FsId Id => _node.Id;

    public IDisk Disk { get; }

    public FilesystemMeter Meter { get; } = new() { Scheduler = SimScheduler.Create() };

    public bool IsDead => _volume.IsDead;

    public FilesystemState State => _state;

    private FilesystemFacts Facts =>
        new(_world.Eos.Now, _session, _node.Identity, FstProtocol.ConfigStatus.ReadWrite, Settings);

    public async Task<TransferId> BeginAsync(Capability capability, CancellationToken cancel) =>
        await AskAsync(new Begin(capability)) switch
        {
            Begun begun => begun.Transfer,
            var other => throw Refused(((NotBegun)other).Refusal),
        };

    public Task CommitAsync(Finish upload) => ((IFilesystemGate)this).CommitWriteAsync(upload);

    async Task<bool> IFilesystemGate.CommitWriteAsync(Finish upload)
    {
        var answer = _waiting[upload.Transfer] = new TaskCompletionSource<object>();
        var unknown = new NotStored(upload.Transfer, new Refusal(Errno.TryAgain, "the outcome is not known"));
        _world.Loop.After(CommitTimeout, () => answer.TrySetResult(unknown));
        Handle(upload);
        var result = await answer.Task;
        return result is NotStored refused ? throw Refused(refused.Refusal) : result is Stored { HasNext: true };
    }

    public async Task HoldAsync(TransferId transfer, ReplicaRecord record)
    {
        if (await AskAsync(new Hold(transfer, record)) is NotStored refused)
            throw Refused(refused.Refusal);
    }

    Task<bool> IFilesystemGate.StoreInlineAsync(InlineProtocol.StoreReplica order)
    {
        var stored = new TaskCompletionSource<bool>();
        Take(order, response => stored.SetResult(response.IsSuccess));
        return stored.Task;
    }

    public void Settle(FileId file, OpenId open, Settlement settlement) => Handle(new Settle(file, open, settlement));

    public void FoundBad(ChainGrant replica, ReplicaFault fault) => Handle(new FoundBad(replica, fault));

    Task IFilesystemGate.RepairAsync(ChainGrant replica, ReplicaFault fault, TimeSpan timeout, CancellationToken _)
    {
        Handle(new FoundBad(replica, fault) { IsAwaited = true });
        return _restorer.WhenHealedAsync(replica.Capability.File, timeout);
    }

    Task<FstProtocol.Owned?> IFilesystemGate.AskDirectoryAsync(FstProtocol.WhoOwns question)
    {
        var answer = new TaskCompletionSource<FstProtocol.Owned?>();
        _world.Loop.After(CommitTimeout, () => answer.TrySetResult(null));
        if (!IsDead)
            _world.TellDirectory(question, said => answer.TrySetResult(said as FstProtocol.Owned));
        return answer.Task;
    }

    async Task IFilesystemGate.DelayAsync(TimeSpan time, CancellationToken cancel)
    {
        await _world.Loop.PauseAsync(time);
        cancel.ThrowIfCancellationRequested();
    }

    public void End(TransferId transfer) => Handle(new End(transfer));

    /// <summary>Executes a job's order and passes the result to <c>answer</c>.</summary>
    public void Take(ReplicaOrder order, Action<object> answer)
    {
        foreach (var effect in IsDead ? [] : FilesystemRules.Next(_state, order, Facts).Effects)
        {
            if (effect is FilesystemEffect.Reply refusal)
                answer(refusal.Message);
            else if (effect is FilesystemEffect.ToRestorer)
                _restorer.Take(order, answer);
            else if (DiskJob.For(effect, Disk, Facts, () => FstProtocol.FsSystem.None) is var job)
                _lane.Run(job.Run, job.Failed, answer);
        }
    }

    /// <summary>Executes a gateway's inline request and passes the response to <c>answer</c>.</summary>
    public void Take(InlineProtocol.IRequest request, Action<InlineProtocol.Response> answer) =>
        _world.Loop.Start(async () =>
        {
            var response = request is InlineProtocol.ReadFile read ? await ReadAsync(read) : Handle(request);
            if (response is null && _writes.Remove(request.Op, out var write))
            {
                await _world.Loop.LagAsync();
                response = Handle(await write.RunAsync(Disk, Meter));
            }
            if (!IsDead)
                answer((InlineProtocol.Response)response!);
        });

    public void Tend()
    {
        try
        {
            Disk.Idle!.Expire();
            if (_state.Booted)
                Disk.RunMaintenance();
        }
        catch (DiskFault fault)
        {
            _world.Note($"fs {Id}: its packs are not in order: {fault.Why}");
        }
    }

    public void ExpireOrders() => _restorer.ExpireOrders();

    /// <summary>Handles an input and returns the reply, if there is one.</summary>
    public object? Handle(object input)
    {
        if (IsDead)
            return null;
        var step = FilesystemRules.Next(_state, input, Facts);
        _state = step.State;
        _node.Memory = _state.Memory;
        foreach (var effect in step.Effects.Where(effect => effect is not FilesystemEffect.Reply))
            Perform(effect);
        return step.Effects.OfType<FilesystemEffect.Reply>().SingleOrDefault()?.Message;
    }

    private static EosException Refused(Refusal refusal) => refusal.ToException();

    private async Task<object> ReadAsync(InlineProtocol.ReadFile read)
    {
        var (process, reads) = (_node.Process, new InlineReads());
        reads.ServeBy(new LocalTransfers(process.Server, new HandleServer(process.Parts, process.Handles)));
        var bytes = await reads.ReadAsync(read.Capability);
        return new InlineProtocol.Response(Id, read.Op, bytes is not null) { Bytes = bytes };
    }

    private async Task<object> AskAsync(object question)
    {
        await _world.Freezer.StepAsync(Id);
        await _world.Loop.LagAsync();
        return Handle(question) ?? throw new EosException(Errno.TryAgain, "the process is dead");
    }

    private void Perform(FilesystemEffect effect)
    {
        switch (effect)
        {
            case FilesystemEffect.Answer x:
                if (_waiting.Remove(x.Transfer, out var endpoint))
                    endpoint.TrySetResult(x.Message);
                break;
            case FilesystemEffect.ToDirectory x:
                _world.Freezer.Step(Id, () =>
                    _world.TellDirectory(x.Message, answer => _world.Freezer.Step(Id, () => Handle(answer)))
                );
                break;
            case FilesystemEffect.ToRestorer x:
                _restorer.Take(x.Message);
                break;
            case FilesystemEffect.Locate x:
                _world.Send(() => Handle(new Located(x.Asked, _world.Eos.FindOwner(x.File), IsKnown: true)));
                break;
            case FilesystemEffect.Report:
                Report();
                break;
            case FilesystemEffect.Sweep:
                new SimSweep(_world, this).Start();
                break;
            case InlineWrite x:
                _writes[x.Order.Op] = x;
                break;
            case FilesystemEffect.Delete x:
                if (_deletions?.TryAdd(x) == true)
                    break;
                StartDeletions();
                _deletions = new DeletionBatch(x);
                _world.Loop.After(DeletionBatch.Wait, StartDeletions);
                break;
            default:
                StartDeletions();
                var job = DiskJob.For(effect, Disk, Facts, () => FstProtocol.FsSystem.None);
                _lane.Run(job.Run, job.Failed, result => Handle(result));
                break;
        }
    }

    private void StartDeletions()
    {
        if (_deletions is null)
            return;
        var job = DiskJob.For(_deletions, Disk);
        _deletions = null;
        _lane.Run(job.Run, job.Failed, results => Array.ForEach((Deleted[])results, one => Handle(one)));
    }

    private void Report()
    {
        var report = FilesystemRules.Report(_state, Facts, FstProtocol.FsLoad.Idle, _incarnation, ++_reports);
        _world.Eos.View = _world.Eos.View.Apply(report, _world.Eos.Now);
        if (_state is { Booted: true, Swept: false })
            _world.Send(() => Handle(new FstProtocol.OrderSweep(Id, 1)));
    }
}

/// <summary>Runs disk jobs sequentially, as <see cref="DiskJobQueue"/> does.</summary>
internal sealed class SimLane(SimLoop loop)
{
    private readonly Queue<Action> _jobs = [];

    public void Run(Func<object> job, Func<Refusal, object> failed, Action<object> done)
    {
        _jobs.Enqueue(() => done(Guarded(job, failed)));
        if (_jobs.Count == 1)
            loop.Start(WorkAsync);
    }

    private static object Guarded(Func<object> job, Func<Refusal, object> failed)
    {
        try
        {
            return job();
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return failed(DiskJobQueue.ToRefusal(failure));
        }
    }

    private async Task WorkAsync()
    {
        for (; _jobs.Count > 0; _jobs.Dequeue())
        {
            await loop.LagAsync();
            _jobs.Peek()();
        }
    }
}
