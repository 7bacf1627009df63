using Eos.Raft;
using static Eos.Raft.RaftProtocol;

namespace Eos.Kv;

/// <summary>
/// Applies the rest of a stopped member's log to its state. Uncommitted entries are applied too, because no other
/// member is left to confirm commits, and acknowledged writes may be among them.
/// </summary>
internal sealed class OfflineReplay : IStateMachineOwner
{
    private const ulong ReadBytes = 4 << 20;

    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _progressed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private ulong _applied;

    private OfflineReplay() { }

    /// <exception cref="StateRefused">The state file is unusable.</exception>
    /// <exception cref="RaftLogRefused">
    /// The log is truncated, corrupt, or from another cluster than the state.
    /// </exception>
    public static async Task RunAsync(
        string state,
        string log,
        string cluster,
        StateSettings settings,
        RaftLogSettings logSettings
    )
    {
        var owner = RaftLogFile.OwnerOf(log, logSettings);
        if (owner.Cluster != cluster)
            throw RaftLogRefused.File(
                log,
                $"belongs to cluster {owner.Cluster}, but the state file belongs to {cluster}",
                ""
            );
        var replay = new OfflineReplay();
        LogIndex end;
        using (var source = RaftLog.Open(log, owner, create: false, logSettings, replay.Disk))
        using (
            var engine = KvEngine.Open(
                state,
                cluster,
                Membership.FromVoters([]),
                settings,
                digestInterval: ulong.MaxValue,
                replay
            )
        )
        {
            RaftStart.Compare(source.Contents, engine.Opened.Position, Path.GetDirectoryName(log)!);
            end = source.Contents.View.Last.Index;
            for (var next = engine.Opened.Position.Index.Next; next <= end; )
                next = await replay
                    .ApplyAsync(engine, await replay.ReadAsync(source, next).ConfigureAwait(false))
                    .ConfigureAwait(false);
        }
        using var db = StateDatabase.OpenAlone(state, settings, settings.PageCacheBytes);
        if (StateMark.Load(db).Position.Index < end)
            throw new IOException($"{state} could not be written up to entry {end}");
    }

    public void Applied(LogIndex upTo)
    {
        Volatile.Write(ref _applied, upTo.Value);
        _progressed.TrySetResult();
    }

    public void Kept(SnapshotInfo snapshot) { }

    /// <summary>Does nothing. It is called only after a disk error, which ends the replay.</summary>
    public void ReadAgain(LogIndex from, Action<IReadOnlyList<LogBatch>> found) { }

    public void Disk(Exception? trouble)
    {
        if (trouble is not null)
            _failed.TrySetException(trouble);
    }

    public void Snapshots(Exception? trouble) { }

    public void Failed(Exception why) => _failed.TrySetException(why);

    private async Task<RaftLogSlice> ReadAsync(RaftLog log, LogIndex from)
    {
        var found = new TaskCompletionSource<RaftLogSlice>(TaskCreationOptions.RunContinuationsAsynchronously);
        log.Read(from, ReadBytes, found.SetResult);
        await WaitOrFailAsync(found.Task).ConfigureAwait(false);
        return await found.Task.ConfigureAwait(false);
    }

    /// <summary>Applies the batches and returns the next log index.</summary>
    private async Task<LogIndex> ApplyAsync(KvEngine engine, RaftLogSlice slice)
    {
        foreach (var batch in slice.Batches)
            engine.Apply(batch, null);
        var last = slice.Batches[^1].Last;
        while (true)
        {
            _progressed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (Volatile.Read(ref _applied) >= last.Value)
                return last.Next;
            await WaitOrFailAsync(_progressed.Task).ConfigureAwait(false);
        }
    }

    private async Task WaitOrFailAsync(Task what) => await await Task.WhenAny(what, _failed.Task).ConfigureAwait(false);
}
