using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Spreads clients over the nodes of the nearest site. A client does not know the sites before it is connected, so it
/// takes the nodes that accept a TCP connection about as soon as the fastest. The clients of one machine prefer the
/// same node, whose caches reflect the changes of their earlier commands.
/// </summary>
internal static class NodeOrder
{
    /// <summary>How much later than the fastest a node of the same site may respond.</summary>
    private static readonly TimeSpan SiteMargin = TimeSpan.FromMilliseconds(5);

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns the nodes in the order in which to try them.</summary>
    /// <param name="failed">The node of the previous connection, or null. It comes last, as it may be hanging.</param>
    public static async Task<List<Uri>> ChooseAsync(IReadOnlyList<Uri> nodes, Uri? failed, string machine)
    {
        List<Uri> others = [.. nodes.Where(node => node != failed).OrderBy(node => RankOf(node, machine))];
        if (others.Count > 1)
        {
            using var probing = new CancellationTokenSource(ProbeTimeout);
            var probes = others.ConvertAll(node => AcceptsAsync(node, probing.Token));
            others = await NearestFirstAsync(others, probes, () => Task.Delay(SiteMargin)).ConfigureAwait(false);
            await probing.CancelAsync().ConfigureAwait(false);
        }
        return [.. others, .. nodes.Where(node => node == failed)];
    }

    /// <summary>Moves the nodes that respond within a margin of the fastest to the front, in their order.</summary>
    /// <param name="probes">For each node, whether it has accepted a connection.</param>
    public static async Task<List<Uri>> NearestFirstAsync(List<Uri> nodes, List<Task<bool>> probes, Func<Task> margin)
    {
        await foreach (var probe in Task.WhenEach(probes).ConfigureAwait(false))
        {
            if (!await probe.ConfigureAwait(false))
                continue;
            await Task.WhenAny(Task.WhenAll(probes), margin()).ConfigureAwait(false);
            break;
        }

        List<Uri> near = [];
        List<Uri> far = [];
        foreach (var (node, probe) in nodes.Zip(probes))
            (probe.IsCompleted && await probe.ConfigureAwait(false) ? near : far).Add(node);
        return [.. near, .. far];
    }

    private static ulong RankOf(Uri node, string machine) =>
        BitConverter.ToUInt64(SHA256.HashData(Encoding.UTF8.GetBytes($"{machine} {node.Authority}")));

    private static async Task<bool> AcceptsAsync(Uri node, CancellationToken cancel)
    {
        try
        {
            using var socket = await HostSockets.ConnectAsync(node.IdnHost, node.Port, cancel).ConfigureAwait(false);
            return true;
        }
        catch (Exception e) when (e is SocketException or OperationCanceledException or ArgumentException)
        {
            return false; // The attempt to connect reports the error.
        }
    }
}
