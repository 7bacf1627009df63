using System.Net;
using System.Security.Cryptography;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>Charges HTTP connections to the node's budget, and responds with 503 to those that exceed it.</summary>
internal static class HttpConnections
{
    /// <summary>Charges a connection to its address. Runs before TLS.</summary>
    public static async Task AdmitAsync(ConnectionBudget budget, ConnectionContext connection, ConnectionDelegate next)
    {
        using var lease = budget.Admit(CallerCredentials.HostOf(((IPEndPoint)connection.RemoteEndPoint!).Address));
        if (lease is null)
            return;
        connection.Features.Set(lease);
        await RunAsync(lease, connection, next);
    }

    /// <summary>Aborts a connection whose malformed client certificate makes TLS throw. Runs before TLS.</summary>
    public static async Task DropUnreadableAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        try
        {
            await next(connection);
        }
        catch (CryptographicException)
        {
            connection.Abort();
        }
    }

    /// <summary>
    /// Charges a connection with a client certificate to its subject, and aborts it when the certificate expires or is
    /// revoked. Runs after TLS.
    /// </summary>
    public static async Task IdentifyAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var identity = HttpCaller.IdentityOf(connection.Features);
        var lease = connection.Features.GetRequiredFeature<ConnectionBudget.Lease>();
        lease.MoveTo(identity);
        await using var watch = identity.Certificate?.Watch(connection.Abort);
        await RunAsync(lease, connection, next);
    }

    /// <summary>Rejects each request on a connection that exceeds the budget.</summary>
    public static Task RejectOrServeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Features.GetRequiredFeature<ConnectionBudget.Lease>().Rejection is not { } refusal)
            return next(http);
        HttpFailure.AddHeader(http, "Connection", "close");
        return HttpFailure.WriteErrorAsync(http, Errno.TryAgain, refusal);
    }

    private static async Task RunAsync(
        ConnectionBudget.Lease lease,
        ConnectionContext connection,
        ConnectionDelegate next
    )
    {
        using var limit = lease.Rejection is null
            ? null
            : new CancellationTokenSource(ConnectionBudget.RejectionLinger);
        limit?.Token.Register(connection.Abort);
        await next(connection);
    }
}
