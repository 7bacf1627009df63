using System.Net;
using System.Security.Cryptography;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Host.Http;

/// <summary>Counts connections of HTTP against the node's budget, and answers those beyond it with 503.</summary>
internal static class HttpConnections
{
    /// <summary>Runs before TLS: a connection counts for its address.</summary>
    public static async Task AdmitAsync(ConnectionBudget budget, ConnectionContext connection, ConnectionDelegate next)
    {
        using var lease = budget.Admit(CallerCredentials.HostOf(((IPEndPoint)connection.RemoteEndPoint!).Address));
        if (lease is null)
            return;
        connection.Features.Set(lease);
        await RunAsync(lease, connection, next);
    }

    /// <summary>Runs before TLS, which throws at some faults of a client's certificates.</summary>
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

    /// <summary>Runs behind TLS: a connection with a certificate counts for its subject.</summary>
    public static Task IdentifyAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var lease = connection.Features.GetRequiredFeature<ConnectionBudget.Lease>();
        lease.MoveTo(HttpCaller.IdentityOf(connection.Features));
        return RunAsync(lease, connection, next);
    }

    /// <summary>Runs before each request.</summary>
    public static Task RefuseOrServeAsync(HttpContext http, RequestDelegate next)
    {
        if (http.Features.GetRequiredFeature<ConnectionBudget.Lease>().Refusal is not { } refusal)
            return next(http);
        http.Response.OnStarting(() =>
        {
            http.Response.Headers.Connection = "close";
            return Task.CompletedTask;
        });
        return HttpFailure.AnswerForPeopleAsync(http, Errno.TryAgain, refusal);
    }

    private static async Task RunAsync(
        ConnectionBudget.Lease lease,
        ConnectionContext connection,
        ConnectionDelegate next
    )
    {
        using var limit = lease.Refusal is null ? null : new CancellationTokenSource(ConnectionBudget.RefusalTime);
        limit?.Token.Register(connection.Abort);
        await next(connection);
    }
}
