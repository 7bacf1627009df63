using System.Net;
using Eos.Identity;

namespace Eos.Host.Authentication;

/// <summary>One protocol of XRootD by which clients say or prove who they are.</summary>
internal interface IAuthentication
{
    /// <summary>As clients name it: `sss`.</summary>
    string Name { get; }

    /// <summary>What clients are told: the name, a comma, and what they must know. Null: not offered now.</summary>
    /// <param name="isSecure">The connection has TLS.</param>
    string? Offer(bool isSecure);

    /// <summary>Null: the client has to answer <see cref="ClientLogin.Question"/> first.</summary>
    /// <param name="payload">What the client sends, from the name on.</param>
    /// <exception cref="CredentialException">It proves nothing.</exception>
    Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel);
}

/// <summary>A client that logs in, by one message or several.</summary>
/// <param name="isSecure">The connection has TLS.</param>
internal sealed class ClientLogin(IPEndPoint address, bool isSecure)
{
    public IPEndPoint Address => address;

    public bool IsSecure => isSecure;

    public ReadOnlyMemory<byte> Question { get; set; }

    /// <summary>What `gsi` remembers from one message to the next.</summary>
    public GsiHandshake? Handshake { get; set; }
}

/// <summary>Who a client says it is, and how that is proved.</summary>
internal sealed record ClientIdentity(Proof Credentials, string Name)
{
    public static readonly ClientIdentity Nobody = new(Proof.None, "");

    /// <summary>The user that has a proved name on this node; nobody if there is none.</summary>
    public (uint Uid, uint Gid) User { get; init; } = (VirtualIdentity.NobodyId, VirtualIdentity.NobodyId);

    /// <summary>A token that counts for all requests; empty: none.</summary>
    public string Token { get; init; } = "";

    /// <summary>What VOMS or the issuer of a token says of it; null: nothing.</summary>
    public Endorsement? Endorsement { get; init; }
}

/// <summary>A client has not proved who it is. The text is for the client.</summary>
internal sealed class CredentialException(string text) : Exception(text);
