using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 bucket ls</c> and S3's ListBuckets: the buckets of the caller and of the caller's teams, those that
/// name either in a policy or ACL, and root's links that the caller can list. It reads the names of all buckets, but
/// only the buckets that their entry or <see cref="GranteeIndex"/> connects with the caller.
/// </summary>
internal sealed class ListBucketsOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int PageSize = 1000;

    private readonly HashSet<string> _grantees = [.. GranteeIndex.GranteesOf(admin.Who.ToPolicyCaller())];

    /// <summary>The directories that name the caller, or null without the index, when any may.</summary>
    private HashSet<DirectoryId>? _granted;

    /// <summary>The paths of those directories that only a link can make buckets.</summary>
    private readonly HashSet<string> _grantedPaths = [];

    private BucketFinder Finder => field ??= new(Facts, Context);

    public static AdminRecord RecordOf(string name, DirectoryRecord bucket, UserBook users) =>
        AdminRecord
            .Empty.Add("name", name)
            .Add("owner", bucket.IsOfTeam() ? users.Group(bucket.Owner.Gid) : users.User(bucket.Owner.Uid))
            .Add("created", $"{bucket.Times.Born.ToDateTimeOffset().UtcDateTime:O}");

    protected override async Task<IFinal> RunAsync()
    {
        if (Who.Uid == VirtualIdentity.NobodyId)
            return AdminOperation.Part(admin, Facts, [], []);
        var (entries, end) = await Finder.ReadAllAsync();
        if (end is not null)
            return end;

        _granted = await ReadGrantedAsync();
        foreach (var directory in _granted?.Except(entries.OfType<ChildEntry>().Select(child => child.Id)) ?? [])
            if (await Finder.FindPathAsync(directory) is { } path)
                _grantedPaths.Add($"{path}");

        var records = new List<AdminRecord>();
        foreach (var entry in entries)
        {
            (var bucket, end) = await FindListedAsync(entry);
            if (end is not null)
                return end;
            if (bucket is not null)
                records.Add(RecordOf(entry.Name, bucket, admin.Users));
        }

        return AdminOperation.Part(admin, Facts, [.. records], []);
    }

    private async Task<HashSet<DirectoryId>?> ReadGrantedAsync()
    {
        var granted = new HashSet<DirectoryId>();
        foreach (var grantee in _grantees)
        {
            var prefix = GranteeIndex.PrefixOf(grantee);
            await foreach (var page in Context.ReadRowPagesAsync(GranteeIndex.Name, prefix, PageSize))
            {
                if (page is null)
                    return null;
                granted.UnionWith(page.Rows.Select(row => GranteeIndex.DirectoryOf(row.Key.Span)));
            }
        }

        return granted;
    }

    /// <summary>Returns null without an error if the entry is not a bucket of the caller's list.</summary>
    private async Task<Result<DirectoryRecord?>> FindListedAsync(DirectoryEntry entry)
    {
        if (entry is ChildEntry { Seed: var seed } && (Who.IsRoot || seed.Owner.Uid == Who.Uid))
            return new(seed, null);
        if (!MayBeListed(entry))
            return new(null, null);

        var (bucket, end) = await Finder.OpenAsync(entry);
        if (bucket is null)
            return new(null, end);
        var isListed =
            bucket.Record.IsOwnedBy(Who.Uid, Who.Gids)
            || _grantees.Overlaps(GranteeIndex.GranteesOf(bucket.Record))
            || (MayBeOpenByMode(entry) && await MayListAsync(bucket.Path));
        return new(isListed ? bucket.Record : null, null);
    }

    private bool MayBeListed(DirectoryEntry entry) =>
        _granted is null
        || MayBeOpenByMode(entry)
        || entry switch
        {
            ChildEntry child => _granted.Contains(child.Id),
            FileEntry { File: var link } => link.Owner.Uid == Who.Uid
                || _grantedPaths.Contains($"{Finder.Top.Follow(link.Link).Path}"),
            _ => false,
        };

    /// <summary>Checks for a directory of the caller's group, or a link of root that is not another team's.</summary>
    private bool MayBeOpenByMode(DirectoryEntry entry) =>
        entry switch
        {
            ChildEntry { Seed: var seed } => Caller.IsIn(seed.Owner.Gid) && !PrivateEntries.IsPrivate(seed.Mode),
            FileEntry { File.Owner: var owner } => Who.IsRoot
                || (owner.Uid == 0 && (Caller.IsIn(owner.Gid) || admin.Users.Accounts.Team(owner.Gid) is null)),
            _ => false,
        };

    private async Task<bool> MayListAsync(EosPath path) =>
        await GetCachedDirectoryAsync(path) is ({ } place, null)
        && Authorize(EntryAction.List, place.Path, place.Record) is null;
}
