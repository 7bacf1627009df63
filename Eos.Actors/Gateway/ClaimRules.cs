using System.ComponentModel;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>
/// What is proved of a claim. By remoting only holders of the client key reach a gateway; who comes by another endpoint
/// of
/// a node has that endpoint's ticket, or is nobody.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class ClaimRules
{
    internal const string WrongPassword = "the user or the password is wrong";

    /// <param name="key">What tickets are signed by.</param>
    public static (Credentials Credentials, Refusal? Refusal) Proved(
        GatewayProtocol.Claim c,
        UserBook users,
        ReadOnlySpan<byte> key,
        Instant now
    ) => Proved(c, users, c.Ticket.Length == 0 ? null : SignedTicket.Open(c.Ticket, key, now));

    /// <summary>The same while keys are changed: tickets of both count.</summary>
    internal static (Credentials Credentials, Refusal? Refusal) Proved(
        GatewayProtocol.Claim c,
        UserBook users,
        CapabilityKeys keys,
        Instant now
    ) => Proved(c, users, c.Ticket.Length == 0 ? null : SignedTicket.Open(c.Ticket, keys, now));

    /// <summary>Who that is, by whatever it has shown.</summary>
    internal static Mapped Identify(
        GatewayProtocol.Claim c,
        VidBook book,
        UserBook users,
        CapabilityKeys keys,
        OperationFacts facts
    )
    {
        var (credentials, refusal) = Proved(c, users, keys, facts.Now);
        if (refusal is not null)
            return No(refusal);
        if (ConsoleSession.IsOne(c.Login))
        {
            var session = ConsoleSession.Find(c.Login, facts.Instance().Section(ConsoleSession.Section), facts.Now);
            return session is null
                ? No(new Refusal(Errno.AccessDenied, ConsoleSession.Ended))
                : Mapping.Map(credentials, session, book, users);
        }
        if (Macaroon.IsOne(credentials.Token))
        {
            (var bearer, refusal) = facts.OpenMacaroon(credentials.Token);
            return bearer is null ? No(refusal!) : Mapping.Map(credentials, bearer, book, users);
        }
        if (c.Login.Length > 0)
        {
            if (PasswordRow.Find(c.Login, facts.Instance().Section(PasswordRow.Section), users) is not { } row)
                return No(new Refusal(Errno.AccessDenied, WrongPassword));
            var name = users.User(row.Uid);
            credentials = credentials with
            {
                Proof = Proof.Password,
                Uid = row.Uid,
                Gid = row.Gid,
                Name = name,
                Endorsement = null,
            };
        }
        return Mapping.Map(credentials, book, users, facts.OpenToken);

        Mapped No(Refusal why) => new(VirtualIdentity.Nobody(c.Host, PlainText.OneLine(c.App)), why);
    }

    /// <param name="check">Null: there is no ticket.</param>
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
            Token = BareToken(c.Token),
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

    /// <summary>Tools of the grid put the value of an HTTP header into a URL: `authz=Bearer%20zteos64%3A…`.</summary>
    internal static string BareToken(string given)
    {
        const string scheme = "Bearer ";
        var text = Uri.UnescapeDataString(given);
        return text.StartsWith(scheme, StringComparison.OrdinalIgnoreCase) ? text[scheme.Length..] : text;
    }
}
