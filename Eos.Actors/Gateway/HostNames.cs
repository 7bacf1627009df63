using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// The names of callers' addresses, for rules of access, and who waits for one. Mutable; belongs to one gateway.
/// </summary>
/// <param name="lookUp">Starts <see cref="HostNames.ResolveAsync"/>; its result comes to <see cref="Learn"/>.</param>
internal sealed class HostNames<TWaiter>(int size, Action<string> lookUp)
{
    private static readonly TimeSpan Life = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (string? Name, Instant Expires)> _known = [];
    private readonly Dictionary<string, List<TWaiter>> _waiting = [];

    /// <summary>Null: the address has no confirmed name, or it has not been looked up.</summary>
    public string? NameOf(string host) => _known.GetValueOrDefault(host).Name;

    /// <summary>True: the waiter is kept until the name is known. An expired name counts meanwhile.</summary>
    public bool Waits(string host, TWaiter waiter, Instant now)
    {
        var isKnown = _known.TryGetValue(host, out var known);
        if ((isKnown && now < known.Expires) || !IPAddress.TryParse(host, out _))
            return false;
        if (!_waiting.TryGetValue(host, out var waiters))
        {
            _waiting[host] = waiters = [];
            lookUp(host);
        }
        if (!isKnown)
            waiters.Add(waiter);
        return !isKnown;
    }

    /// <returns>Those who have waited for it.</returns>
    public List<TWaiter> Learn(HostNames.Resolved found, Instant now)
    {
        if (_known.Count >= size)
            _known.Clear();
        _known[found.Address] = (found.Name, now + Life);
        return _waiting.Remove(found.Address, out var waiters) ? waiters : [];
    }
}

/// <summary>Asks the system's resolver.</summary>
internal static class HostNames
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>A name counts only if it leads back to the address: its owner can claim any name.</summary>
    public static async Task<Resolved> ResolveAsync(string host)
    {
        var address = IPAddress.Parse(host);
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        try
        {
            var name = (await Dns.GetHostEntryAsync(address).WaitAsync(Timeout).ConfigureAwait(false)).HostName;
            var addresses = await Dns.GetHostAddressesAsync(name).WaitAsync(Timeout).ConfigureAwait(false);
            return new Resolved(host, addresses.Contains(address) ? name.ToLowerInvariant() : null);
        }
        catch (Exception e) when (e is SocketException or TimeoutException or ArgumentException)
        {
            return new Resolved(host, null);
        }
    }

    public sealed record Resolved(string Address, string? Name);
}
