using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Support.Files;

/// <summary>What <see cref="RestoreActor"/> is in a node: it runs the real repairs, each once.</summary>
internal sealed class SimRestorer(SimServers world, SimFilesystem fs)
{
    private readonly Restorer _restorer = new(fs, new SimPeers(world, () => fs.IsDead));
    private readonly Dictionary<(FileId, RestoreTask), TaskCompletionSource> _running = [];
    private readonly RestoreWork _work = new(
        fs,
        new SimPeers(world, () => fs.IsDead),
        RestoreSettings.From(new Settings(Settings.Reference, "eos.fst.restore")),
        SimProcess.Settings
    );
    private readonly Dictionary<OpId, Task<OrderResult>> _orders = [];

    /// <summary>A repetition starts nothing twice.</summary>
    public void Take(ReplicaOrder order, Action<object> answer) =>
        world.Loop.Start(async () =>
        {
            if (!_orders.TryGetValue(order.Id, out var result))
                _orders[order.Id] = result = RunAsync(order);
            await result;
            if (!fs.IsDead)
                answer(await result);
        });

    public void Take(object message)
    {
        var job = message switch
        {
            FilesystemProtocol.FoundBad x => new RestoreJob(RestoreTask.Heal, x.Replica, null),
            ReplicaOrder x => new RestoreJob(RestoreTask.Attach, GrantOf(x.Capability), x.Replaces)
            {
                Ordinal = (int)x.Ordinal,
                Order = x,
            },
            _ => new RestoreJob(RestoreTask.Heal, GrantOf(((FstProtocol.VerifyReplica)message).Capability), null),
        };
        if (_running.TryAdd((job.File, job.Task), new TaskCompletionSource()))
            world.Loop.Start(() => RunAsync(job));
    }

    public async Task WhenHealedAsync(FileId file, TimeSpan patience)
    {
        if (!_running.TryGetValue((file, RestoreTask.Heal), out var ended))
            return;
        if (await Task.WhenAny(ended.Task, world.Loop.PauseAsync(patience)) != ended.Task)
            throw new EosException(Errno.TryAgain, $"filesystem {fs.Id} is repairing file {file}");
    }

    private async Task<OrderResult> RunAsync(ReplicaOrder order)
    {
        await world.Loop.LagAsync();
        return (await _work.RunAsync(_work.JobOf(order)!)).ResultOf(order)!;
    }

    private ChainGrant GrantOf(string text)
    {
        var capability = SignedCapability.Peek(text)!;
        return new ChainGrant(capability, text, capability.Locations.IndexOf(fs.Id));
    }

    private async Task RunAsync(RestoreJob job)
    {
        try
        {
            await world.Loop.LagAsync();
            var fault = await _restorer.ExamineAsync(job.Grant.Capability, whole: true);
            if (job.Task == RestoreTask.Attach && fault is null && !job.IsStripe)
                await _restorer.AttachAsync(job);
            else if (job.Task == RestoreTask.Attach || fault is not null)
                await _restorer.MakeAsync(job, fault);
            fs.Handle(new FilesystemProtocol.MadeGood(job.File));
        }
        catch (Exception failure) when (failure is EosException or DiskFault)
        {
            world.Note($"fs {fs.Id}: {job.Task} of file {job.File} fails: {failure.Message}");
            if (job.Task == RestoreTask.Heal)
                fs.Handle(new FilesystemProtocol.LeftBad(job.File, ReplicaFault.Broken));
        }
        _running.Remove((job.File, job.Task), out var ended);
        ended!.SetResult();
    }
}
