using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>preview move DIRECTORY TARGET NAME…</c>, which says whether moving entries of a directory takes them
/// from a team, ends shares or exceeds a quota. The target is their new directory, or a new name in it.
/// </summary>
internal sealed class MovePreviewOperation(AdminFacts admin, OperationFacts facts) : AccessOperation(admin, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (from, end) = await FindDirectoryAsync(Admin.Word(0), orParent: false);
        if (end is not null)
            return end;
        (var to, end) = await FindDirectoryAsync(Admin.Word(1), orParent: true);
        if (end is not null)
            return end;

        var lines = from.Directory == to.Directory ? [] : await DescribeAsync(from, to);
        return new Report(Op, [PreviewRecord.Of(lines, isHarmful: lines.Count > 0)], [.. lines]);
    }

    private async Task<Result<KnownPlace>> FindDirectoryAsync(string text, bool orParent)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        (var place, end) = await GetEffectiveDirectoryAsync(path);
        if (orParent && !path.IsRoot && end is Refused { Why: Errno.NoEntry or Errno.NotADirectory })
            (place, end) = await GetEffectiveDirectoryAsync(path.Parent);
        if (end is not null)
            return new(end);
        return Authorize(EntryAction.Enter, place.Path, place.Record) is { } denied ? Refuse(denied, path) : place;
    }

    private async Task<List<string>> DescribeAsync(KnownPlace from, KnownPlace to)
    {
        var locator = new BinLocator(Facts, Context);
        var source = await locator.FindBinAsync(from.Path.Child("*"));
        var target = await locator.FindBinAsync(to.Path.Child("*"));
        var lines = new List<string>();
        if (source == target && from.DeepestQuotaNode == to.DeepestQuotaNode)
            return lines;

        var entries = await FindMovableAsync(from);
        if (entries.Count == 0)
            return lines;
        if (source is { Kind: BinKind.Team } team && source != target)
            lines.Add(
                $"this takes {(entries is [var only] ? only.Path.Name : $"{entries.Count} entries")} away from the "
                    + $"team {Admin.Users.Group(team.Id)}, and leaves nothing in its recycle bin"
            );
        if (await FindEndingSharesAsync(entries, to) is [_, ..] ending)
            lines.Add($"this ends access by {Summarize(ending.Select(Describe))}");
        if (await DescribeExcessAsync(entries, from, to) is { } excess)
            lines.Add(excess);
        return lines;
    }

    /// <summary>Returns the named entries that the caller may move. The move itself rejects the others.</summary>
    private async Task<List<FoundEntry>> FindMovableAsync(KnownPlace from)
    {
        var entries = new List<FoundEntry>();
        foreach (var name in Admin.Request.Arguments.Skip(2).Distinct().Where(one => EosPath.CheckName(one) is null))
        {
            Context.NoteProgress();
            if (
                await LookUpInParentAsync(from.Path.Child(name)) is not ((var path, { Entry: { } entry } parent), null)
                || Authorize(EntryAction.MoveOutOf(entry), path, parent.Self, entry) is not null
            )
                continue;
            if (await StatEntryAsync(path) is ({ } found, null))
                entries.Add(found);
        }

        return entries;
    }

    /// <summary>Returns the shares of others that open an entry, or something in it, only at its old place.</summary>
    private async Task<List<Share>> FindEndingSharesAsync(List<FoundEntry> entries, KnownPlace to)
    {
        var (above, within) = (new HashSet<Share>(), new HashSet<Share>());
        foreach (var entry in entries)
        {
            if (await Finder.FindProbeAsync(entry.Path, entry) is not ({ } probe, null) || !MaySeeHolders(probe))
                continue;
            within.UnionWith(Shares.OfEntry(EntryOf(entry)));
            within.UnionWith(await FindAllWithinAsync(probe, _ => true));
            above.UnionWith(AccessSite.SharesOf(probe.Directories, probe.File, Facts));
        }

        above.ExceptWith(within);
        if (await StatEntryAsync(to.Path) is ({ } target, null))
            above.ExceptWith(await FindSharesOpeningAsync(target));

        var ending = new List<Share>();
        foreach (
            var share in above.Union(within).Where(one => one.Owner != Requester.Uid && !one.HasExpired(Facts.Now))
        )
        {
            Context.NoteProgress();
            if (await FindStateAsync(share) is { Path: null })
                continue;
            if (above.Contains(share) || !await OwnerReadsAsync(share, to.Path))
                ending.Add(share);
        }

        return ending;
    }

    private async Task<IEnumerable<Share>> FindSharesOpeningAsync(FoundEntry directory) =>
        await Finder.FindProbeAsync(directory.Path, directory) is ({ } probe, null)
            ? AccessSite.SharesOf(probe.Directories, null, Facts)
            : [];

    private async Task<bool> OwnerReadsAsync(Share share, EosPath path) =>
        ShareWalk.FindOwner(share, Who.Host, Facts) is { } owner && await ReadsWithoutShareAsync(owner, path);

    private string Describe(Share share) =>
        share.Kind == ShareKind.Link
            ? $"a link of {Admin.Users.User(share.Owner)}"
            : $"the share of {Admin.Users.User(share.Owner)} with {RecipientOf(share)}";

    private async Task<string?> DescribeExcessAsync(List<FoundEntry> entries, KnownPlace from, KnownPlace to)
    {
        if (!Quota.MayApply(to))
            return null;

        var trees = entries
            .OfType<FoundDirectory>()
            .Select(one => new QuotaProtocol.ReadQuota(one.Record.Id, Facts.NewOp()));
        var files = entries
            .OfType<FoundFile>()
            .Select(one => new OwnerUsage(one.Record.Owner, Usage.Measure(one.Record)));
        var replies = await AskAllAsync(trees);
        var load = UsageTable.Sum([
            [.. files],
            .. replies.OfType<QuotaProtocol.QuotaRead>().Select(read => read.Usage),
        ]);
        if (await Quota.CheckArrivalAsync(to, load, from) is null)
            return null;

        var holder = Quota.HolderOf($"{to.DeepestQuotaPath}");
        var room = await Quota.MeasureAsync(to, Who.IsRoot ? holder?.Owner : null);
        var left = room.Bytes is { } bytes ? $", which has {ByteCount.Format(bytes.Left)} left" : "";
        var total = BinMeter.Sum(load);
        var count = total.Files == 1 ? "1 file" : $"{total.Files} files";
        return $"moving {ByteCount.Format(total.Logical)} in {count} exceeds "
            + $"the quota of {holder?.ToString() ?? $"{to.Path}"}{left}, so uploads there would stop";
    }
}
