using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>quota left</c>: the space that the caller has left at a path, or else in the home and, with
/// <c>teams</c>, in the directory of each team.
/// </summary>
internal sealed class QuotaLeftOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private readonly List<AdminRecord> _records = [];
    private readonly List<string> _lines = [];

    protected override async Task<IFinal> RunAsync()
    {
        var accounts = admin.Users.Accounts;
        var user = accounts.User(Who.Uid);
        if (admin.Word(0).Length > 0)
            return await AddAsync("path", "", admin.Word(0)) ?? Result();
        if (!admin.Has("teams"))
            return user is null
                ? Refuse(Errno.NoEntry, $"{Who.Name} has no home; specify a directory, as in 'eos quota left PATH'")
                : await AddAsync("home", user.Name, user.Home) ?? Result();

        var directories = accounts
            .TeamsOf(Who.Uid)
            .Select(gid => accounts.Team(gid)!)
            .Select(team => (Kind: "team", team.Name, Path: team.Directory));
        if (user is not null)
            directories = directories.Prepend(("home", user.Name, user.Home));
        foreach (var (kind, name, path) in directories)
        {
            // A directory that was removed or closed must not hide the others.
            if (await AddAsync(kind, name, path) is { } end and not Refused)
                return end;
        }
        return Result();
    }

    private Report Result() => new(Op, [.. _records], [.. _lines]);

    /// <summary>Adds the record and the lines of a directory. Returns null, or the error.</summary>
    private async Task<IFinal?> AddAsync(string kind, string name, string text)
    {
        var (path, refused) = await ParseAsync(text);
        if (refused is not null)
            return refused;
        var (place, end) = await GetEffectiveDirectoryAsync(path);
        if (end is not null)
            return end;
        if (Authorize(EntryAction.Enter, place.Path, place.Record) is { } denied)
            return Refuse(denied, path);
        if (await AskAsync(Lookup(place.Directory, "")) is not DirectoryProtocol.Found { Tree: var tree })
            return Refuse(Errno.NoEntry, $"{path}: no such directory");

        // No limit applies to root, who asks about that of the home's user or of the team.
        var holder = Quota.HolderOf($"{place.DeepestQuotaPath}");
        var left = await Quota.MeasureAsync(place, Who.IsRoot ? holder?.Owner : null);
        if (left.HasHiddenLimits)
            return Refuse(Errno.AccessDenied, $"{path}: its quota is that of another user or team");

        var bytes = left.Bytes?.DescribeBytes() ?? $"{ByteCount.Format(tree.Bytes)} used, without a limit";
        var files = left.Files is { } limit ? $"{limit.Used} of {limit.Max}" : $"{tree.Files}";
        var reason = left.OnDisks < left.Bytes?.Left ? " (the disks have less free space than the quota allows)" : "";
        _lines.Add($"{ByteCount.Format(left.Writable)} left in {path}{reason}");
        _lines.Add($"{bytes}; files: {files}");
        var history = left.Bytes?.History ?? default;
        if (history.Held > 0)
            _lines.Add(
                $"snapshots hold {ByteCount.Format(history.Held)} of changed and deleted files; "
                    + $"the allowance is {ByteCount.Format(history.Allowed)}"
            );
        var maySeeBin = holder is not null && (Who.IsRoot || BinSummary.HoldersOf(Who.Uid, Facts).Contains(holder));
        var bin = maySeeBin ? await BinSummary.ReadAsync(holder!, Facts, Context) : BinSummary.Empty;
        var charged = left.Bytes?.Bin ?? default;
        if (bin.Bytes > 0)
            _lines.Add(DescribeBin(bin.Bytes, charged));
        _lines.AddRange(bin.Lines);
        var advice =
            holder is not null && left.Bytes is { Max: > 0 } use ? await AdviseAsync(holder, place, use) : null;
        if (advice is not null)
            _lines.Add(advice);
        var record = AdminRecord
            .Empty.Add("kind", kind)
            .Add("name", name)
            .Add("path", $"{path}")
            .Add("used", left.Bytes?.Used ?? tree.Bytes)
            .Add("limit", left.Bytes?.Max ?? 0)
            .Add("left", left.Writable)
            .Add("files", left.Files?.Used ?? tree.Files)
            .Add("maxfiles", left.Files?.Max ?? 0)
            .Add("buckets", left.Bytes?.InBuckets ?? 0)
            .Add("history", history.Held)
            .Add("excess", history.Excess)
            .Add("bin", bin.Bytes)
            .Add("binallowance", charged.Allowed)
            .Add("binexcess", charged.Excess);
        _records.Add(bin.AddTo(record).Add("advice", advice ?? ""));
        return null;
    }

    private async Task<string?> AdviseAsync(HistoryHolder holder, KnownPlace place, QuotaUse use)
    {
        var advice = Quota.AdviceFor(holder, place);
        return use.Left == 0 ? await advice.ForBytesAsync(use, 0) : await advice.DescribeReleaseAsync(use);
    }

    private string DescribeBin(ulong bytes, HistoryUse charged) =>
        $"the recycle bin holds {ByteCount.Format(bytes)}; entries expire after "
        + BinSummary.DescribeLifetime(RecycleBin.PolicyOf(admin.Instance))
        + (charged.Held > 0 ? $", or earlier beyond the allowance of {ByteCount.Format(charged.Allowed)}" : "");
}
