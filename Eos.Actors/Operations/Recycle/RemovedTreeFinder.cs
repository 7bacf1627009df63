using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <param name="IsTruncated">Whether the search ended after <see cref="RecycleBin.MostListed"/> items.</param>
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

    /// <summary>Returns the entries that were removed with the directory, parents first.</summary>
    public async Task<Result<FoundItems>> FindContentsAsync()
    {
        // The removal may have begun on an earlier day, which only its entries show.
        for (var first = DayBefore(_removed); ; )
        {
            var days = new BinPeriod(first, DayOf(_removed + RemovedTree.MaxPause));
            var (below, end) = await SearchAsync(days, item =>
                item.Path.StartsWith($"{path}/", StringComparison.Ordinal)
            );
            if (end is not null)
                return new(end);

            var needed = DayBefore(RemovedTree.StartOf(trace, below.Items));
            if (needed >= first)
                return below with { Items = [.. RemovedTree.ContentsOf(trace, below.Items)] };
            first = needed;
        }
    }

    /// <summary>Returns the directories above the entry that were removed after it.</summary>
    public Task<Result<FoundItems>> FindParentsAsync() =>
        SearchAsync(new BinPeriod(DayBefore(_removed), DateOnly.MaxValue), item =>
            item.Key.IsTree && $"{path}".StartsWith($"{item.Path}/", StringComparison.Ordinal)
        );

    private static DateOnly DayOf(long seconds) => DateOnly.FromDateTime(DateTime.UnixEpoch.AddSeconds(seconds));

    /// <summary>Allows for a pause, and for the time between the choice of a folder and the removal.</summary>
    private static DateOnly DayBefore(long seconds) => DayOf(seconds - 2 * RemovedTree.MaxPause);

    private async Task<Result<FoundItems>> SearchAsync(BinPeriod days, Predicate<RecycleItem> fits)
    {
        var (bins, end) = await FindBinsAsync();
        if (end is not null)
            return new(end);

        var items = new List<RecycleItem>();
        var pager = new RecyclePager([], "", Take, Facts, Context) { Days = days };
        if (await pager.RunAsync(bins) is { } refused)
            return refused;
        return new FoundItems(items, items.Count == RecycleBin.MostListed);

        Task<bool> Take(string position, RecycleItem item)
        {
            if (fits(item))
                items.Add(item);
            return Task.FromResult(items.Count < RecycleBin.MostListed);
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
