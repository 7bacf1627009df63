using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Tracks the open of one upload, which reserves quota and keeps its directory from being removed until it ends. A
/// data server ends the open of a failed transfer too, but only later, and only if the transfer has reached it.
/// </summary>
internal sealed class UploadOpen
{
    private const int MaxOutdated = 2;

    private (EosClient Client, string Path, string Capability)? _latest;
    private int _outdated;

    /// <summary>Opens an attempt, and ends the previous one. Returns a redirect unless the file was stored.</summary>
    /// <returns>Null if a location went offline meanwhile. Only a new request gets other locations.</returns>
    /// <remarks>Awaits the response even after a cancellation, because only the response can end the open.</remarks>
    public async Task<IFinal?> TryOpenAsync(EosClient client, Func<Head, OpenWrite> request, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource();
        using var delay = cancel.Register(() => limit.CancelAfter(client.CleanupTimeout));
        try
        {
            OpenWrite? sent = null;
            var response = await client.AskAsync<IFinal>(
                head => sent = request(head).Abandoning(_latest?.Capability ?? ""),
                limit.Token
            );
            if (response is Redirect redirect)
                _latest = (client, sent!.Path, redirect.Capability);
            return response is Redirect { IsOutdated: true } && ++_outdated <= MaxOutdated ? null : response;
        }
        finally
        {
            cancel.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Ends the open, if there is one. Never throws: an open that is not renewed becomes idle.</summary>
    public async Task AbandonAsync()
    {
        if (_latest is not var (client, path, capability))
            return;

        // A trial changes nothing else, and its lookup makes it wait for the directory.
        using var limit = new CancellationTokenSource(client.CleanupTimeout);
        Task trial = client.AskAsync<Done>(
            head => new OpenWrite(head, path, null, Overwrite: true, null).AsTrial().Abandoning(capability),
            limit.Token
        );
        await trial.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
