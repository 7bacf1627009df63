using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Makes the top directory of a new instance a tree with scheduled snapshots. The instance's first configuration
/// requests this, and no gateway serves while the request is pending. So the directory is still empty, and a gateway
/// completes what a crash has interrupted. The row of the request stays, so a removed schedule never returns.
/// </summary>
internal sealed class DefaultSnapshots(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context)
{
    /// <summary>The row is <see cref="Requested"/>, then the tree's mark, and then <see cref="Finished"/>.</summary>
    private const string Section = TreeSnapshotSettings.Section + "-default",
        Key = "state",
        Requested = "requested",
        Finished = "finished";

    /// <summary>Adds the request to the first configuration of an instance.</summary>
    public static Revision Request(Revision first, InstanceState now, OperationFacts facts) =>
        facts.Settings.SchedulesSnapshots && facts.Roster()?.Format >= Levels.SafeDefaultsFormat
            ? first.And(Section, Key, now[Section, Key] ?? Requested)
            : first;

    /// <summary>Carries out a pending request. Several gateways may do so at once.</summary>
    /// <returns>The error, or null on success.</returns>
    public async Task<Refusal?> FinishAsync(EosPath top)
    {
        if (Facts.Roster() is null)
            return null;

        // An empty change reads the configuration, which this gateway may not have received yet.
        var state = await ChangeAsync(_ => Revision.None);
        if (state?[Section, Key] == Requested)
        {
            var fresh = TreeSettings.KeyOf(await TreeSnapshotStore.AllocateMarkAsync(Context));
            state = await ChangeAsync(now =>
                now[Section, Key] == Requested ? Revision.Set(Section, Key, fresh) : Revision.None
            );
        }

        if (state is null)
            return Unavailable();
        return state[Section, Key] is { } mark and not Finished
            ? await CreateAsync(top, TreeSettings.IdOf(mark))
            : null;
    }

    private static Refusal Unavailable() => new(Errno.TryAgain, "the metadata store does not respond");

    private async Task<Refusal?> CreateAsync(EosPath path, DirectoryId mark)
    {
        if (await ResolveDirectoryIdAsync(path) is not ({ Directory: var top }, null))
            return new(Errno.NoEntry, $"{path}: no such directory");

        // The directory must know that its proc is not part of the tree before the store creates it.
        var error = await MarkAsync(call => new TreeProtocol.MarkTree(top, call, top, IsArrival: false)
        {
            HoldsProc = true,
        })
            ?? await new TreeSnapshotStore(mark, Facts, Context).CreateAsync()
            ?? await MarkAsync(call => new TreeSnapshotProtocol.MarkSnapshots(top, call, mark));
        if (error is not null)
            return error;

        var changed = await ChangeAsync(now =>
            now[Section, Key] == Finished ? Revision.None : Schedule(now, path, top, mark)
        );
        return changed is null ? Unavailable() : null;

        async Task<Refusal?> MarkAsync(Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
        {
            var reply = await ChangeWithOwnIdAsync(command);
            Facts.Cache.Forget(top);
            return FailureOf(reply, $"{path}");
        }
    }

    /// <summary>The directory is still empty, so the first snapshot is due only after a whole hour.</summary>
    private Revision Schedule(InstanceState now, EosPath path, DirectoryId top, DirectoryId mark)
    {
        var tree = new TreeSettings(TreeState.Writable)
        {
            Number = now.Changes + 1,
            IsReady = true,
            IsUnread = true,
        };
        var snapshots = new TreeSnapshotSettings(top.Value)
        {
            State = TreeSnapshotState.Ready,
            Schedule = TreeSnapshotSchedule.Default,
            ScheduledAt = Facts.Now.Seconds,
            StartsAt = (Facts.Now + TimeSpan.FromHours(1)).Seconds,
            MaxPercent = TreeSnapshotSettings.DefaultMaxPercent,
        };
        return TreeSnapshotTable
            .Set(mark, snapshots, $"snapshot schedule {path} {snapshots.Schedule}")
            .And(TreeSettings.Section, TreeSettings.KeyOf(top), $"{tree}")
            .And(Section, Key, Finished);
    }

    /// <returns>The configuration after the change, or null if the metadata store does not respond.</returns>
    private async Task<InstanceState?> ChangeAsync(Func<InstanceState, Revision> revise) =>
        (
            await Context.AskInstanceAsync(new InstanceProtocol.Change(Facts.NewOp(), revise))
            as InstanceProtocol.Changed
        )?.State;
}
