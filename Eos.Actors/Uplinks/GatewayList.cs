using System.Collections.Immutable;
using Eos.Master;
using Eos.Roster;

namespace Eos.Uplinks;

/// <summary>The list of running gateways.</summary>
/// <param name="Places">Their remoting addresses, as <c>host:port</c>.</param>
/// <param name="HasOld">Whether any gateway predates uplinks and sees only the disks of cluster members.</param>
internal sealed record GatewayList(ImmutableArray<string> Places, bool HasOld)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Lists the gateways whose current incarnation has written its node info.</summary>
    public static GatewayList From(RosterState roster)
    {
        var infos = roster.Running.Where(info => roster.Gateways.Contains(info.Address)).ToList();
        return new GatewayList(
            [.. infos.Select(info => info.Address)],
            infos.Exists(info => info.Levels.Messages.Highest < UplinkProtocol.Level)
        );
    }

    /// <summary>Reads the list from the metadata store. It is empty if the store does not respond.</summary>
    public static async Task<GatewayList> ReadAsync(ClusterLook look) =>
        await look.TakeAsync(Timeout).ConfigureAwait(false) is { } picture
            ? From(RosterState.From(picture))
            : new GatewayList([], HasOld: false);
}
