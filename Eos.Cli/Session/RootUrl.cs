using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Eos.Cli.Commands;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Handles <c>root://HOST:PORT//path</c> URLs. A command has only one connection, so a URL is accepted only if its
/// address belongs to the connected instance.
/// </summary>
internal static class RootUrl
{
    private const string Scheme = "root://";
    private const int DefaultPort = 1094;

    /// <summary>Returns the path of a URL with its leading slashes, or null if the text is not such a URL.</summary>
    public static string? PathOf(string typed) =>
        typed.StartsWith(Scheme, StringComparison.Ordinal) && typed.IndexOf('/', Scheme.Length) is var slash and > 0
            ? typed[slash..]
            : null;

    /// <param name="typed">The arguments to check. Only URLs with a path are checked.</param>
    /// <exception cref="EosException">EXDEV if an address belongs to another instance.</exception>
    public static Task RequireOwnAsync(Session session, IEnumerable<string> typed, CancellationToken cancel) =>
        RequireOwnAddressesAsync(
            session,
            typed.Where(url => PathOf(url) is not null).SelectMany(url => url.Split('/')[2].Split(',')),
            cancel
        );

    /// <param name="addresses">`host` or `host:port`, each with or without `user@`.</param>
    /// <inheritdoc cref="RequireOwnAsync"/>
    public static async Task RequireOwnAddressesAsync(
        Session session,
        IEnumerable<string> addresses,
        CancellationToken cancel
    )
    {
        var connected = session.Options.Sockets.Count == 0 ? session.Options.Endpoints : [];
        List<string>? nodes = null;
        foreach (var address in addresses.Distinct())
        {
            if (await IsAmongAsync(address, connected, cancel))
                continue;
            nodes ??= await ListAddressesAsync(session, cancel);
            if (!await IsAmongAsync(address, nodes, cancel))
                throw new EosException(
                    Errno.CrossDevice,
                    $"'{address}' is not an address of the connected instance; connect to the other instance with --mgm, use xrdcp, or give the path without an address"
                );
        }
    }

    private static async Task<List<string>> ListAddressesAsync(Session session, CancellationToken cancel)
    {
        var status = await session.Client.AdministerAsync("console", "status", [], cancel: cancel);
        return [.. status.Records.SelectMany(node => node.ValueOf("root").Split(',').Append(node.ValueOf("node")))];
    }

    private static async Task<bool> IsAmongAsync(string address, IEnumerable<string> own, CancellationToken cancel)
    {
        if (Parse(address) is not { } named)
            return false;
        foreach (var known in own.Select(Parse).OfType<Uri>())
        {
            var isSamePort = known.Port == (named.Port < 0 ? DefaultPort : named.Port);
            if (!isSamePort && named.Port >= 0)
                continue;
            if (!await IsSameHostAsync(named, known, cancel))
                continue;
            if (isSamePort || await HasNoDefaultPortAsync(named, cancel))
                return true;
        }

        return false;
    }

    /// <summary>Parses an address, or returns null if it is invalid. A missing port is -1.</summary>
    private static Uri? Parse(string address) =>
        Uri.TryCreate(Scheme + address, UriKind.Absolute, out var url) && url.Host.Length > 0 ? url : null;

    private static async Task<bool> IsSameHostAsync(Uri one, Uri other, CancellationToken cancel)
    {
        if (one.Host == other.Host)
            return true;
        if (one.HostNameType != UriHostNameType.Dns && other.HostNameType != UriHostNameType.Dns)
            return false;
        var first = await ResolveAsync(one, cancel);
        var second = await ResolveAsync(other, cancel);
        return first.Intersect(second).Any() || (first.Any(IsLocal) && second.Any(IsLocal));
    }

    /// <summary>Checks whether the host is local and no other instance listens on the default port.</summary>
    private static async Task<bool> HasNoDefaultPortAsync(Uri named, CancellationToken cancel) =>
        (await ResolveAsync(named, cancel)).Any(IsLocal)
        && IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().All(one => one.Port != DefaultPort);

    private static bool IsLocal(IPAddress address) =>
        IPAddress.IsLoopback(address)
        || NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(adapter => adapter.GetIPProperties().UnicastAddresses)
            .Any(own => own.Address.Equals(address));

    private static async Task<IPAddress[]> ResolveAsync(Uri url, CancellationToken cancel)
    {
        try
        {
            return await Dns.GetHostAddressesAsync(url.DnsSafeHost, cancel);
        }
        catch (Exception unknown) when (unknown is SocketException or ArgumentException)
        {
            return [];
        }
    }
}
