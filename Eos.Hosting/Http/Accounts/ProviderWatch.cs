using Eos.Client;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Reports the hours in which this node reaches the identity provider, as only those count towards a suspension. It
/// contacts the provider only while days are counted, and until some node has reported the current hour.
/// </summary>
internal sealed class ProviderWatch(AccountLogins logins, Func<EosClient> node, ILogger log)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    /// <summary>Polls until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        using var timer = new PeriodicTimer(Interval);
        await using var stop = cancel.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                await PollAsync(cancel);
            }
            catch (EosException failure)
            {
                log.LogDebug("this hour was not counted for single sign-on, will try again: {Text}", failure.Message);
            }
            catch (Exception e) when (!cancel.IsCancellationRequested)
            {
                log.LogError(e, "this hour was not counted for single sign-on, will try again");
            }
        }
    }

    /// <exception cref="EosException">The provider or the metadata store is unreachable.</exception>
    public async Task PollAsync(CancellationToken cancel)
    {
        var root = CallerResolver.RootClient(node(), "login");
        if ((await root.AdministerAsync("login", "due", [], cancel: cancel)).Lines.IsEmpty)
            return;

        await logins.Provider.ProbeAsync(cancel);
        await root.AdministerAsync("login", "count", [], cancel: cancel);
    }
}
