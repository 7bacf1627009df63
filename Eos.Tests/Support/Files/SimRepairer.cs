using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support.Files;

/// <summary>Stands in for <see cref="RestoreActor"/>: runs the real repairs, without retries.</summary>
internal sealed class SimRepairer(SimServers world, SimFilesystem fs)
{
    private readonly Dictionary<(FileId, RestoreTask), TaskCompletionSource> _running = [];
    private readonly ReplicaRepairWork _work = new(
        fs,
        new SimPeers(world, () => fs.IsDead),
        RestoreSettings.From(new Settings(Settings.Reference, "eos.fst.restore")),
        SimProcess.Settings
    )
    {
        Batcher = new SmallCopyBatcher(time => world.Loop.PauseAsync(time)),
    };
    private readonly ReplicaOrderTable _orders = new();

    public void Take(ReplicaOrder order, Action<object> answer)
    {
        var job = _work.JobOf(order)!;
        var asker = new CallbackActorRef(answer);
        if (_orders.TryReply(order, job.Grant.Capability, asker, world.Eos.Now))
            return;

        var cancel = _orders.Add(order, job.Grant.Capability, asker, world.Eos.Now);
        world.Loop.Start(() => RunAsync(order, job with { Cancel = cancel }));
    }

    public void ExpireOrders() => _orders.Expire(world.Eos.Now);

    public void Take(object message)
    {
        var job = message switch
        {
            FilesystemProtocol.FoundBad x => new RestoreJob(RestoreTask.Heal, x.Replica, null),
            ReplicaOrder x => _work.JobOf(x)!,
            _ => _work.JobOf(RestoreTask.Heal, ((FstProtocol.VerifyReplica)message).Capability)!,
        };
        if (_running.TryAdd((job.File, job.Task), new TaskCompletionSource()))
            world.Loop.Start(() => RunAsync(job));
    }

    public async Task WhenHealedAsync(FileId file, TimeSpan timeout)
    {
        if (!_running.TryGetValue((file, RestoreTask.Heal), out var ended))
            return;
        if (await Task.WhenAny(ended.Task, world.Loop.PauseAsync(timeout)) != ended.Task)
            throw new EosException(Errno.TryAgain, $"filesystem {fs.Id} is repairing file {file}");
    }

    private async Task RunAsync(ReplicaOrder order, RestoreJob job)
    {
        await world.Loop.LagAsync();
        var end = await _work.RunAsync(job);
        if (fs.IsDead)
            return;

        _orders.End(job.Grant.Capability, order, end.ResultOf(order));
        if (end.LeavesGoodReplica)
            fs.Handle(new FilesystemProtocol.MadeGood(job.File));
        if (job.Task == RestoreTask.Verify && end.Outcome == ReplicaRepairOutcome.Checked)
            fs.Handle(new FilesystemProtocol.Examined(job.File));
    }

    private async Task RunAsync(RestoreJob job)
    {
        await world.Loop.LagAsync();
        var end = await _work.RunAsync(job);
        if (end.LeavesGoodReplica)
            fs.Handle(new FilesystemProtocol.MadeGood(job.File));
        else if (end is { Outcome: ReplicaRepairOutcome.Checked, Verdict.Kind: { } fault })
            fs.Handle(new FilesystemProtocol.FoundBad(job.Grant, fault) { IsAwaited = true });
        else if (end.Failure is { } failure)
        {
            world.Note($"fs {fs.Id}: {job.Task} of file {job.File} fails: {failure.Text}");
            if (job.Task == RestoreTask.Heal)
                fs.Handle(new FilesystemProtocol.LocalRepairFailed(job.File, ReplicaFault.Broken));
        }
        _running.Remove((job.File, job.Task), out var ended);
        ended!.SetResult();
    }

    private sealed class CallbackActorRef(Action<object> answer) : MinimalActorRef
    {
        public override ActorPath Path => ActorRefs.Nobody.Path;

        public override IActorRefProvider Provider => throw new NotSupportedException("it is in no actor system");

        protected override void TellInternal(object message, IActorRef sender) => answer(message);
    }
}
