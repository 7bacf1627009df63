using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Names those who can read an entry only after it is moved, or restored from the recycle bin. It reads as root,
/// because a recipient cannot see the directories above a share.
/// </summary>
/// <param name="user">The caller who moves the entry.</param>
internal sealed class NewReaders(Head head, Caller user, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head with { Anchors = [], Claim = Claim.Nobody }, RecycleBin.Keeper, facts, context)
{
    private const int MaxNamed = 20;

    /// <summary>Runs a move, unless the policy rejects it.</summary>
    public async Task<IFinal> GuardMoveAsync(NewReaderPolicy policy, EosPath from, EosPath to, Func<Task<IFinal>> move)
    {
        if (policy == NewReaderPolicy.Ignore || from.Parent.Names.AsSpan().SequenceEqual(to.Parent.Names.AsSpan()))
            return await move();

        var (before, end) = await ReadSiteAsync(from, from);
        if (end is not null)
            return end;
        (var after, end) = await ReadSiteAsync(from, to);
        if (end is not null)
            return end;

        var readers = before is null || after is null ? null : Describe(AsMoved(after, before), before);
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

    /// <summary>Returns an error if an entry in the bin would have new readers at its original path, or null.</summary>
    /// <param name="trace">The record of the entry's deletion.</param>
    public async Task<IFinal?> CheckRestoreAsync(EosPath recycled, EosPath original, string trace)
    {
        var (site, end) = await ReadSiteAsync(recycled, original);
        return end ?? (DescribeRestored(site, trace) is { } readers ? Reject(original, readers) : null);
    }

    /// <summary>Returns the warning for an entry that has come back from the bin, or an empty string.</summary>
    public async Task<string> WarnOfRestoreAsync(EosPath path, string trace)
    {
        if (ShareTable.Of(Facts.Instance()).IsEmpty && PastParents.Read(trace).Length == 0)
            return "";
        var (site, _) = await ReadSiteAsync(path, path);
        return DescribeRestored(site, trace) is { } readers ? WarningOf(path, readers) : "";
    }

    private static string WarningOf(EosPath path, string readers) =>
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

    private string? DescribeRestored(AccessSite? site, string trace)
    {
        if (site is null)
            return null;
        var recorded = OpenParents.SharesIn(trace);
        var own = site.File is null ? new SharedEntry(IsFile: false, site.Directory.Id.Value) : default;
        var earlier = site.Shares.Where(one => one.Entry.IsFile || one.Entry == own || recorded.Contains(one.Id));
        return Describe(site, PastParents.Apply(trace, site) with { Shares = [.. earlier] });
    }

    /// <returns>Null if nobody gains access.</returns>
    private string? Describe(AccessSite after, AccessSite before)
    {
        var action = after.File is null ? EntryAction.List : EntryAction.Inspect;
        var names = new EntryComparison(user, Facts)
            .NameGains(after, [before], [action])
            .Except([Facts.Users().User(user.Uid)])
            .ToList();
        if (names.Count == 0)
            return null;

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
