using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <param name="IsTruncated">Whether files beyond the first <see cref="RecycleBin.MostListed"/> were left out.</param>
internal sealed record FoundItems(List<RecycleItem> Items, bool IsTruncated);

/// <summary>Finds the other entries of a <see cref="RemovedTree"/>, in the bins and days that can hold them.</summary>
/// <param name="bin">The name of the bin that stores the entry, or empty if it has left the bin.</param>
/// <param name="path">The entry's original path.</param>
internal sealed class RemovedTreeFinder(
    string bin,
    EosPath path,
    string trace,
    OperationFacts facts,
    IOperationContext context
) : RecycleBinClient(facts, context)
{
    private const string ProjectBinPrefix = "rid:";

    private readonly long _removed = RecycleBin.TimeOf(trace) ?? 0;

    /// <summary>The time at which the removal began, kept because a restore in batches leaves gaps before it.</summary>
    private long? _start;

    /// <summary>Returns the entries that the same user removed below the directory just before it.</summary>
    public async Task<Result<FoundItems>> FindContentsAsync()
    {
        if (_start is null && await FindStartAsync() is { } unread)
            return unread;

        var items = new List<RecycleItem>();
        var files = 0;
        var error = await VisitContentsAsync(DayBefore(_start!.Value), item =>
        {
            if (item.Deleted >= _start && (item.Key.IsTree || ++files <= RecycleBin.MostListed))
                items.Add(item);
        });
        if (error is not null)
            return error;
        return new FoundItems([.. RemovedTree.InRestoreOrder(items)], files > RecycleBin.MostListed);
    }

    /// <summary>Returns the directories above the entry that were removed after it.</summary>
    public async Task<Result<List<RecycleItem>>> FindParentsAsync()
    {
        var parents = new List<RecycleItem>();
        var error = await VisitAsync(new BinPeriod(DayBefore(_removed), DateOnly.MaxValue), item =>
        {
            if (item.Key.IsTree && $"{path}".StartsWith($"{item.Path}/", StringComparison.Ordinal))
                parents.Add(item);
        });
        return error is null ? parents : error;
    }

    private static DateOnly DayOf(long seconds) => DateOnly.FromDateTime(DateTime.UnixEpoch.AddSeconds(seconds));

    /// <summary>Allows for a pause, and for the time between the choice of a folder and the removal.</summary>
    private static DateOnly DayBefore(long seconds) => DayOf(seconds - 2 * RemovedTree.MaxPause);

    /// <summary>The removal may have begun on an earlier day, which only its entries show.</summary>
    private async Task<Refused?> FindStartAsync()
    {
        for (var first = DayBefore(_removed); _start is null; )
        {
            var times = new HashSet<long>();
            if (await VisitContentsAsync(first, item => times.Add(item.Deleted)) is { } error)
                return error;

            var start = RemovedTree.StartOf(_removed, times);
            if (DayBefore(start) >= first)
                _start = start;
            first = DayBefore(start);
        }

        return null;
    }

    /// <summary>Visits what the same user removed below the directory, from a day on until its removal.</summary>
    private Task<Refused?> VisitContentsAsync(DateOnly first, Action<RecycleItem> visit)
    {
        var (prefix, remover) = ($"{path}/", RecycleBin.RemoverOf(trace));
        return VisitAsync(new BinPeriod(first, DayOf(_removed + RemovedTree.MaxPause)), item =>
        {
            if (
                item.Path.StartsWith(prefix, StringComparison.Ordinal)
                && item.Deleted <= _removed
                && item.Origin.Remover == remover
            )
                visit(item);
        });
    }

    private async Task<Refused?> VisitAsync(BinPeriod days, Action<RecycleItem> visit)
    {
        var (bins, end) = await FindBinsAsync();
        return end as Refused ?? await new RecyclePager([], "", Take, Facts, Context) { Days = days }.RunAsync(bins);

        Task<bool> Take(string position, RecycleItem item)
        {
            visit(item);
            return Task.FromResult(true);
        }
    }

    /// <summary>
    /// Returns the bins of the home or team above the entry, and those of projects. Elsewhere each entry is in the bin
    /// of its owner, so the result is null, which stands for all bins.
    /// </summary>
    private async Task<Result<List<string>?>> FindBinsAsync()
    {
        if (await new BinLocator(Facts, Context).FindBinAsync(path, _removed) is not { } account)
            return new(null, null);

        List<string> bins = account.IsOfTeam
            ? [$"{account with { Kind = BinKind.Team }}", $"{account with { Kind = BinKind.PrivateTeam }}"]
            : [$"{account}"];

        // Entries stay in their owners' bins until the recycle service has sorted them after an upgrade.
        if (AccountBin.Parse(bin) is not null && !bins.Contains(bin))
            return new(null, null);

        if ((await ReadDirectoryAsync(Bin)).Value is not { } top)
            return Refuse(Errno.TryAgain, "the recycle bin does not respond");

        const uint PageSize = 32;
        for (var after = ProjectBinPrefix; after?.StartsWith(ProjectBinPrefix, StringComparison.Ordinal) == true; )
        {
            var reply = await AskAsync(new DirectoryProtocol.ReadPage(top.Directory, Facts.NewOp(), after, PageSize));
            if (reply is not DirectoryProtocol.Page page)
                return Refuse(Errno.TryAgain, "the recycle bin does not respond");
            bins.AddRange(
                page.Entries.Select(entry => entry.Name)
                    .Where(name => name.StartsWith(ProjectBinPrefix, StringComparison.Ordinal))
            );
            after = page.NextCursor();
        }

        return new(bins, null);
    }
}
