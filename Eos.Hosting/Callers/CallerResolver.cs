using Eos.Client;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Identity;

namespace Eos.Host.Callers;

/// <summary>
/// Turns what a port has seen of a caller into what the gateway is told, the same for all protocols. The gateway maps
/// it to a user. A caller without proof is nobody, unless a token or a rule about its machine says more.
/// </summary>
/// <param name="tickets">Null: proofs count for nothing.</param>
/// <param name="issuers">Null: no tokens of issuers count.</param>
internal sealed class CallerResolver(TicketSigner? tickets, IssuerTokens? issuers = null)
{
    /// <summary>A client that acts for the caller over the link of the node's own.</summary>
    public EosClient ClientFor(EosClient node, CallerProof proof)
    {
        var identity = proof.Identity;
        var own = node.Claim;
        var claim = own with
        {
            Name = identity.Name.Length > 0 ? identity.Name : own.Name,
            Host = proof.Host,
            App = proof.App.Length > 0 ? proof.App : own.App,
            Door = own.Door.Length == 0 ? "" : proof.Protocol,
            Token = proof.Token.Length > 0 ? proof.Token : identity.Token,
            Ticket = "",
            Key = proof.Key.Length > 0 ? proof.Key : own.Key,
            Login = proof.Login,
            LockIds = proof.LockIds,
            RoleUid = proof.RoleUid ?? own.RoleUid,
            RoleGid = proof.RoleGid ?? own.RoleGid,
        };
        if (issuers is not null && ClaimRules.BareToken(claim.Token) is var token && IssuerTokens.IsOne(token))
            return node.AsVerified(claim with { Token = "" }, async (next, cancel) =>
                next with
                {
                    Ticket = TicketFor(proof with { Identity = await issuers.VerifyAsync(token, cancel) }),
                }
            );
        if (identity.Proof == Proof.None || tickets is null)
            return node.As(claim);

        // Tickets expire, and a command may take longer: each request gets a new one.
        return node.As(claim with { Uid = identity.User.Uid }, next => next with { Ticket = TicketFor(proof) });
    }

    /// <summary>A client of root, for what a port keeps below `proc` on its own account.</summary>
    public static EosClient OwnClient(EosClient node, string app) => node.As(new(0, 0, "root", "localhost", app));

    /// <summary>The node's signature that it has seen the proof. Empty: proofs count for nothing.</summary>
    public string TicketFor(CallerProof proof) => tickets?.Sign(Unsigned(proof)) ?? "";

    /// <summary>What a ticket for the caller says, but for its end.</summary>
    public static Ticket Unsigned(CallerProof proof)
    {
        var identity = proof.Identity;
        return new Ticket(identity.Proof, identity.User.Uid, identity.User.Gid, identity.Name, proof.Host, default)
        {
            Endorsement = identity.Endorsement,
        };
    }
}
