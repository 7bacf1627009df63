using Eos.Kernel;
using Eos.Roster;

namespace Eos.Host;

/// <summary>Which node an administrator means: by its name, one of its addresses, or its host.</summary>
internal sealed class NodeNames(NodeRoster roster)
{
    /// <summary>Longer than a session or an uplink outlives its node, by default.</summary>
    private const int LooksForEnd = 28;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250);

    public NodeInfo Self => roster.Self;

    /// <summary>Of `host:port`.</summary>
    public static string HostOf(string place) => place[..Math.Max(0, place.LastIndexOf(':'))];

    /// <exception cref="EosException">EAGAIN: the group does not answer.</exception>
    public async Task<RosterState> ReadAsync() =>
        await roster.ReadAsync() ?? throw new EosException(Errno.TryAgain, "the metadata store does not answer");

    /// <exception cref="EosException">EINVAL: the word may mean other nodes too.</exception>
    public async Task<bool> IsSelfAsync(string text) =>
        Self.IsMeantBy(text) && Find(await ReadAsync(), text) is not null;

    /// <summary>Waits until a node that has just died is known to be away.</summary>
    public async Task<bool> KeepsRunningAsync(NodeInfo node)
    {
        using var timer = new PeriodicTimer(Look);
        for (var looks = 0; looks < LooksForEnd; looks++)
        {
            if (!(await ReadAsync()).Living.Any(run => run.Place == node.Place))
                return false;
            await timer.WaitForNextTickAsync();
        }
        return true;
    }

    /// <summary>Null: it means none.</summary>
    /// <exception cref="EosException">EINVAL: it may mean several.</exception>
    public static NodeInfo? Find(RosterState all, string text) =>
        all.NodeInfos.Where(info => info.IsMeantBy(text)).ToList() switch
        {
            [] => null,
            [var one] => one,
            var some => throw new EosException(
                Errno.Invalid,
                $"'{text}' may mean {string.Join(" or ", some.Select(info => info.Place))}: write one of these"
            ),
        };
}
