using Akka.Actor;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Adds block checksums to replicas stored by older releases, one at a time, at no more than the filesystem's scan
/// rate. Runs as the child <c>blocks</c> of the filesystem actor, which counts the remaining replicas, and stops when
/// done. Unfinished work resumes after a node restart.
/// </summary>
internal sealed class BlockSumActor : ReceiveActor
{
    public const string Name = "blocks";

    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stopped = new();
    private readonly IDisk _disk;
    private readonly FilesystemMeter _meter;
    private readonly DiskLane _lane;
    private readonly Pacer _pacer;

    public BlockSumActor(IDisk disk, FilesystemMeter meter, ulong rate)
    {
        _disk = disk;
        _meter = meter;
        _lane = meter.Scheduler.For(IoClass.Background);
        _pacer = new Pacer(rate, Burst);
        Receive<FilesystemProtocol.BlocksSummed>(done => Context.Parent.Tell(done));
        Receive<ReplicaFailed>(x => Context.GetLogger().Warning("{0}: file {1}: {2}", disk.Root, x.File, x.Why));
        Receive<PassCompleted>(x =>
        {
            Context.GetLogger().Info("{0}: added block checksums to {1} files", disk.Root, x.Replicas);
            Context.Stop(Self);
        });
        Receive<Status.Failure>(failure =>
        {
            Context.GetLogger().Warning("{0}: failed to add block checksums: {1}", disk.Root, failure.Cause.Message);
            Context.Stop(Self);
        });
    }

    public static Props Props(IDisk disk, FilesystemMeter meter, ulong rate) =>
        Akka.Actor.Props.Create(() => new BlockSumActor(disk, meter, rate));

    protected override void PreStart() => RunAsync(Self).PipeTo(Self);

    protected override void PostStop() => _stopped.Cancel();

    private async Task<PassCompleted> RunAsync(IActorRef self)
    {
        await Task.Yield(); // Keep disk I/O off the actor's thread.
        ulong all = 0;
        using var folders = await _lane.RunAsync(() => _disk.SurveyInSteps().GetEnumerator());
        while (await _lane.RunAsync(folders.MoveNext, _stopped.Token))
        {
            foreach (var record in folders.Current?.Kept.Where(record => record.Blocks is null) ?? [])
            {
                if (await SumAsync(record) is { } wrong)
                {
                    self.Tell(wrong);
                    continue;
                }
                self.Tell(new FilesystemProtocol.BlocksSummed(1));
                all++;
            }
        }
        return new PassCompleted(all);
    }

    /// <summary>Adds block checksums to a replica. Returns the error, or null if done or deleted.</summary>
    private async Task<ReplicaFailed?> SumAsync(ReplicaRecord record)
    {
        try
        {
            using var stored = await _lane.RunAsync(() => _disk.Open(record.File, record.Open));
            var (sum, blocks) = await BlockSums.ReadAsync(stored, _lane, _meter, _pacer, _stopped.Token);
            if (sum != record.Checksum || (ulong)stored.Length != record.Size)
                return new ReplicaFailed(
                    record.File,
                    "the data does not match the recorded size or checksum; see `eos file verify`"
                );
            await _lane.RunAsync(() => _disk.Rewrite(stored.Record with { Blocks = blocks }));
            return null;
        }
        catch (DiskFault gone) when (gone.Why == Errno.NoEntry)
        {
            return null;
        }
        catch (DiskFault fault)
        {
            return new ReplicaFailed(record.File, fault.Message);
        }
    }

    private sealed record ReplicaFailed(FileId File, string Why);

    private sealed record PassCompleted(ulong Replicas);
}
