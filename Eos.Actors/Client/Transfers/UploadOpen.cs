using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Tracks the open of one upload, which reserves quota and keeps its directory from being removed until it ends. A
/// data server ends the open of a failed transfer too, but only later, and only if the transfer has reached it.
/// </summary>
internal sealed class UploadOpen(EosClient client)
{
    /// <summary>The capability of the latest attempt, or empty before the first.</summary>
    private string _capability = "";

    /// <summary>Opens an attempt, and ends the previous one. Returns a redirect unless the file was stored.</summary>
    /// <remarks>Awaits the response even after a cancellation, because only the response can end the open.</remarks>
    /// <param name="resends">See <see cref="EarlierUploads.Resends"/>.</param>
    public async Task<IFinal> OpenAsync(Func<Head, OpenWrite> request, FileId resends, CancellationToken cancel)
    {
        var earlier = new EarlierUploads
        {
            IsConcurrent = true,
            Abandons = _capability,
            Resends = resends,
        };
        cancel.ThrowIfCancellationRequested();
        using var limit = new CancellationTokenSource();
        using var delay = cancel.Register(() => limit.CancelAfter(client.CleanupTimeout));
        try
        {
            var response = await client.AskAsync<IFinal>(head => request(head) with { Earlier = earlier }, limit.Token);
            if (response is Redirect redirect)
                _capability = redirect.Capability;
            return response;
        }
        finally
        {
            cancel.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Ends the open, if there is one. Never throws: an open that is not renewed becomes idle.</summary>
    public async Task AbandonAsync(string path)
    {
        if (_capability.Length == 0)
            return;

        // A trial changes nothing else, and its lookup makes it wait for the directory.
        using var limit = new CancellationTokenSource(client.CleanupTimeout);
        Task trial = client.AskAsync<Done>(
            head => new OpenWrite(head, path, null, Overwrite: true, null) { IsTrial = true }.Abandoning(_capability),
            limit.Token
        );
        await trial.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
