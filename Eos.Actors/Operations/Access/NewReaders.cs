using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Names those who can read an entry only after it is moved, copied or restored from the recycle bin. It reads as
/// root, because a recipient cannot see the directories above a share.
/// </summary>
/// <param name="user">The caller who moves the entry.</param>
internal sealed class NewReaders(Head head, Caller user, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head with { Anchors = [], Claim = Claim.Nobody }, RecycleBin.Keeper, facts, context)
{
    private const int MaxNamed = 20;

    private RestorePlanner Planner => new(new(Op, 0, Claim.Nobody), Who, Facts, Context);

    /// <summary>Runs a move, unless the policy rejects it.</summary>
    public async Task<IFinal> GuardMoveAsync(NewReaderPolicy policy, EosPath from, EosPath to, Func<Task<IFinal>> move)
    {
        if (policy == NewReaderPolicy.Ignore)
            return await move();

        var (readers, end) = await FindForMoveAsync(from, to);
        if (end is not null)
            return end;
        if (readers is not null && policy == NewReaderPolicy.Refuse)
            return Reject(to, readers);
        var answer = await move();
        return readers is not null && answer is Done done
            ? done with
            {
                Warning = WarningOf(to, readers) + (done.Warning.Length > 0 ? $"; {done.Warning}" : ""),
            }
            : answer;
    }

    /// <summary>Names those who could read an entry only at another path. Returns null if there is nobody.</summary>
    public async Task<Result<string?>> FindForMoveAsync(EosPath from, EosPath to)
    {
        var isRename = from.Parent.Names.AsSpan().SequenceEqual(to.Parent.Names.AsSpan());
        var shareId = isRename ? await PredictShareIdAsync(from, to.Name) : null;
        if (isRename && shareId is null && !await IsBelowPolicyAsync(from))
            return new(Value: null, End: null);

        var (before, end) = await ReadSiteAsync(from, from);
        if (before is null)
            return new(Value: null, End: end);
        (var after, end) = await ReadSiteAsync(from, to);
        if (shareId is not null && after?.File is { } file)
            after = (after with { File = file.WithShareId(shareId) }).WithShares(Facts);

        return after is null
            ? new(Value: null, End: end)
            : new(Describe(AsMoved(after, before).WithBuckets(to), before.WithBuckets(from)), null);
    }

    /// <summary>Names those who could read a copy, but not its original. Returns null if there is nobody.</summary>
    /// <param name="to">The path of the copy. A file there is overwritten, and a directory is filled.</param>
    public async Task<Result<string?>> FindForCopyAsync(EosPath from, EosPath to)
    {
        var (before, end) = await ReadSiteAsync(from, from);
        if (before is { Directory.InSnapshot: not null })
            (before, end) = await Planner.ReadSourceAsync($"{from}");
        else
            before = before?.WithBuckets(from);
        if (before is null)
            return new(Value: null, End: end);
        (var after, end) = await ReadSiteAsync(from, to);
        if (after is null)
            return new(Value: null, End: end);

        var (existing, _) = await ReadSiteAsync(to, to);
        var parent = ParentOf(after);
        if (before.File is not null)
            after = after with { File = CopiedPermissions.PredictFile(user, before, parent, existing?.File) };
        else if (existing is { File: null })
            after = existing;
        else
            after = after with
            {
                Directory = CopiedPermissions.PredictDirectory(user, before.Directory, parent, to.Name),
            };
        return new(Describe(after.WithShares(Facts).WithBuckets(to), before), null);
    }

    /// <summary>Returns an error if an entry in the bin would have new readers at its original path, or null.</summary>
    public async Task<IFinal?> CheckRestoreAsync(EosPath recycled, EosPath original, string trace)
    {
        var (readers, end) = await FindForRestoreAsync(recycled, original, trace);
        return end ?? (readers is null ? null : Reject(original, readers));
    }

    /// <summary>Names the new readers of an entry in the bin at its original path, or returns null.</summary>
    /// <param name="trace">The record of the entry's deletion.</param>
    public async Task<Result<string?>> FindForRestoreAsync(EosPath recycled, EosPath original, string trace)
    {
        var (site, end) = await ReadSiteAsync(recycled, original);
        return new(DescribeRestored(site, original, trace), end);
    }

