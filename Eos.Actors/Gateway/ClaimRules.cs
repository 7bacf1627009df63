using System.ComponentModel;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>
/// Authenticates the identity that a client states. Only holders of the client key can reach a gateway by remoting. A
/// caller from any other endpoint needs that endpoint's ticket, or is anonymous.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClaimRules
{
    internal static readonly Refusal AnonymousError = new(
        Errno.AccessDenied,
        "this instance serves nobody without a login"
    )
    {
        Reason = ErrorReason.AnonymousCaller,
    };

    internal static readonly Refusal LoginRequired = new(Errno.NotPermitted, "this needs a login");

    /// <param name="key">The key that signs tickets.</param>
    public static (Credentials Credentials, Refusal? Refusal) Proved(
        GatewayProtocol.Claim c,
        UserBook users,
        ReadOnlySpan<byte> key,
        Instant now
    ) => Proved(c, users, c.Ticket.Length == 0 ? null : SignedTicket.Open(c.Ticket, key, now));

    /// <summary>Verifies a claim, accepting tickets of both keys during a key rotation.</summary>
    internal static (Credentials Credentials, Refusal? Refusal) Proved(
        GatewayProtocol.Claim c,
        UserBook users,
        CapabilityKeys keys,
        Instant now
    ) => Proved(c, users, c.Ticket.Length == 0 ? null : SignedTicket.Open(c.Ticket, keys, now));

    /// <summary>Maps a claim to an identity, or returns an error if its credentials are invalid.</summary>
    internal static Mapped Identify(
        GatewayProtocol.Claim c,
        VidBook book,
        UserBook users,
        CapabilityKeys keys,
        OperationFacts facts
    )
    {
        var (who, refusal) = Map(c, book, users, keys, facts);
        if (refusal is not null)
            return new Mapped(who, refusal);
        var isAnonymous = (who.Principal ?? who).Uid == VirtualIdentity.NobodyId && who is { Token: null, Link: null };
        if (book.RefusesAnonymous && isAnonymous)
            return new Mapped(who, AnonymousError);

        var instance = facts.Instance();
        var lineage = who.Lineage.Length > 0 ? who.Lineage : Lineage.OfUser((who.Principal ?? who).Uid, instance);
        if (who.Token is { } token)
            lineage = Lineage.Join(lineage, LineageOf(token, users));
        return new Mapped(who with { Lineage = lineage }, Lineage.Validate(lineage, instance));
    }

    /// <summary>Admits an anonymous request that runs as a <see cref="GrantOperation"/>, which then decides.</summary>
    internal static Mapped AdmitToPublicBuckets(Mapped caller, GatewayProtocol.IRequest request, VidBook book) =>
        book.AllowsPublicBuckets
        && caller.Refusal?.Reason == ErrorReason.AnonymousCaller
        && Routes.UsesGrant(request, caller.Who)
            ? caller with
            {
                Refusal = null,
            }
            : caller;

    /// <summary>Checks that the credentials that opened a file have not been revoked since.</summary>
    internal static Mapped Revalidate(Mapped holder, InstanceState instance) =>
        holder with
        {
            Refusal = holder.Refusal ?? Lineage.Validate(holder.Who.Lineage, instance),
        };

    /// <summary>Returns a token's lineage. An older token gets generation 0 of its issuer and owner.</summary>
    private static string LineageOf(EosToken token, UserBook users) =>
        token.Lineage.Length > 0
            ? token.Lineage
            : Lineage.Join(
                new[] { token.Requester, token.Owner }
                    .Select(users.Uid)
                    .OfType<uint>()
                    .Select(uid => Lineage.OfUser(uid))
            );

    private static Mapped Map(
        GatewayProtocol.Claim c,
        VidBook book,
        UserBook users,
        CapabilityKeys keys,
        OperationFacts facts
    )
    {
        var instance = facts.Instance();
        var (credentials, refusal) = Proved(c, users, keys, facts.Now);
        if (refusal is not null)
            return No(refusal);
        if (ShareLink.IsLink(credentials.Token))
            return ShareLinks.Identify(credentials, facts);
        if (ConsoleSession.IsSessionLogin(c.Login))
        {
            var session = ConsoleSession.Find(c.Login, instance.Section(ConsoleSession.Section), facts.Now);
            return session is null
                ? No(ConsoleSession.EndedError)
                : Stored(
                    Mapping.Map(credentials, Proof.Console, (session.Uid, session.Gid), book, users),
                    ConsoleSession.CredentialOf(ConsoleSession.IdOf(c.Login)),
                    session.Uid
                );
        }
        if (LoginText.IsLogin(credentials.Token))
        {
            var id = LoginText.IdOf(credentials.Token);
            return
                CredentialTable.Of(instance).Logins.GetValueOrDefault(id) is { } login
                && login.Expires > facts.Now.Seconds
                && Passwords.HasDigest(credentials.Token, login.Digest)
                ? Stored(
                    Mapping.Map(credentials, Proof.Login, (login.Uid, login.Gid), book, users),
                    CredentialIds.Login + id,
                    login.Uid
                )
                : No(new Refusal(Errno.AccessDenied, StoredLogin.Ended));
        }
        if (Macaroon.IsMacaroon(credentials.Token))
        {
            (var bearer, refusal) = facts.OpenMacaroon(credentials.Token);
            return bearer is null ? No(refusal!) : Mapping.Map(credentials, bearer, book, users);
        }
        if (c.Login.Length > 0)
        {
            if (PasswordRow.Find(c.Login, instance.Section(PasswordRow.Section), users) is not { } row)
                return No(Admin.LoginVerbs.WrongPassword);
            var name = users.User(row.Uid);
            credentials = credentials with
            {
                Proof = Proof.Password,
                Uid = row.Uid,
                Gid = row.Gid,
                Name = name,
                Endorsement = null,
            };
            var id = CredentialIds.Password + Passwords.IdOf(c.Login.Split(':', 2)[1]);
            return Stored(Mapping.Map(credentials, book, users, facts.OpenToken), id, row.Uid);
        }
        return Mapping.Map(credentials, book, users, facts.OpenToken);

        Mapped Stored(Mapped mapped, string id, uint uid) =>
            mapped with
            {
                Who = mapped.Who with { Lineage = Lineage.OfStored(id, uid, instance) },
            };

        Mapped No(Refusal why) => new(VirtualIdentity.Nobody(c.Host, PlainText.OneLine(c.App)), why);
    }

    /// <param name="check">The result of verifying the ticket, or null if there is no ticket.</param>
    private static (Credentials Credentials, Refusal? Refusal) Proved(
        GatewayProtocol.Claim c,
        UserBook users,
        TicketCheck? check
    )
    {
        var claimed = new Credentials(
            c.Door.Length == 0 ? Proof.ClusterKey : Proof.None,
            c.Uid,
            c.Gid,
            c.Name,
            c.Host,
            PlainText.OneLine(c.App)
        )
        {
            Door = c.Door.Length == 0 ? "none" : c.Door,
            RoleUid = c.RoleUid,
            RoleGid = c.RoleGid,
            Key = c.Key,
            Token = UnwrapToken(c.Token),
        };
        if (check is not var (ticket, refusal))
            return (claimed, null);
        return ticket is null
            ? (claimed with { Proof = Proof.None }, refusal)
            : (
                claimed with
                {
                    Proof = ticket.Proof,
                    Uid = ticket.Uid,
                    Gid = ticket.Gid,
                    Name = ticket.Name.Length > 0 ? ticket.Name : users.User(ticket.Uid),
                    Host = ticket.Host,
                    Endorsement = ticket.Endorsement,
                },
                null
            );
    }

    /// <summary>Unwraps a token that a grid tool passed in a URL as <c>authz=Bearer%20zteos64%3A…</c>.</summary>
    internal static string UnwrapToken(string given)
    {
        const string scheme = "Bearer ";
        var text = Uri.UnescapeDataString(given);
        return text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? text[scheme.Length..] : text;
    }
}
