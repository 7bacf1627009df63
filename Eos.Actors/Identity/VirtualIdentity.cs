using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;

namespace Eos.Identity;

/// <summary>Specifies how an identity was authenticated. New values may only be appended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Proof
{
    /// <summary>Not at all: nobody.</summary>
    None = 0,

    /// <summary>
    /// The caller holds a key of the cluster and is believed what it claims, as with EOS's sss keytab.
    /// </summary>
    ClusterKey = 1,

    /// <summary>
    /// A process on a node's machine: the kernel has told the node at a Unix socket which user runs it.
    /// </summary>
    UnixSocket = 2,

    /// <summary>The holder of a certificate's key, by TLS.</summary>
    Certificate = 3,

    /// <summary>The holder of a key that administrators have given to users of `root://`.</summary>
    SharedKey = 4,

    /// <summary>A principal of Kerberos.</summary>
    Kerberos = 5,

    /// <summary>The holder of a certificate's key at `root://`, or of that of a proxy certificate.</summary>
    Proxy = 6,

    /// <summary>The bearer of a token that a configured issuer has signed.</summary>
    Issuer = 10,

    /// <summary>A user with a password that the instance has made.</summary>
    Password = 11,

    /// <summary>The bearer of a macaroon that the instance has issued.</summary>
    Macaroon = 12,

    /// <summary>The holder of a key of S3, by a signature.</summary>
    AccessKey = 13,

    /// <summary>A browser that has logged in to the console.</summary>
    Console = 20,

    /// <summary>The holder of the credential that `eos login` has stored.</summary>
    Login = 21,
}

/// <summary>Represents the identity under which a request runs, for permission checks, display and logging.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VirtualIdentity(Caller Caller, string Name, string Host, Proof Proof)
{
    /// <summary>Uid and gid of those who prove nothing.</summary>
    public const uint NobodyId = 99;

    /// <summary>The user ids that the caller may take, its present one among them.</summary>
    public ImmutableArray<uint> Uids { get; init; } = [Caller.Uid];

    /// <summary>Where the caller is; empty: not known.</summary>
    public string Geotag { get; init; } = "";

    /// <summary>What it showed beside its credential; null: nothing.</summary>
    public EosToken? Token { get; init; }

    /// <summary>What a macaroon or the token of an issuer leaves of the user's rights; null: all.</summary>
    internal Scopes? Scopes { get; init; }

    /// <inheritdoc cref="Identity.Lineage"/>
    internal string Lineage { get; init; } = "";

    /// <summary>A full login, which may create credentials: a leaked token, password or S3 key must not.</summary>
    internal bool IsLoggedIn =>
        Uid != NobodyId && Caller.Token is null && Proof is not (Proof.Password or Proof.AccessKey);

    /// <summary>Somebody else, who is not root, acts in this role.</summary>
    internal bool IsRoleOfUser { get; init; }

    /// <summary>
    /// Who has authenticated, if he acts as this user by a role, a token or a grant. Null: this user has.
    /// </summary>
    internal VirtualIdentity? Principal { get; init; }

    /// <summary>The <see cref="Principal"/> has the permissions of a bucket's owner by a grant of S3.</summary>
    internal bool IsByGrant { get; init; }

    /// <summary>Whom workflow events and the recycle bin name.</summary>
    internal VirtualIdentity Author => IsByGrant ? Principal! : this;

    public uint Uid => Caller.Uid;
    public uint Gid => Caller.Gid;
    public string App => Caller.App;
    public bool IsRoot => Caller.IsRoot;

    /// <summary>May act for others.</summary>
    public bool IsSudoer => Caller.IsRoot || Caller.IsSudoer;

    /// <summary>EOS's name for the authentication method.</summary>
    public string Protocol => Credentials.ProtocolOf(Proof);

    /// <summary>The caller's group ids.</summary>
    public ImmutableArray<uint> Gids => [Caller.Gid, .. Caller.Gids.Where(g => g != Caller.Gid)];

    /// <summary>
    /// For steps on the versions of a file whose path has been checked. A token for it does not cover them.
    /// </summary>
    internal VirtualIdentity WithoutPathLimits() =>
        this with
        {
            Scopes = null,
            Caller = Caller with
            {
                Token = Caller.Token is { } token ? token with { Paths = ["/"], Tree = true } : null,
            },
        };

    public static VirtualIdentity Nobody(string host, string app) =>
        new(new Caller(NobodyId, NobodyId) { App = app }, "nobody", host, Proof.None);
}
