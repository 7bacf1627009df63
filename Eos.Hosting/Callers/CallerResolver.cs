using Eos.Client;
using Eos.Gateway;
using Eos.Host.Authentication;
using Eos.Identity;

namespace Eos.Host.Callers;

/// <summary>
/// Converts a caller's credentials, for any protocol, to the claim that the gateway maps to a user. A caller without
/// credentials is <c>nobody</c>, unless a token or a host rule applies.
/// </summary>
/// <param name="tickets">Null if credentials are ignored.</param>
/// <param name="issuers">Null if tokens from external issuers are not accepted.</param>
internal sealed class CallerResolver(TicketSigner? tickets, IssuerTokens? issuers = null)
{
    /// <summary>The claim of the client that all endpoints share. Without credentials it is anonymous.</summary>
    public static GatewayProtocol.Claim PortClaim { get; } =
        GatewayProtocol.Claim.Nobody with
        {
            App = "http",
            Door = "http",
        };

    /// <summary>Returns a client that acts as the caller over the connection of the node's own client.</summary>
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
            HasNoModes = credentials.HasNoModes,
            IsSyncClient = credentials.IsSyncClient,
            UserAgent = credentials.UserAgent,
            Grant = credentials.Grant,
            RoleUid = credentials.RoleUid ?? own.RoleUid,
            RoleGid = credentials.RoleGid ?? own.RoleGid,
        };
        if (
            issuers is not null
            && ClaimRules.UnwrapToken(claim.Token) is var token
            && GridCredential.LooksLikeJwt(token)
        )
            return node.AsVerified(claim with { Token = "" }, async (next, cancel) =>
                next with
                {
                    Ticket = TicketFor(credentials with { Identity = await issuers.VerifyAsync(token, cancel) }),
                }
            );
        if (identity.Credentials == Proof.None || tickets is null)
            return node.As(claim);

        // A command may outlast a ticket, so each request gets a new ticket.
        return node.As(claim with { Uid = identity.User.Uid }, next => next with { Ticket = TicketFor(credentials) });
    }

    /// <summary>Returns a root client, which an endpoint uses for its own data under <c>proc</c>.</summary>
    public static EosClient RootClient(EosClient node, string app) => node.As(new(0, 0, "root", "localhost", app));

    /// <summary>Returns a signed ticket for the caller's credentials, or empty if credentials are ignored.</summary>
    public string TicketFor(CallerCredentials credentials) => tickets?.Sign(Unsigned(credentials)) ?? "";

    /// <summary>Returns the caller's ticket without a signature or expiry time.</summary>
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
