using System.Net;
using Eos.Identity;

namespace Eos.Host.Authentication;

/// <summary>An XRootD authentication protocol.</summary>
internal interface IAuthentication
{
    /// <summary>The protocol name that clients use, such as <c>sss</c>.</summary>
    string Name { get; }

    /// <summary>Returns the protocol name and parameters to send to clients, or null if not available.</summary>
    /// <param name="isSecure">Whether the connection uses TLS.</param>
    string? Offer(bool isSecure);

    /// <summary>Returns the identity, or null if the client must first answer the login's challenge.</summary>
    /// <param name="payload">The client's credentials, starting with the protocol name.</param>
    /// <exception cref="CredentialException">The credentials are invalid.</exception>
    Task<ClientIdentity?> CheckAsync(ReadOnlyMemory<byte> payload, ClientLogin login, CancellationToken cancel);
}

/// <summary>The state of a client's login, which may take several messages.</summary>
/// <param name="isSecure">Whether the connection uses TLS.</param>
internal sealed class ClientLogin(IPEndPoint address, bool isSecure)
{
    public IPEndPoint Address => address;

    public bool IsSecure => isSecure;

    public ReadOnlyMemory<byte> Challenge { get; set; }

    /// <summary>The state that <c>gsi</c> keeps between messages.</summary>
    public GsiHandshake? Handshake { get; set; }
}

/// <summary>The name that a client states, and the kind of credentials that authenticate it.</summary>
internal sealed record ClientIdentity(Proof Credentials, string Name)
{
    public static readonly ClientIdentity Nobody = new(Proof.None, "");

    /// <summary>The local uid and gid of the authenticated name, or nobody if there is no such user.</summary>
    public (uint Uid, uint Gid) User { get; init; } = (VirtualIdentity.NobodyId, VirtualIdentity.NobodyId);

    /// <summary>A token that applies to all requests, or empty if there is none.</summary>
    public string Token { get; init; } = "";

    /// <summary>The attributes that VOMS or a token issuer asserts for the client, or null.</summary>
    public Endorsement? Endorsement { get; init; }

    /// <summary>The time in UTC at which an issuer's token expires, or null for other credentials.</summary>
    public DateTime? ExpiresAt { get; init; }

    /// <summary>The certificate that must stay valid while the connection lasts, or null if there is none.</summary>
    public ClientCertificate? Certificate { get; init; }
}

/// <summary>Thrown when a client fails to authenticate. The message is sent to the client.</summary>
internal sealed class CredentialException(string text) : Exception(text);
