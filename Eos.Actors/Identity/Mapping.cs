using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The result of identity mapping: the caller's identity, and an error if it is rejected.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Mapped(VirtualIdentity Who, Refusal? Refusal);

/// <summary>
/// Maps credentials to an identity. As in EOS, it starts with nobody and applies in order: the authenticated name, if
/// the method is enabled; the user that a trusted proxy reports; root as sudoer; a key; a token; the mapping rules for
/// the name; the requested role.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Mapping
{
    /// <param name="open">Decodes and verifies a token.</param>
    public static Mapped Map(Credentials c, VidBook book, UserBook users, Func<string, TokenCheck> open)
    {
        var who = MapBaseIdentity(c, book, users) with { Geotag = book.GeotagOf(c.Host) };
        if (c.Key.Length > 0)
            who = ByKey(c, who, book, users);
        who = ByEndorsement(c, ByRule(c, who, book, users), book, users);
        if (c is { Proof: Proof.Issuer, Endorsement: { } token })
            return WithScopes(c, who, token.ReadScopes(), book);
        var isSudoer = IsSudoer(who, book); // Checked first, because a token clears the sudoer flag.
        if (c.Token.Length > 0)
        {
            var (bearer, refusal) = ByToken(c, who, book, users, open(c.Token));
            if (refusal is not null)
                return new Mapped(who, refusal);
            who =
                who.Uid == bearer.Uid || who.Uid == VirtualIdentity.NobodyId ? bearer : bearer with { Principal = who };
        }
        return WithAuthName(ApplyRole(c, WithMemberships(who, book), isSudoer, book, users));
    }

    /// <summary>Maps the bearer of a macaroon to its user, regardless of other credentials.</summary>
    internal static Mapped Map(Credentials c, MacaroonBearer bearer, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = Proof.Macaroon };
        var who = ToIdentity((bearer.Uid, bearer.Gid), nobody, users) with
        {
            Geotag = book.GeotagOf(c.Host),
            Lineage = bearer.Lineage,
        };
        return WithScopes(c, who, bearer.Scopes, book);
    }

    /// <summary>Maps a console session or a stored login to its user, with the user's current rights.</summary>
    internal static Mapped Map(Credentials c, Proof method, (uint Uid, uint Gid) user, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = method };
        var who = ToIdentity(user, nobody, users) with { Geotag = book.GeotagOf(c.Host) };
        return WithAuthName(ApplyRole(c, WithMemberships(who, book), IsSudoer(who, book), book, users));
    }

    /// <summary>Applies scopes. The bearer cannot take a role or be root, whose rights go beyond paths.</summary>
    private static Mapped WithScopes(Credentials c, VirtualIdentity who, Scopes scopes, VidBook book)
    {
        if (who.Uid == 0 || (c.RoleUid ?? who.Uid) != who.Uid || (c.RoleGid ?? who.Gid) != who.Gid)
            return new Mapped(
                who,
                new Refusal(Errno.NotPermitted, "this token cannot be used to act as root or to take a role")
            );
        var caller = WithMemberships(who, book).Caller with { IsSudoer = false };
        return WithAuthName(new Mapped(who with { Scopes = scopes, Caller = caller }, null));
    }

    /// <summary>Sets the authenticated name that <c>sys.owner.auth</c> matches, such as <c>sss:ann</c>.</summary>
    private static Mapped WithAuthName(Mapped mapped) =>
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
    /// Returns the identity before rules apply. Holders of the instance's key may state any uid, local processes get
    /// theirs from the kernel, and other callers get the uid of their name from the node that authenticated them. A
    /// certificate subject is nobody unless a rule maps it, as CAs do not assign this instance's ids.
    /// </summary>
    private static VirtualIdentity MapBaseIdentity(Credentials c, VidBook book, UserBook users)
    {
        var nobody = VirtualIdentity.Nobody(c.Host, c.App) with { Proof = c.Proof };
        if (c.Proof == Proof.None)
            return IsTrustedProxy(c, book)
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

    /// <summary>Checks whether the user has left the group that is stored with an S3 key or password.</summary>
    private static bool HasLeftGroup(Credentials c, VidBook book, UserBook users) =>
        c.Proof is Proof.AccessKey or Proof.Password
        && c.Uid != 0
        && users.Find(users.User(c.Uid)) is { } user
        && user.Gid != c.Gid
        && (users.IsSystemId(c.Gid) || c.Gid >= AccountTable.FirstId)
        && !users.GroupsOf(c.Uid).Contains(c.Gid)
        && !book.Gids.GetValueOrDefault(c.Uid, []).Contains(c.Gid);

    /// <summary>Checks whether the caller's host is a trusted proxy: <c>tident:"*@host":uid</c>.</summary>
    private static bool IsTrustedProxy(Credentials c, VidBook book) =>
        book.Maps.ContainsKey(new MapRule("tident", $"*@{c.Host}"))
        || book.Maps.ContainsKey(new MapRule("tident", $"{c.Protocol}@{c.Host}"));

    private static VirtualIdentity ByKey(Credentials c, VirtualIdentity who, VidBook book, UserBook users)
    {
        var rule = new[] { c.Protocol, "https", "grpc" }
            .Select(p => new MapRule(p, $"key:{c.Key}"))
            .FirstOrDefault(book.Maps.ContainsKey);
        return rule.Protocol is null ? who
            : Assign(book.Maps[rule], who, users) is var known
                ? known with
                {
                    Caller = known.Caller with { Key = c.Key },
                }
            : who;
    }

    /// <summary>
    /// Applies rules of the form <c>vid set map -sss name vuid:… vgid:…</c>. A certificate maps to the same user by
    /// <c>gsi</c> as by <c>https</c>, unless it has its own <c>gsi</c> rule.
    /// </summary>
    private static VirtualIdentity ByRule(Credentials c, VirtualIdentity who, VidBook book, UserBook users)
    {
        if (c.Proof is Proof.None or Proof.Issuer)
            return who;
        var rule = new MapRule(c.Protocol, c.Name);
        if (c.Proof == Proof.Proxy && !book.Maps.ContainsKey(rule))
            rule = new MapRule(Credentials.ProtocolOf(Proof.Certificate), c.Name);
        return book.Maps.TryGetValue(rule, out var ids) ? Assign(ids, who, users) : who;
    }

    /// <summary>Applies the <c>-voms</c> and <c>-oauth2</c> rules of <c>vid set map</c>.</summary>
    private static VirtualIdentity ByEndorsement(Credentials c, VirtualIdentity who, VidBook book, UserBook users) =>
        c.Endorsement?.RulesFor(c.Name).FirstOrDefault(book.Maps.ContainsKey) is { Protocol: not null } rule
            ? Assign(book.Maps[rule], who, users)
            : who;

    private static Mapped ByToken(Credentials c, VirtualIdentity who, VidBook book, UserBook users, TokenCheck check)
    {
        if (check.Token is not { } token)
            return new Mapped(who, check.Refusal);
        if (!SignedToken.ComesFrom(token, c.Host, c.Name, c.Protocol))
            return new Mapped(
                who,
                new Refusal(Errno.NotPermitted, "the token is not valid for this host, user or protocol")
            );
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
    /// Returns the issuing user, or null for root. Other users can issue tokens only in their own name. A user that is
    /// unknown on this node has no rights.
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

    private static VirtualIdentity WithMemberships(VirtualIdentity who, VidBook book)
    {
        var caller = who.Caller with
        {
            IsSudoer = who.Caller.Token is null ? IsSudoer(who, book) : who.Caller.IsSudoer,
            Gids = [.. who.Caller.Gids.Union(book.Gids.GetValueOrDefault(who.Uid, []))],
        };
        return who with
        {
            Uids = [who.Uid, .. book.Uids.GetValueOrDefault(who.Uid, []).Where(u => u != who.Uid)],
            Caller = WithRolesOfMemberships(caller, who.Uid, book),
        };
    }

    private static bool IsSudoer(VirtualIdentity who, VidBook book) => who.Uid == 0 || book.Sudoers.Contains(who.Uid);

    /// <summary>Switches to the requested role, if the caller is allowed that role or is a sudoer.</summary>
    private static Mapped ApplyRole(Credentials c, VirtualIdentity who, bool isSudoer, VidBook book, UserBook users)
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
                Caller = WithRolesOfMemberships(WithMemberships(role, book).Caller, who.Uid, book) with
                {
                    IsSudoer = who.Caller.Token is null && IsSudoer(role, book),
                },
                IsRoleOfUser = who.Uid != 0,
                Principal = who.Principal ?? who,
            },
            null
        );
    }

    /// <summary>Returns the caller with the ids of a mapping rule, and with the roles of those ids.</summary>
    private static VirtualIdentity Assign(MappedIds ids, VirtualIdentity who, UserBook users)
    {
        var mapped = ToIdentity((ids.Uid ?? who.Uid, ids.Gid ?? who.Gid), who, users);
        var caller = mapped.Caller.WithRolesOf(ids.Uid is { } uid ? [uid] : [], ids.Gid is { } gid ? [gid] : []);
        return mapped with { Caller = caller };
    }

    /// <summary>Adds the roles of those of the caller's ids that a user's membership rules list.</summary>
    private static Caller WithRolesOfMemberships(Caller caller, uint member, VidBook book) =>
        caller.WithRolesOf(book.Uids.GetValueOrDefault(member, []), book.Gids.GetValueOrDefault(member, []));

    /// <summary>Returns the caller with the given uid and gid, and that user's supplementary groups.</summary>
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
            Caller = who.Caller.WithoutRoles() with
            {
                Uid = ids.Uid,
                Gid = ids.Gid,
                Gids = gids,
                Groups = [.. gids.Append(ids.Gid).Distinct().Select(users.Group)],
            },
        };
    }
}
