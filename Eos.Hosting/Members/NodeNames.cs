using Eos.Kernel;
using Eos.Roster;

namespace Eos.Host;

/// <summary>Resolves the node that an administrator specifies by name, address or host.</summary>
internal sealed class NodeNames(NodeRoster roster)
{
    /// <summary>Enough polls to outlast the default timeout of a session or an uplink.</summary>
    private const int MaxLivenessPolls = 28;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public NodeInfo Self => roster.Self;

    /// <summary>Returns the host part of <c>host:port</c>.</summary>
    public static string HostOf(string place) => place[..Math.Max(0, place.LastIndexOf(':'))];

    /// <exception cref="EosException">EAGAIN: the metadata store does not respond.</exception>
    public async Task<RosterState> ReadAsync() =>
        await roster.ReadAsync() ?? throw new EosException(Errno.TryAgain, "the metadata store does not respond");

    /// <exception cref="EosException">EINVAL: the name also matches other nodes.</exception>
    public async Task<bool> IsSelfAsync(string text) => Self.Matches(text) && Find(await ReadAsync(), text) is not null;

    /// <summary>Checks whether a node is running, waiting long enough to detect one that has just died.</summary>
    public async Task<bool> KeepsRunningAsync(NodeInfo node)
    {
        using var timer = new PeriodicTimer(PollInterval);
        for (var looks = 0; looks < MaxLivenessPolls; looks++)
        {
            if (!(await ReadAsync()).LiveIncarnations.Any(run => run.Place == node.Address))
                return false;
            await timer.WaitForNextTickAsync();
        }
        return true;
    }

    /// <summary>Returns the matching node, or null if there is none.</summary>
    /// <exception cref="EosException">EINVAL: several nodes match.</exception>
    public static NodeInfo? Find(RosterState all, string text) =>
        all.NodeInfos.Where(info => info.Matches(text)).ToList() switch
        {
            [] => null,
            [var one] => one,
            var some => throw new EosException(
                Errno.Invalid,
                $"'{text}' may mean {string.Join(" or ", some.Select(info => info.Address))}: specify one of them"
            ),
        };
}
