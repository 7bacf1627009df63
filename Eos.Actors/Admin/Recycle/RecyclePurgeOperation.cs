using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>recycle purge</c>, which permanently deletes items from a bin, and its preview.</summary>
internal sealed class RecyclePurgeOperation(
    AdminFacts admin,
    RecycleSelection selection,
    ImmutableArray<string> date,
    RecycleKey? key,
    OperationFacts facts
) : RecycleBinsOperation(admin, selection, facts)
{
    private const string Protection = "until it expires or an administrator purges it";

    /// <summary>The number of selected items that the caller may not purge.</summary>
    private ulong _protected;

    /// <summary>The number of items that a purge without a selection has passed over.</summary>
    private ulong _ofTeams;

    /// <summary>Whether to only report what the purge would free.</summary>
    public bool IsPreview { get; init; }

    private string Warning =>
        _protected > 0 ? $"entries kept: {_protected}; others may need them, so each stays {Protection}"
        : _ofTeams > 0 ? $"entries kept in the bins of your teams: {_ofTeams}; select those with --team"
        : "";

    protected override async Task<IFinal> RunAsync()
    {
        var (bins, end) = await SelectBinsAsync(EntryAction.Delete);
        if (end is not null)
            return end;
        var place = key is { } indexed ? await FindPathAsync(indexed) : null;
        var forecast = IsPreview ? new PurgeForecast(Facts, Context) : null;
        string? versions = null;
        var purge = new RecyclePurge(name => bins?.Contains(name) ?? true, date, IsMeant, Facts, Context)
        {
            Locates = !IsOfAllBins,
            Only = key is { } only ? new(only, Call with { Caller = Caller.Root }, HasIndexes, WayInBin(place)) : null,
            IsDry = IsPreview,
            ObserveAsync = item =>
            {
                versions = (item.Entry as FileEntry)?.File.Attributes.GetValueOrDefault(RecycleNames.VersionKey);
                return forecast?.AddAsync(item) ?? Task.CompletedTask;
            },
        };
        var refused = await purge.RunAsync();
        if (key is not null && !IsPreview && RecycleKey.Parse(versions ?? "") is { } versionsKey)
            refused ??= await PurgeVersionsAsync(versionsKey);
        var hasFound = purge.Trees + purge.Files + purge.FailedCount > 0;
        if (RejectIfNoAccess(hasFound) is { } stranger)
            return stranger;
        if (refused is not null)
            return refused with { Op = Op };
        if (_protected > 0 && !hasFound)
            return Refuse(
                Errno.NotPermitted,
                key is null
                    ? $"nothing was purged; {Warning}"
                    : $"{key}: others may need this entry; it stays {Protection}"
            );
        if (key is { } wanted && !hasFound)
            return Refuse(Errno.NoEntry, $"{wanted}: there is no such key in this bin");
        if (forecast is null)
            return new Report(Op, [], [Summary(purge), .. purge.Errors.Select(left => $"error: {left.Text}")])
            {
                Warning = Warning,
            };

        var (lines, isFutile) = await forecast.DescribeAsync();
        return new Report(Op, [forecast.AddTo(PreviewRecord.Of(lines, isFutile))], [.. lines]);
    }

    /// <summary>Purges the versions that went to the bin with a file.</summary>
    private async Task<Refused?> PurgeVersionsAsync(RecycleKey versions) =>
        WayInBin(await FindPathAsync(versions)) is [var bin, .. var day, _]
            ? await new RecyclePurge(name => name == bin, day, item => item.Key == versions, Facts, Context).RunAsync()
            : null;

    private static string Summary(RecyclePurge purge)
    {
        var counts = $"purged {purge.Trees} bulk deletions and {purge.Files} individual files from the recycle bin";
        return purge.FailedCount == 0
            ? $"success: {counts}!"
            : $"{counts}, {purge.FailedCount} entries could not be removed";
    }

    private bool IsMeant(RecycleItem item)
    {
        if ((key is not null && item.Key != key) || !IsAccessible(item.Origin))
            return false;
        if (key is null && IsDefault)
        {
            _ofTeams += item.Origin.Bin is { IsOfTeam: true } ? 1ul : 0;
            return item.Origin.Bin == AccountBin.OfUser(Who.Uid);
        }

        var mayPurge = MayPurge(item);
        _protected += mayPurge ? 0 : 1ul;
        return mayPurge;
    }
}
