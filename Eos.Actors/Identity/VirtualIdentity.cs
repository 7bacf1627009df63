using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Wire;

namespace Eos.Identity;

/// <summary>Specifies how an identity was authenticated. New values may only be appended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Proof
{
    /// <summary>Not authenticated. The caller is nobody.</summary>
    None = 0,

    /// <summary>A cluster key. The caller's stated identity is trusted, as with EOS's sss keytab.</summary>
    ClusterKey = 1,

    /// <summary>The peer credentials of a local process on a Unix socket.</summary>
    UnixSocket = 2,

    /// <summary>A TLS client certificate.</summary>
    Certificate = 3,

    /// <summary>A shared key that administrators have given to users of <c>root://</c>.</summary>
    SharedKey = 4,

    /// <summary>A Kerberos principal.</summary>
    Kerberos = 5,

    /// <summary>A certificate or proxy certificate over <c>root://</c>.</summary>
    Proxy = 6,

    /// <summary>A token signed by a configured issuer.</summary>
    Issuer = 10,

    /// <summary>A password that the instance has generated.</summary>
    Password = 11,

    /// <summary>A macaroon that the instance has issued.</summary>
    Macaroon = 12,

    /// <summary>A request signed with an S3 access key.</summary>
    AccessKey = 13,

    /// <summary>A browser session of the console.</summary>
    Console = 20,

    /// <summary>The credential that <c>eos login</c> has stored.</summary>
    Login = 21,
}

/// <summary>Represents the identity under which a request runs, for permission checks, display and logging.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record VirtualIdentity(Caller Caller, string Name, string Host, Proof Proof)
{
    /// <summary>The uid and gid of unauthenticated callers.</summary>
    public const uint NobodyId = 99;

    /// <summary>The uids that the caller may assume, including the current one.</summary>
    [NotEncoded("handle-holder")]
    public ImmutableArray<uint> Uids { get; init; } = [Caller.Uid];

    /// <summary>The caller's geotag, or empty if it is unknown.</summary>
    [NotEncoded("handle-holder")]
    public string Geotag { get; init; } = "";

    /// <summary>The token that the caller presented in addition to its credentials, or null.</summary>
    [NotEncoded("handle-holder")]
    public EosToken? Token { get; init; }

    /// <summary>The restrictions from a macaroon or an issuer's token, or null if there are none.</summary>
    [NotEncoded("handle-holder")]
    internal Scopes? Scopes { get; init; }

    /// <summary>The id of the share whose link the caller has presented, or null.</summary>
    [NotEncoded("handle-holder")]
    internal string? Link { get; init; }

    /// <inheritdoc cref="Identity.Lineage"/>
    internal string Lineage { get; init; } = "";

    /// <summary>
    /// Whether this is a full login, which may create credentials. A token, password or S3 key may not, in case it
    /// leaks.
    /// </summary>
    internal bool IsLoggedIn =>
        Uid != NobodyId && Caller.Token is null && Proof is not (Proof.Password or Proof.AccessKey);

    /// <summary>Whether another user, who is not root, has assumed this identity as a role.</summary>
    [NotEncoded("handle-holder")]
    internal bool IsRoleOfUser { get; init; }

    /// <summary>The authenticated identity that acts as this user by a role, token or grant, or null.</summary>
    [NotEncoded("handle-holder")] // Only its caller is encoded.
    internal VirtualIdentity? Principal { get; init; }

    /// <summary>Whether the <see cref="Principal"/> has a bucket owner's permissions by an S3 grant.</summary>
    internal bool IsByGrant => Caller.Grant is not null;

    /// <summary>The identity that is recorded in workflow events and in the recycle bin.</summary>
    internal VirtualIdentity Author => IsByGrant ? Principal ?? this : this;

    public uint Uid => Caller.Uid;
    public uint Gid => Caller.Gid;
    public string App => Caller.App;
    public bool IsRoot => Caller.IsRoot;

    /// <summary>Whether the caller may act as other users.</summary>
    public bool IsSudoer => Caller.IsRoot || Caller.IsSudoer;

    /// <summary>EOS's name for the authentication method.</summary>
    public string Protocol => Credentials.ProtocolOf(Proof);

    /// <summary>The caller's group ids.</summary>
    public ImmutableArray<uint> Gids => [Caller.Gid, .. Caller.Gids.Where(g => g != Caller.Gid)];

    /// <summary>Lifts the path limits to access a checked file's versions, which its token does not cover.</summary>
    internal VirtualIdentity WithoutPathLimits() =>
        this with
        {
            Scopes = null,
            Caller = Caller with
            {
                Token = Caller.Token is { } token ? token with { Paths = ["/"], Tree = true } : null,
            },
        };

    internal PolicyCaller ToPolicyCaller() => new(Uid == NobodyId ? null : Uid, Name, Caller.Groups) { Gids = Gids };

    public static VirtualIdentity Nobody(string host, string app) =>
        new(new Caller(NobodyId, NobodyId) { App = app }, "nobody", host, Proof.None);
}
