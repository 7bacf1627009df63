using System.ComponentModel;

namespace Eos.Identity;

/// <summary>The identity that a caller states, and how it was authenticated.</summary>
/// <param name="Host">The host that the caller reports.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Credentials(Proof Proof, uint Uid, uint Gid, string Name, string Host, string App)
{
    /// <summary>The id of the requested role, or null to keep the caller's own.</summary>
    public uint? RoleUid { get; init; }

    /// <inheritdoc cref="RoleUid"/>
    public uint? RoleGid { get; init; }

    /// <summary>A key from a gateway that maps to a user, or empty if there is none.</summary>
    public string Key { get; init; } = "";

    /// <summary>The text of a token, or empty if there is none.</summary>
    public string Token { get; init; } = "";

    /// <summary>The endpoint that an unauthenticated caller used, for matching trusted proxy rules.</summary>
    public string Door { get; init; } = "none";

    /// <summary>The attributes asserted by VOMS or a token issuer, or null if there are none.</summary>
    internal Endorsement? Endorsement { get; init; }

    public string Protocol => Proof == Proof.None ? Door : ProtocolOf(Proof);

    /// <summary>Returns EOS's name for an authentication method, as used in rules and listings.</summary>
    public static string ProtocolOf(Proof proof) =>
        proof switch
        {
            Proof.ClusterKey or Proof.SharedKey => "sss",
            Proof.UnixSocket => "unix",
            Proof.Console => "console",
            Proof.Login => "login",
            Proof.Certificate => "https",
            Proof.Kerberos => "krb5",
            Proof.AccessKey => "s3",
            Proof.Proxy => "gsi",
            Proof.Issuer => "oauth2",
            Proof.Password => "password",
            Proof.Macaroon => "macaroon",
            _ => "none",
        };
}
