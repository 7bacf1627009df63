using System.Net;
using System.Net.Sockets;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>The <c>sss</c> method: the client authenticates with a shared key from the node's keytab.</summary>
internal sealed class SssAuthentication : IAuthentication
{
    private readonly ReloadedFile<ILookup<long, SssKey>>? _keytab;
    private readonly IClock _clock;
    private readonly ReplayCache _replayCache = new(2 * SssPacket.Lifetime);

    /// <summary>Creates the method. An empty <paramref name="keytab"/> path means that there is no keytab.</summary>
    public SssAuthentication(string keytab, IClock clock, ILogger log)
    {
        _clock = clock;
        if (keytab.Length > 0)
            _keytab = new ReloadedFile<ILookup<long, SssKey>>(keytab, Read, log);

        ILookup<long, SssKey> Read(string path)
        {
            var keys = SssKeytab.Read(path);
            if (keys.Count == 0)
                log.LogWarning("root://: the keytab {Path} contains no keys", path);
            return keys;
        }
    }

    public string Name => "sss";

    /// <summary>Returns the offer: cipher 0, version 2, the credential lifetime in seconds, no keytab.</summary>
    public string? Offer(bool isSecure) =>
        _keytab?.Content is { Count: > 0 } ? $"sss,0.+{(int)SssPacket.Lifetime.TotalSeconds}:" : null;

    public async Task<ClientIdentity?> CheckAsync(
        ReadOnlyMemory<byte> payload,
        ClientLogin login,
        CancellationToken cancel
    )
    {
        var keys = _keytab?.Content ?? throw new CredentialException("the server has no sss keys");
        var packet = SssPacket.Open(payload.Span, keys, _clock.Now);
        if (packet.Key.IsBoundToAddress && !await MatchesClientAsync(packet.Hosts, login.Address, cancel))
            throw new CredentialException("the sss credentials were created for a different address than the client's");
        if (!_replayCache.Add(packet.Nonce.Span, _clock.Now))
            throw new CredentialException("the sss credentials have been used before");
        var name = packet.Key.TrustsClientName ? packet.Name : packet.Key.User;
        var isToken = packet.Endorsement.StartsWith(SignedToken.Prefix, StringComparison.Ordinal);
        return new ClientIdentity(Proof.SharedKey, name) { Token = isToken ? packet.Endorsement : "" };
    }

    /// <summary>Checks that the client is one of the hosts, by address or, for old clients, by name.</summary>
    private static async Task<bool> MatchesClientAsync(
        IReadOnlyList<string> hosts,
        IPEndPoint client,
        CancellationToken cancel
    )
    {
        var places = hosts.Where(host => host.StartsWith('[')).ToList();
        if (places.Count > 0)
            return places.Any(place => IPEndPoint.TryParse(place, out var from) && IsSame(from, client));
        foreach (var host in hosts)
        {
            try
            {
                var addresses = await Dns.GetHostAddressesAsync(host, cancel);
                if (addresses.Any(address => IsSame(new IPEndPoint(address, client.Port), client)))
                    return true;
            }
            catch (Exception e) when (e is SocketException or ArgumentException)
            {
                // A name that does not resolve cannot match the client.
            }
        }
        return false;
    }

    private static bool IsSame(IPEndPoint one, IPEndPoint other) =>
        one.Port == other.Port && one.Address.MapToIPv6().Equals(other.Address.MapToIPv6());
}
