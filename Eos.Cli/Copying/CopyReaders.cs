using System.Collections.Concurrent;
using Eos.Api;
using Eos.Client;

namespace Eos.Cli.Copying;

/// <summary>Finds the new readers of copies within Eos before they are made, and names them afterward.</summary>
internal sealed class CopyReaders(Session session, NewReaderPolicy policy)
{
    private const int MaxWarnings = 20,
        MaxConcurrentChecks = 8;

    private readonly ConcurrentBag<string> _warnings = [];

    /// <param name="copies">The sources that the user has named, each with the path of its copy.</param>
    /// <exception cref="Kernel.EosException">The policy is to refuse, and a copy would have new readers.</exception>
    public Task CheckAsync(IEnumerable<(string From, string To)> copies, CancellationToken cancel) =>
        Parallel.ForEachAsync(
            copies,
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentChecks, CancellationToken = cancel },
            async (copy, token) =>
            {
                if (await session.Client.CheckReadersAsync(copy, isMove: false, policy, token) is { } warning)
                    _warnings.Add(warning);
            }
        );

    public void PrintWarnings()
    {
        foreach (var warning in _warnings.Order(StringComparer.Ordinal).Take(MaxWarnings))
            session.Terminal.Error.WriteLine($"warning: {warning}");
        if (_warnings.Count > MaxWarnings)
            session.Terminal.Error.WriteLine($"warning: {_warnings.Count - MaxWarnings} more copies have new readers");
    }
}
