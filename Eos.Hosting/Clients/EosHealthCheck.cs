using Eos.Client;
using Eos.Kernel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Eos.Hosting;

/// <summary>Checks that a client can reach Eos. Problems in the instance only degrade the result.</summary>
internal sealed class EosHealthCheck(EosClient client) : IHealthCheck
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context,
        CancellationToken cancellationToken = default
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Timeout);
        try
        {
            await client.VersionAsync(limit.Token);
            return await FindProblemsAsync(limit.Token) is [_, ..] problems
                ? HealthCheckResult.Degraded(string.Join("; ", problems))
                : HealthCheckResult.Healthy();
        }
        catch (EosException error)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, error.Message, error);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, "no Eos node responds");
        }
    }

    /// <summary>Returns the problems that <c>eos health</c> reports, or none if the caller lacks permission.</summary>
    private async Task<List<string>> FindProblemsAsync(CancellationToken cancel)
    {
        try
        {
            var report = await client.AdministerAsync("health", "", [], null, cancel);
            return
            [
                .. from record in report.Records
                let values = record.Pairs.ToDictionary(pair => pair.Key, pair => pair.Value)
                where values.GetValueOrDefault("transient") != "1" && values.ContainsKey("text")
                select values["text"],
            ];
        }
        catch (EosException denied) when (denied.Why is Errno.NotPermitted or Errno.AccessDenied)
        {
            return [];
        }
    }
}
