using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>
/// Caches callers' host names for access rules, and queues waiting requests. Mutable; owned by one gateway.
/// </summary>
/// <param name="lookUp">Starts <see cref="HostNames.ResolveAsync"/>; pass its result to <c>Learn</c>.</param>
internal sealed class HostNames<TWaiter>(int size, Action<string> lookUp)
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, (string? Name, Instant Expires)> _known = [];
    private readonly Dictionary<string, List<TWaiter>> _waiting = [];

    /// <summary>Returns the verified name of an address, or null if it has none or is not resolved yet.</summary>
    public string? NameOf(string host) => _known.GetValueOrDefault(host).Name;

    /// <summary>Returns true if the waiter is queued for a lookup. An expired name is used meanwhile.</summary>
    public bool TryDefer(string host, TWaiter waiter, Instant now)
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

    /// <summary>Caches the result of a lookup, and returns its waiters.</summary>
    public List<TWaiter> Complete(HostNames.Resolved found, Instant now)
    {
        if (_known.Count >= size)
            _known.Clear();
        _known[found.Address] = (found.Name, now + Ttl);
        return _waiting.Remove(found.Address, out var waiters) ? waiters : [];
    }
}

/// <summary>Resolves host names with the system's resolver.</summary>
internal static class HostNames
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns a name only if it resolves back to the address, as reverse DNS can be forged.</summary>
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
