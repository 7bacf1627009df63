using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>The base class of commands that select recycle bins and check the caller's access.</summary>
internal abstract class RecycleBinsOperation(AdminFacts admin, RecycleSelection selection, OperationFacts facts)
    : RecycleOperation(admin.Request.Head, admin.Who, facts)
{
    protected AdminFacts AdminContext => admin;

    /// <summary>Whether the caller lacks access to the project bin, and so sees only its own items.</summary>
    private bool _isOwnOnly;

    protected AccountTable Accounts { get; } = AccountTable.Of(admin.Instance);

    /// <summary>Whether the command names no bin, and so applies to the caller's own and teams' bins.</summary>
    protected bool IsDefault => selection is { All: false, Bin: "", Project: "", Account: null };

    protected bool IsOfAllBins => selection.All;

    /// <summary>Whether the caller, as an administrator, has access to all items of the selected bins.</summary>
    private bool HasFullAccess => !IsDefault && (Who.IsRoot || Caller.IsAdmin);

    /// <summary>Checks whether an item is selected, and the caller may access it.</summary>
    protected bool IsAccessible(BinEntry entry)
    {
        if (admin.Has("path") && !Scopes.IsWithin(admin.Option("path"), entry.Path))
            return false;
        if (entry.Bin is not { } bin)
            return !_isOwnOnly || RecycleBin.IsOwn(Who, entry.Owner);
        if (selection.Account is { } wanted && !(IsSameAccount(bin, wanted) && entry.IsFromAccountDirectory))
            return false;
        return HasFullAccess || RecycleAccess.MayRestore(Caller, Accounts, entry);
    }

    /// <summary>Checks whether the caller may purge an accessible item. A project's bin has its own check.</summary>
    protected bool MayPurge(RecycleItem item) =>
        item.Origin.Bin is null || HasFullAccess || RecycleAccess.MayPurge(Caller, Accounts, item.Origin);

    private static bool IsSameAccount(AccountBin one, AccountBin other) =>
        one.Id == other.Id && one.IsOfTeam == other.IsOfTeam;

    /// <summary>Returns the names of the bins of a user and of teams.</summary>
    protected static IEnumerable<string> BinsOf(uint uid, IEnumerable<uint> teams) =>
        teams
            .SelectMany(gid => new AccountBin[] { new(BinKind.Team, gid), new(BinKind.PrivateTeam, gid) })
            .Append(AccountBin.OfUser(uid))
            .Select(bin => $"{bin}");

    /// <summary>Returns the bins that may store the selected items of users and teams.</summary>
    private IEnumerable<string> FindAccountBins() =>
        selection.Account switch
        {
            null => BinsOf(Who.Uid, Who.Gids.Where(gid => RecycleAccess.IsMember(Caller, Accounts, gid))),
            { IsOfTeam: true } team => BinsOf(Who.Uid, [team.Id]),
            { } user => BinsOf(Who.Uid, []).Append($"{user}"),
        };

    /// <summary>Returns EPERM if the caller has no access to the bin and owns nothing in it.</summary>
    protected Refused? RejectIfNoAccess(bool hasFound) =>
        _isOwnOnly && !hasFound
            ? Refuse(
                Errno.NotPermitted,
                "you have no access to the project's recycle bin, and it contains nothing of yours"
            )
            : null;

    /// <summary>Returns the names of the selected bins, or null for all.</summary>
    /// <param name="action">The access to check against a project bin's permissions.</param>
    protected async Task<Result<HashSet<string>?>> SelectBinsAsync(EntryAction action)
    {
        if (IsDefault || selection.Account is not null)
            return new([.. FindAccountBins()], null);

        var (bin, end) = await FindBinAsync();
        if (end is not null)
            return new(end);
        if (bin.StartsWith("rid:", StringComparison.Ordinal) && !Who.IsRoot && !Caller.IsAdmin)
        {
            var (project, _) = await BinClient.ReadDirectoryAsync(Bin.Child(bin));
            _isOwnOnly = project is null || Facts.AuthorizeWithoutPath(Caller, action, project.Self) is not null;
        }
        return new(selection.All ? null : [bin], null);
    }

    /// <summary>Returns the name of the selected project's bin, or an empty string for all bins.</summary>
    private async Task<Result<string>> FindBinAsync()
    {
        if (selection.Project.Length == 0)
            return selection.Bin;
        var (path, refused) = await ParseAsync(selection.Project);
        if (refused is not null)
            return new(refused);
        var (place, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return new(end);
        if (!place.Record.Attributes.TryGetValue(RecycleBin.ProjectKey, out var project))
            return Refuse(Errno.Invalid, $"{path}: the attribute {RecycleBin.ProjectKey} is not set");
        return $"rid:{project}";
    }
}

/// <summary>Implements <c>recycle</c>, which reports the usage of the recycle bin.</summary>
internal sealed class RecycleStatusOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var used = await BinClient.CountAsync();
        var policy = Policy;
        var inodes = used.Files + used.Directories;
        var life = (ulong)policy.Lifetime.TotalSeconds;
        var volume = Percent(used.Bytes, policy.Size);
        var share = Percent(inodes, policy.Inodes);
        var ratio = (policy.Ratio ?? 0).ToString("0.00", CultureInfo.InvariantCulture);
        var record = AdminRecord
            .Empty.Add("recycle-bin", Bin.ToString())
            .Add("usedbytes", used.Bytes)
            .Add("maxbytes", policy.Size)
            .Add("volumeusage", $"{volume}%")
            .Add("usedinodes", inodes)
            .Add("maxinodes", policy.Inodes)
            .Add("inodeusage", $"{share}%")
            .Add("lifetime", life)
            .Add("ratio", ratio);
        if (request.Options.ContainsKey("readable"))
            return new Report(Op, [record], [.. await DescribeAsync(used)]);

        const string Rule = "# _______________________________________________________________________________";
        return new Report(
            Op,
            [record],
            [
                Rule,
                $"# used {used.Bytes} out of {policy.Size} ({volume}% volume) used {inodes} out of {policy.Inodes} "
                    + $"({share}% inodes used) Object-Lifetime {life} [s] Keep-Ratio {ratio}",
                Rule,
            ]
        );
    }

    private async Task<List<string>> DescribeAsync(TreeCounts used)
    {
        var lines = new List<string>();
        foreach (var holder in Who.Caller.Token is null ? BinSummary.HoldersOf(Who.Uid, Facts) : [])
        {
            var bin = await BinSummary.ReadAsync(holder, Facts, Context);
            lines.Add($"the recycle bin of {holder} holds {ByteCount.Format(bin.Bytes)}");
            lines.AddRange(bin.Lines.Select(line => $"  {line}"));
        }

        var limit = Policy.Size > 0 ? $"of {ByteCount.Format(Policy.Size)}" : "without a limit";
        var allowance = Policy.Allowance switch
        {
            null => "",
            { Percent: > 0 } share => $", or earlier if a bin holds more than {share} of its quota",
            var size => $", or earlier if a bin takes more than {ByteCount.Format(size.Bytes)} on the disks",
        };
        lines.Add($"all recycle bins hold {ByteCount.Format(used.Bytes)} {limit}; files: {used.Files}");
        lines.Add($"entries expire after {BinSummary.DescribeLifetime(Policy)}{allowance}");
        return lines;
    }

    private static string Percent(ulong part, ulong whole) =>
        (whole == 0 ? 0 : 100.0 * part / whole).ToString("0.00", CultureInfo.InvariantCulture);
}

