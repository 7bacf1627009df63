using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Asks the gateway whether a copy or a move would give an entry new readers.</summary>
internal static class ReaderChecks
{
    /// <summary>Returns the warning to show once the entry has arrived, or null if it gets no new readers.</summary>
    /// <exception cref="EosException">The policy is to refuse, and there are or may be new readers.</exception>
    public static async Task<string?> CheckReadersAsync(
        this EosClient client,
        (string From, string To) paths,
        bool isMove,
        NewReaderPolicy policy,
        CancellationToken cancel
    )
    {
        var options = isMove ? NoOptions.Add("move", "") : NoOptions;
        if (policy == NewReaderPolicy.Refuse)
            options = options.Add("refuse", "");
        try
        {
            var report = await client
                .AdministerAsync("permissions", "compare", [paths.From, paths.To], options, cancel)
                .ConfigureAwait(false);
            return report.Lines.FirstOrDefault();
        }
        catch (EosException error) when (policy != NewReaderPolicy.Refuse && error.Why != Errno.NoNetwork)
        {
            // The transfer reports its own errors, and must also work with a token or a node of an earlier release.
            return null;
        }
    }
}
