using Eos.Client;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Identity;

namespace Eos.Host.Callers;

/// <summary>
/// Turns what a port has seen of a caller into what the gateway is told, the same for all protocols. The gateway maps
/// it to a user. A caller without credentials is nobody, unless a token or a rule about its machine says more.
/// </summary>
/// <param name="tickets">Null: credentials are ignored.</param>
/// <param name="issuers">Null: no tokens of issuers count.</param>
internal sealed class CallerResolver(TicketSigner? tickets, IssuerTokens? issuers = null)
{
    /// <summary>The claim of the client that the ports share. Without a credential it is nobody's.</summary>
    public static GatewayProtocol.Claim PortClaim { get; } =
        GatewayProtocol.Claim.Nobody with
        {
            App = "http",
            Door = "http",
        };

    /// <summary>A client that acts for the caller over the link of the node's own.</summary>
    public EosClient ClientFor(EosClient node, CallerCredentials credentials)
    {
        var identity = credentials.Identity;
        var own = node.Claim;
        var claim = own with
        {
            Name = identity.Name.Length > 0 ? identity.Name : own.Name,
            Host = credentials.Host,
            App = credentials.App.Length > 0 ? credentials.App : own.App,
            Door = own.Door.Length == 0 ? "" : credentials.Protocol,
            Token = credentials.Token.Length > 0 ? credentials.Token : identity.Token,
            Ticket = "",
            Key = credentials.Key.Length > 0 ? credentials.Key : own.Key,
            Login = credentials.Login,
            LockIds = credentials.LockIds,
            Grant = credentials.Grant,
            RoleUid = credentials.RoleUid ?? own.RoleUid,
            RoleGid = credentials.RoleGid ?? own.RoleGid,
        };
        if (issuers is not null && ClaimRules.BareToken(claim.Token) is var token && IssuerTokens.IsOne(token))
            return node.AsVerified(claim with { Token = "" }, async (next, cancel) =>
                next with
                {
                    Ticket = TicketFor(credentials with { Identity = await issuers.VerifyAsync(token, cancel) }),
                }
            );
        if (identity.Credentials == Proof.None || tickets is null)
            return node.As(claim);

        // Tickets expire, and a command may take longer: each request gets a new one.
        return node.As(claim with { Uid = identity.User.Uid }, next => next with { Ticket = TicketFor(credentials) });
    }

    /// <summary>A client of root, for what a port keeps below `proc` on its own account.</summary>
    public static EosClient OwnClient(EosClient node, string app) => node.As(new(0, 0, "root", "localhost", app));

    /// <summary>The node's signature that it has seen the credential. Empty: credentials are ignored.</summary>
    public string TicketFor(CallerCredentials credentials) => tickets?.Sign(Unsigned(credentials)) ?? "";

    /// <summary>What a ticket for the caller says, but for its end.</summary>
    public static Ticket Unsigned(CallerCredentials credentials)
    {
        var identity = credentials.Identity;
        return new Ticket(
            identity.Credentials,
            identity.User.Uid,
            identity.User.Gid,
            identity.Name,
            credentials.Host,
            default
        )
        {
            Endorsement = identity.Endorsement,
        };
    }
}