/// <summary>
/// Implements <c>recycle clean</c>, which the cleaner service runs to delete items older than the lifetime. If a keep
/// ratio is set, it deletes only while usage exceeds it. <c>--count</c> only counts.
/// </summary>
internal sealed class RecycleCleanOperation(AdminFacts admin, OperationFacts facts)
    : RecycleOperation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var used = await BinClient.CountAsync();
        var policy = Policy;
        var isDry = policy.DryRun || admin.Has("count");
        var purge = new RecycleExpiry(policy, Facts.ExpiryTime - policy.Lifetime, Facts, Context)
        {
            MaxBytes = RecycleBin.TooMuch(policy, used),
            IsDry = isDry,
        };
        if (purge.MaxBytes is not 0 && await purge.RunAsync() is { } refused)
            return refused with { Op = Op };
        if (!isDry)
            await new BinNoticeRows(Facts, Context).RemoveExpiredLossesAsync();
        return new Report(
            Op,
            [
                AdminRecord
                    .Empty.Add("trees", purge.Trees)
                    .Add("files", purge.Files)
                    .Add("bytes", purge.Bytes)
                    .Add("kept", purge.FailedCount),
            ],
            [
                $"{(isDry ? "would remove" : "removed")} {purge.Trees} bulk deletions and {purge.Files} individual "
                    + $"files with {purge.Bytes} bytes",
                .. purge.Errors.Select(left => $"error: {left.Text}"),
            ]
        );
    }
}

/// <summary>
/// Implements <c>recycle project</c>, which gives a directory its own bin, with access controlled by the bin's ACL. The
/// client sets the attribute on the subtree.
/// </summary>
internal sealed class RecycleProjectOperation(AdminFacts admin, OperationFacts facts)
    : RecycleOperation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(admin.Option("path"));
        if (refused is not null)
            return refused;
        if (RecycleBin.IsInside(path, Bin.Parent))
            return Refuse(Errno.Invalid, $"{path}: a recycle project cannot be below {Bin.Parent}");
        var ((_, reply), end) = await AskAtAsync(path, directory => Lookup(directory, ""));
        if (end is not null)
            return end;
        if (reply is not DirectoryProtocol.Found found)
            return Refuse(reply, path);

        var bin = Bin.Child(RecycleNames.ProjectBin(found.Directory));
        if (await BinClient.MakeAsync(bin) is { } failed)
            return failed is Refused notMade
                ? notMade with
                {
                    Op = Op,
                }
                : new Unknown(Op, "the recycle bin does not respond");
        if (admin.Has("acl") && await EditAclAsync(bin) is Refused notOpened)
            return notOpened with { Op = Op };
        var id = found.Directory.Value.ToString(CultureInfo.InvariantCulture);
        return new Report(
            Op,
            [AdminRecord.Empty.Add("path", path.ToString()).Add("recycleid", id)],
            [$"success: recycle project {id} of {path} uses the bin {bin}"]
        );
    }

    private Task<IFinal> EditAclAsync(EosPath bin) =>
        AsKeeperAsync(call =>
        {
            var edit = new EditAcl(HeadOf(call), bin.ToString(), admin.Option("acl"), OfUser: false, null);
            return new OwnershipOperation(edit, RecycleBin.Keeper, Facts).RunAsync(Context);
        });
}
