using Akka.Actor;
using Akka.Cluster;
using Eos.Fst;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Uplinks;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Connects a node to its instance: by an uplink if it has only disks, else as a cluster member.</summary>
internal static class NodeEntry
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public static async Task<EosGroup> EnterAsync(
        ActorSystem system,
        HostOptions options,
        EosGroup group,
        CancellationToken ended
    )
    {
        if (options.Roles.All(role => role == EosNode.Fst))
            return group with { Uplink = await LinkAsync(system, ended) };

        var formed = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = FormationSettings.From(SectionOf(system, "eos.formation"), SectionOf(system, "eos.namespace"));
        system.ActorOf(
            ClusterFormation.Props(options.Name, settings, shards => formed.TrySetResult(shards)),
            ClusterFormation.Name
        );
        return group with { Shards = await formed.Task.WaitAsync(ended) };
    }

    /// <summary>Waits until all nodes with uplinks have reported to the gateway, for at most two heartbeats.</summary>
    public static async Task WaitForUplinksAsync(ActorSystem system, NodeRoster roster, CancellationToken ended)
    {
        using var timer = new PeriodicTimer(PollInterval);
        var end = BootClock.Instance.Now + (2 * UplinkSettingsOf(system).Interval);
        while (!roster.Linked.HasAllOf(roster.Last) && BootClock.Instance.Now < end)
            await timer.WaitForNextTickAsync(ended);
    }

    private static async Task<Uplink> LinkAsync(ActorSystem system, CancellationToken ended)
    {
        var settings = UplinkSettingsOf(system);
        var look = new ClusterLook(KvGroup.Get(system).Client);
        using var timer = new PeriodicTimer(settings.Interval / 2);
        GatewayList gateways;
        while ((gateways = await GatewayList.ReadAsync(look)).Places.IsEmpty)
            await timer.WaitForNextTickAsync(ended);

        var parts = new UplinkDependencies(
            Master.Incarnation.FromAddress(Cluster.Get(system).SelfUniqueAddress),
            settings,
            FilesystemSettings.From(SectionOf(system, "eos.fst")).ReportInterval,
            () => GatewayList.ReadAsync(look),
            () => CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance),
            SystemClock.Instance
        );
        var uplink = new Uplink(system, parts, gateways);
        await uplink.Ready.WaitAsync(ended);
        return uplink;
    }

    private static UplinkSettings UplinkSettingsOf(ActorSystem system) =>
        UplinkSettings.From(SectionOf(system, "eos.uplink"), SectionOf(system, "eos.formation"));

    private static Settings SectionOf(ActorSystem system, string path) => new(system.Settings.Config, path);
}