    /// <summary>Names the new readers of a file from the bin that replaces today's, or returns null.</summary>
    /// <param name="restored">The file with the permissions and shares that it gets.</param>
    public async Task<string?> FindForReplacementAsync(EosPath path, FileRecord recycled, FileRecord restored)
    {
        if ((await ReadSiteAsync(path, path)).Value is not { } site)
            return null;
        var shared = (site with { File = EarlierStates.WithFormerShareId(recycled) }).WithShares(Facts);
        var before = AsDeleted(shared, path, EarlierStates.TraceOf(recycled));
        return Describe((site with { File = restored }).WithShares(Facts).WithBuckets(path), before);
    }

    /// <summary>Returns the warning for an entry that has come back from the bin, or an empty string.</summary>
    public async Task<string> WarnOfRestoreAsync(EosPath path, string trace)
    {
        if (ShareTable.Of(Facts.Instance()).IsEmpty && PastParents.Read(trace).Length == 0)
            return "";
        var (site, _) = await ReadSiteAsync(path, path);
        return DescribeRestored(site, path, trace) is { } readers ? WarningOf(path, readers) : "";
    }

    /// <summary>Names those who gain and those who lose read access when a restore sets an entry's state.</summary>
    /// <param name="source">The path of the contents in a snapshot, or null if the entry keeps its own.</param>
    /// <param name="exists">Whether the path has an entry of the same kind today.</param>
    public async Task<(string Gains, string Losses)> CompareRestoredAsync(
        EosPath path,
        EosPath? source,
        EntryState wanted,
        bool exists
    )
    {
        if ((await ReadSiteAsync(exists ? path : source!, path)).Value is not { } site)
            return ("", "");

        var after = wanted.File is { } file ? site with { File = file } : site with { Directory = wanted.Directory };
        after = after.WithShares(Facts).WithBuckets(path);
        var today = exists ? site.WithBuckets(path) : null;
        var past = source is null ? null : (await Planner.ReadSourceAsync($"{source}")).Value;
        var gains = Describe(after, [.. new[] { today, past }.OfType<AccessSite>()]);
        return (gains ?? "", (today is null ? null : Describe(today, after)) ?? "");
    }

    public static string WarningOf(EosPath path, string readers) =>
        PlainText.OneLine($"{path} can now also be read by {readers}");

    private static DirectoryRecord ParentOf(AccessSite site) =>
        site.File is null ? site.Way[^1].Directory : site.Directory;

    /// <summary>Anticipates what <see cref="TreeOpener"/> gives a team.</summary>
    private static AccessSite AsMoved(AccessSite after, AccessSite before)
    {
        var (from, to) = (ParentOf(before), ParentOf(after));
        if (!TreeOpener.IsNewToTeam(from, to) || PrivateEntries.IsPrivate(after.Directory, after.File))
            return after;

        var entry = new EntryState(after.Directory, after.File);
        var mode = entry.Attributes.ContainsKey(PosixAcl.AccessKey) ? entry.Mode : PrivateEntries.ForTeam(entry.Mode);
        entry = entry.With(entry.Owner with { Gid = to.Owner.Gid }, mode, 0, entry.Modified, entry.Attributes);
        return after with { Directory = entry.Directory, File = entry.File };
    }

    private Refused Reject(EosPath path, string readers) => Refuse(CreateError(path, readers));

    /// <summary>The console's question shows the path and the readers from this text.</summary>
    internal static Refusal CreateError(EosPath path, string readers) =>
        new(Errno.NotPermitted, PlainText.OneLine($"{path}: could then also be read by {readers}"))
        {
            Reason = ErrorReason.NewReaders,
        };

    /// <summary>A new file that takes the name of a shared one counts as a save, and gets its shares.</summary>
    private async Task<ulong?> PredictShareIdAsync(EosPath path, string newName)
    {
        if (ShareTable.Of(Facts.Instance()).IsEmpty || await GetCachedDirectoryAsync(path.Parent) is not ({ } at, null))
            return null;
        var query = Lookup(at.Directory, path.Name) with { Saver = user.Uid, SavesAt = Facts.Now, NewName = newName };
        return (await AskAsync(query) as DirectoryProtocol.Found)?.NextShareId;
    }

