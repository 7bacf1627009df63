using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Withdraws the notices of bins that are no longer due for an early purge.</summary>
internal sealed class BinNoticeSweep
{
    /// <summary>How often the rows are listed, to find those of an earlier master or of a late trim.</summary>
    private static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(5);

    /// <summary>The bins that may have notices.</summary>
    private readonly HashSet<AccountBin> _noticed = [];
    private Instant _nextList;

    /// <param name="trimmed">All homes and teams whose bins are to be trimmed.</param>
    public async Task RunAsync(IEnumerable<HistoryHolder> trimmed, OperationFacts facts, IOperationContext context)
    {
        var rows = new BinNoticeRows(facts, context);
        if (facts.Now >= _nextList)
        {
            _noticed.UnionWith(await rows.ListNoticedAsync());
            _nextList = facts.Now + ListInterval;
        }

        var current = trimmed.Select(BinNoticeRows.MainBinOf).ToList();
        _noticed.UnionWith(current);
        foreach (var bin in _noticed.Except(current).ToList())
        {
            await rows.WriteAsync(bin, BinNotices.None);
            _noticed.Remove(bin);
        }
    }
}
