using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Copies or moves a replica or stripe to another filesystem. Work already done counts as a success.</summary>
internal sealed class CopyJob(SourceItem item, FsId source, FsId target, bool moves, JobStart start)
    : JobOperation(item, start)
{
    /// <summary>Whether to skip the move if the file is not healthy or would become less fault-tolerant.</summary>
    public bool IsOptional { get; init; }

    protected override async Task<IFinal> RunAsync()
    {
        if (await FindAsync() is not { Record.Content: var content } found)
            return Ended();
        if (!content.Locations.Contains(source) || content.Locations.Contains(target))
            return Ended();

        var places = Places;
        var health = places.Evaluate(content);
        var to = places.Of(target);
        if (
            IsOptional
            && (
                health.State != FileState.Healthy
                || !RepairPlan.KeepsSpread(health, places.Of(source), to.Node, to.Device)
            )
        )
            return Ended();
        if (places.PresenceOf(source) != Presence.Online || places.PresenceOf(target) != Presence.Online)
            return Ended(new Refusal(Errno.NetworkUnreachable, $"filesystem {source} or {target} is offline"));

        IoClass = IsOptional ? IoClass.Background : IoClass.Repair;

        if (content.ActiveFill is { } fill)
            return Ended(
                fill.Target == target
                    ? await RunFillAsync(found, health, fill)
                    : Namespace.FillRules.ValidateNoFill(found.Record)
            );

        // A stripe is stored only once, so it is always moved.
        return Ended(await CopyAsync(found, health, target, moves || content.Layout.IsCoded ? source : null));
    }
}
