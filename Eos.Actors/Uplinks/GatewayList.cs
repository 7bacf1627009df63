using System.Collections.Immutable;
using Eos.Master;
using Eos.Roster;

namespace Eos.Uplinks;

/// <summary>The gateways that run.</summary>
/// <param name="Places">`host:port` of their remoting.</param>
/// <param name="HasOld">One of them knows no uplinks, and sees only the disks of members.</param>
internal sealed record GatewayList(ImmutableArray<string> Places, bool HasOld)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>A gateway counts when its run has written its node info.</summary>
    public static GatewayList From(RosterState roster)
    {
        var infos = roster.Running.Where(info => roster.Gateways.Contains(info.Place)).ToList();
        return new GatewayList(
            [.. infos.Select(info => info.Place)],
            infos.Exists(info => info.Levels.Messages.Highest < UplinkProtocol.Level)
        );
    }

    /// <summary>Asks the group. None: no gateway runs, or the group does not answer.</summary>
    public static async Task<GatewayList> ReadAsync(ClusterLook look) =>
        await look.TakeAsync(Timeout).ConfigureAwait(false) is { } picture
            ? From(RosterState.From(picture))
            : new GatewayList([], HasOld: false);
}