    /// <summary>A policy can name keys, so even a rename within a directory can open an entry.</summary>
    private async Task<bool> IsBelowPolicyAsync(EosPath path)
    {
        for (var depth = 1; depth < path.Names.Length; depth++)
        {
            var (above, _) = await GetCachedDirectoryAsync(path.Above(depth));
            if (above is not null && above.Record.Attributes.ContainsKey(BucketPolicy.Key))
                return true;
        }

        return false;
    }

    private string? DescribeRestored(AccessSite? site, EosPath path, string trace) =>
        site is null ? null : Describe(site.WithBuckets(path), AsDeleted(site, path, trace));

    /// <summary>Returns an entry from the bin with the ancestors, shares and buckets of its deletion.</summary>
    private AccessSite AsDeleted(AccessSite site, EosPath path, string trace)
    {
        var (recorded, deleted) = (OpenParents.SharesIn(trace), RecycleBin.TimeOf(trace) ?? long.MaxValue);
        var own = site.File is null ? new SharedEntry(IsFile: false, site.Directory.Id.Value) : default;
        var earlier = site.Shares.Where(one =>
            one.Entry.IsFile ? one.Created <= deleted : one.Entry == own || recorded.Contains(one.Id)
        );
        var before = (PastParents.Apply(trace, site) with { Shares = [.. earlier] }).WithBuckets(path);

        // Buckets whose rules have changed since the deletion count as closed.
        var ancestors = site.Way.Select(step => step.Directory).Concat(site.File is null ? [] : [site.Directory]);
        if (PastParents.FormatBuckets(ancestors, Facts.Vid) != RecycleBin.Read<string>(trace, PastParents.BucketsField))
            before = before with { Buckets = [] };
        return before;
    }

    /// <summary>Names those who can read an entry, but not each of its earlier states.</summary>
    /// <returns>Null if nobody gains access.</returns>
    private string? Describe(AccessSite after, params AccessSite[] earlier)
    {
        var comparison = new EntryComparison(user, Facts);
        var names = earlier
            .SelectMany(before => comparison.NameGains(after, [before], EntryComparison.ReadingOf(after)))
            .Except([Facts.Users().User(user.Uid)])
            .ToList();
        if (names.Count == 0)
            return null;
        if (names.Contains(EntryComparison.Anyone))
            return EntryComparison.Anyone;

        // Only those who can share a directory may know who has access to it.
        var parent = ParentOf(after);
        var isRecipient = user.ShareIn(parent.Id) is { IsExclusive: true };
        if (!user.IsRoot && (isRecipient || Facts.AuthorizeWithoutPath(user, EntryAction.AddShare, parent) is not null))
            return "the readers of its directory";
        var rest = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return string.Join(", ", names.Take(MaxNamed)) + rest;
    }

    /// <summary>Reads an entry as if it had another path. Missing directories on that path count as open.</summary>
    /// <returns>Null for a symbolic link, which has no readers of its own.</returns>
    private async Task<Result<AccessSite?>> ReadSiteAsync(EosPath entry, EosPath path)
    {
        var (found, end) = await StatEntryAsync(entry);
        if (found is FoundFile { Record.IsHardLink: true })
            (found, end) = await StatEntryAsync(entry, follow: true);
        if (end is not null || found is FoundFile { Record.IsLink: true })
            return new(Value: null, End: end);

        var way = ImmutableArray<(DirectoryRecord Directory, DirectoryEntry? Entry)>.Empty;
        for (var depth = 0; depth < path.Names.Length; depth++)
        {
            (var above, end) = await GetCachedDirectoryAsync(path.Above(depth));
            if (end is Refused { Why: Errno.NoEntry })
                break;
            if (end is not null)
                return new(end);
            if (!above.Path.Names.SequenceEqual(path.Names[..depth]))
                return await ReadSiteAsync(
                    entry,
                    path.Names[depth..].Aggregate(above.Path, (at, name) => at.Child(name))
                );
            way = way.Add((above.Record, null));
        }

        var site = found is FoundFile file
            ? new AccessSite(way[..^1], way[^1].Directory, PosixRules.Leaving(file.Above!, file.Record))
            : new AccessSite(way, ((FoundDirectory)found).Record, null);
        return site.WithShares(Facts);
    }
}
