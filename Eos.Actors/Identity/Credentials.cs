using System.ComponentModel;

namespace Eos.Identity;

/// <summary>What a caller says of itself, and how much of that is proved.</summary>
/// <param name="Host">Where it says to be.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Credentials(Proof Proof, uint Uid, uint Gid, string Name, string Host, string App)
{
    /// <summary>The role that is wanted; null: the caller's own.</summary>
    public uint? RoleUid { get; init; }

    /// <inheritdoc cref="RoleUid"/>
    public uint? RoleGid { get; init; }

    /// <summary>A key that stands for a user, from a gateway; empty: none.</summary>
    public string Key { get; init; } = "";

    /// <summary>The text of a token; empty: none.</summary>
    public string Token { get; init; } = "";

    /// <summary>Of one that has proved nothing, by what endpoint it comes: what gateway rules go by.</summary>
    public string Door { get; init; } = "none";

    /// <summary>What VOMS or the issuer of a token says of it; null: nothing.</summary>
    internal Endorsement? Endorsement { get; init; }

    public string Protocol => Proof == Proof.None ? Door : ProtocolOf(Proof);

    /// <summary>EOS's name for an authentication method, as rules and listings have it.</summary>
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
