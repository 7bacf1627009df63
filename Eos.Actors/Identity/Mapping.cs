using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Who a caller is, or why it is nobody here at all.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Mapped(VirtualIdentity Who, Refusal? Refusal);

/// <summary>
/// Turns what a caller says, and what it has proved, into who it is. In EOS's order: nobody; the id that its credential
/// has by name, if that authentication method is allowed; what a trusted proxy says of its users; root is a sudoer; a
/// key; a token; what the rules say of the name; the role that it wants.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Mapping
{
    /// <param name="open">Opens the text of a token.</param>
    public static Mapped Map(Credentials c, VidBook book, UserBook users, Func<string, TokenCheck> open)
    {
        var who = Base(c, book, users) with { Geotag = book.GeotagOf(c.Host) };
        if (c.Key.Length > 0)
            who = ByKey(c, who, book, users);
        who = ByEndorsement(c, ByRule(c, who, book, users), book, users);
        if (c is { Proof: Proof.Issuer, Endorsement: { } token })
            return Scoped(c, who, token.ReadScopes(), book);
        var isSudoer = IsSudoer(who, book); // also with a token, which takes the right itself away
        if (c.Token.Length > 0)
        {
            var (bearer, refusal) = ByToken(c, who, book, users, open(c.Token));
            if (refusal is not null)
                return new Mapped(who, refusal);
            who =
                who.Uid == bearer.Uid || who.Uid == VirtualIdentity.NobodyId ? bearer : bearer with { Principal = who };
        }
        return Named(InRole(c, Allowed(who, book), isSudoer, book, users));
    }

    /// <summary>The bearer of a macaroon is its user, whatever else it has proved.</summary>
    internal static Mapped Map(Credentials c, MacaroonBearer bearer, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = Proof.Macaroon };
        var who = ToIdentity((bearer.Uid, bearer.Gid), nobody, users) with
        {
            Geotag = book.GeotagOf(c.Host),
            Lineage = bearer.Lineage,
        };
        return Scoped(c, who, bearer.Scopes, book);
    }

    /// <summary>A console session or a stored login is its user, with the rights that he has now.</summary>
    internal static Mapped Map(Credentials c, Proof method, (uint Uid, uint Gid) user, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = method };
        var who = ToIdentity(user, nobody, users) with { Geotag = book.GeotagOf(c.Host) };
        return Named(InRole(c, Allowed(who, book), IsSudoer(who, book), book, users));
    }

    /// <summary>A bearer with scopes takes no role, and is never root, whose rights reach beyond paths.</summary>
    private static Mapped Scoped(Credentials c, VirtualIdentity who, Scopes scopes, VidBook book)
    {
        if (who.Uid == 0 || (c.RoleUid ?? who.Uid) != who.Uid || (c.RoleGid ?? who.Gid) != who.Gid)
            return new Mapped(who, new Refusal(Errno.NotPermitted, "this token acts neither as root nor in a role"));
        var caller = Allowed(who, book).Caller with { IsSudoer = false };
        return Named(new Mapped(who with { Scopes = scopes, Caller = caller }, null));
    }

    /// <summary>As `sys.owner.auth` names it: `sss:ann`.</summary>
    private static Mapped Named(Mapped mapped) =>
        mapped.Who.Proof == Proof.None
            ? mapped
            : mapped with
            {
                Who = mapped.Who with
                {
                    Caller = mapped.Who.Caller with { Auth = $"{mapped.Who.Protocol}:{mapped.Who.Name}" },
                },
            };

    /// <summary>
    /// Holders of the instance's key are believed their number, processes on a node's machine have theirs from the
    /// kernel, and others that of their name, from the node that has seen their credential. The subject of a
    /// certificate is nobody here unless a rule names it: certificate authorities do not assign this instance's ids.
    /// </summary>
    private static VirtualIdentity Base(Credentials c, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = c.Proof };
        if (c.Proof == Proof.None)
            return IsGateway(c, book)
                ? ToIdentity(users.Find(c.Name) is { } user ? user : (c.Uid, c.Gid), nobody, users)
                : nobody;
        return c.Proof is not (Proof.Certificate or Proof.Proxy or Proof.Issuer) && book.IsByName(c.Protocol)
            ? ToIdentity(
                (c.Uid, HasLeftGroup(c, book, users) ? users.PrimaryGroupOf(c.Uid) : c.Gid),
                nobody with
                {
                    Name = c.Name,
                },
                users
            )
            : nobody;
    }

    /// <summary>An S3 key or a password stores a group, of which its user may be no member any more.</summary>
    private static bool HasLeftGroup(Credentials c, VidBook book, UserBook users) =>
        c.Proof is Proof.AccessKey or Proof.Password
        && c.Uid != 0
        && users.Find(users.User(c.Uid)) is { } user
        && user.Gid != c.Gid
        && (users.IsSystemId(c.Gid) || c.Gid >= AccountTable.FirstId)
        && !users.GroupsOf(c.Uid).Contains(c.Gid)
        && !book.Gids.GetValueOrDefault(c.Uid, []).Contains(c.Gid);

    /// <summary>A machine whose users are believed: `tident:"*@host":uid`.</summary>
    private static bool IsGateway(Credentials c, VidBook book) =>
        book.Maps.ContainsKey(new MapRule("tident", $"*@{c.Host}"))
        || book.Maps.ContainsKey(new MapRule("tident", $"{c.Protocol}@{c.Host}"));

    private static VirtualIdentity ByKey(Credentials c, VirtualIdentity who, VidBook book, UserBook users)
    {
        var rule = new[] { c.Protocol, "https", "grpc" }
            .Select(p => new MapRule(p, $"key:{c.Key}"))
            .FirstOrDefault(book.Maps.ContainsKey);
        return rule.Protocol is null ? who
            : ToIdentity(Ids(book.Maps[rule], who), who, users) is var known
                ? known with
                {
                    Caller = known.Caller with { Key = c.Key },
                }
            : who;
    }

    /// <summary>
    /// `vid set map -sss name vuid:… vgid:…`. A certificate is the same user by `gsi` as by `https`, unless a rule says
    /// otherwise.
    /// </summary>
    private static VirtualIdentity ByRule(Credentials c, VirtualIdentity who, VidBook book, UserBook users)
    {
        if (c.Proof is Proof.None or Proof.Issuer)
            return who;
        var rule = new MapRule(c.Protocol, c.Name);
        if (c.Proof == Proof.Proxy && !book.Maps.ContainsKey(rule))
            rule = new MapRule(Credentials.ProtocolOf(Proof.Certificate), c.Name);
        return book.Maps.TryGetValue(rule, out var ids) ? ToIdentity(Ids(ids, who), who, users) : who;
    }

    /// <summary>`vid set map -voms /atlas:production …` and `-oauth2 ISSUER#group:/atlas …`.</summary>
    private static VirtualIdentity ByEndorsement(Credentials c, VirtualIdentity who, VidBook book, UserBook users) =>
        c.Endorsement?.RulesFor(c.Name).FirstOrDefault(book.Maps.ContainsKey) is { Protocol: not null } rule
            ? ToIdentity(Ids(book.Maps[rule], who), who, users)
            : who;

    private static Mapped ByToken(Credentials c, VirtualIdentity who, VidBook book, UserBook users, TokenCheck check)
    {
        if (check.Token is not { } token)
            return new Mapped(who, check.Refusal);
        if (!SignedToken.ComesFrom(token, c.Host, c.Name, c.Protocol))
            return new Mapped(who, new Refusal(Errno.NotPermitted, "the token may not be used from here"));
        var isOwner = book.TokenSudo switch
        {
            TokenSudo.Always => true,
            TokenSudo.Encrypted => c.Proof is Proof.ClusterKey or Proof.Certificate || c.Door == "https",
            TokenSudo.Strong => c.Proof is Proof.ClusterKey or Proof.SharedKey or Proof.Kerberos or Proof.Proxy,
            _ => false,
        };
        var owner = (users.Uid(token.Owner) ?? who.Uid, users.Gid(token.Group) ?? who.Gid);
        var bearer = isOwner ? ToIdentity(owner, who, users) : who;
        var grant = new TokenGrant(token.Permission, [.. token.Paths.Union(token.RealPaths)], token.Tree)
        {
            Issuer = IssuerOf(token, users),
            DirectoryOwner = token.DirectoryOwner is { } user ? WithGroups(user.Uid, user.Gid, users) : null,
        };
        var caller = bearer.Caller with { Token = grant, IsSudoer = false };
        return new Mapped(bearer with { Token = token, Caller = caller }, null);
    }

    /// <summary>
    /// Whoever is not root issues tokens in his own name only. Null: root did. A user whom this node does not know has
    /// no rights here.
    /// </summary>
    private static TokenIssuer? IssuerOf(EosToken token, UserBook users)
    {
        if (token.Owner.Length == 0 || token.Owner != token.Requester)
            return null;
        const uint nobody = VirtualIdentity.NobodyId;
        var (uid, gid) = users.Find(token.Owner) ?? (users.Uid(token.Owner) ?? nobody, nobody);
        return uid == 0 ? null : WithGroups(uid, gid, users);
    }

    internal static TokenIssuer WithGroups(uint uid, uint gid, UserBook users)
    {
        var gids = users.GroupsOf(uid);
        gid = gid == VirtualIdentity.NobodyId ? users.PrimaryGroupOf(uid) : gid;
        return new TokenIssuer(uid, gid, gids, [.. gids.Append(gid).Distinct().Select(users.Group)]);
    }

    private static VirtualIdentity Allowed(VirtualIdentity who, VidBook book) =>
        who with
        {
            Uids = [who.Uid, .. book.Uids.GetValueOrDefault(who.Uid, []).Where(u => u != who.Uid)],
            Caller = who.Caller with
            {
                IsSudoer = who.Caller.Token is null ? IsSudoer(who, book) : who.Caller.IsSudoer,
                Gids = [.. who.Caller.Gids.Union(book.Gids.GetValueOrDefault(who.Uid, []))],
            },
        };

    private static bool IsSudoer(VirtualIdentity who, VidBook book) => who.Uid == 0 || book.Sudoers.Contains(who.Uid);

    /// <summary>A role is taken by those who have it, and by sudoers.</summary>
    private static Mapped InRole(Credentials c, VirtualIdentity who, bool isSudoer, VidBook book, UserBook users)
    {
        if (c.RoleUid is null && c.RoleGid is null)
            return new Mapped(who, null);
        var uid = c.RoleUid ?? who.Uid;
        var gid = c.RoleGid ?? who.Gid;
        if (!isSudoer && !who.Uids.Contains(uid))
            return new Mapped(
                who,
                new Refusal(Errno.NotPermitted, $"{who.Name} may not act as user {users.User(uid)}")
            );
        if (!isSudoer && !who.Gids.Contains(gid) && !(uid != who.Uid && users.Find(users.User(uid))?.Gid == gid))
            return new Mapped(
                who,
                new Refusal(Errno.NotPermitted, $"{who.Name} may not act as group {users.Group(gid)}")
            );
        if (uid == who.Uid && gid == who.Gid)
            return new Mapped(who, null);
        var role = ToIdentity((uid, gid), who, users, keepsGid: c.RoleGid is not null);
        return new Mapped(
            role with
            {
                Caller = Allowed(role, book).Caller with
                {
                    IsSudoer = who.Caller.Token is null && IsSudoer(role, book),
                },
                IsRoleOfUser = who.Uid != 0,
                Principal = who.Principal ?? who,
            },
            null
        );
    }

    private static (uint Uid, uint Gid) Ids(MappedIds ids, VirtualIdentity who) =>
        (ids.Uid ?? who.Uid, ids.Gid ?? who.Gid);

    /// <summary>The same caller as that user and group, with the further groups that the node knows of it.</summary>
    private static VirtualIdentity ToIdentity(
        (uint Uid, uint Gid) ids,
        VirtualIdentity who,
        UserBook users,
        bool keepsGid = false
    )
    {
        if (ids.Gid == VirtualIdentity.NobodyId && !keepsGid)
            ids.Gid = users.PrimaryGroupOf(ids.Uid);
        var name = users.User(ids.Uid);
        var gids = users.GroupsOf(ids.Uid);
        return who with
        {
            Name = name,
            Uids = [ids.Uid],
            Caller = who.Caller with
            {
                Uid = ids.Uid,
                Gid = ids.Gid,
                Gids = gids,
                Groups = [.. gids.Append(ids.Gid).Distinct().Select(users.Group)],
            },
        };
    }
}
