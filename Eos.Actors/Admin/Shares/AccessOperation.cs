using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using Rights = Eos.Api.MountProtocol.Rights;

namespace Eos.Admin;

/// <summary>
/// The base of the commands that report who has access to an entry. For an administrator it looks at entries as root,
/// so every change must be made as <see cref="Requester"/>.
/// </summary>
internal abstract class AccessOperation(AdminFacts admin, OperationFacts facts) : ShareOperation(Elevate(admin), facts)
{
    /// <summary>The max number of holders that a note names.</summary>
    private const int MaxNamed = 20;

    protected VirtualIdentity Requester { get; } = admin.Who;

    protected AccessFinder Finder => field ??= new(Admin, Facts, Context);

    protected static string Summarize(IEnumerable<AccessHolder> holders) =>
        Summarize(holders.OrderBy(holder => holder.Kind).Select(holder => $"{holder}"));

    protected static string Summarize(IEnumerable<string> all)
    {
        var names = all.Distinct().ToList();
        var rest = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return string.Join(", ", names.Take(MaxNamed)) + rest;
    }

    /// <summary>Finds the entry that the first argument names.</summary>
    /// <param name="follow">Whether to follow a final symbolic link.</param>
    protected async Task<Result<AccessProbe>> FindProbeAsync(bool follow = true)
    {
        var (path, end) = await ParseAsync(Admin.Word(0));
        if (end is not null)
            return new(end);
        (var named, end) = await StatEntryAsync(path);
        var (found, isHardLink) = (named, named is FoundFile { Record.IsHardLink: true });
        if (isHardLink || (follow && named is FoundFile { Record.IsLink: true }))
            (found, end) = await StatEntryAsync(path, follow: true);
        return end is null ? await Finder.FindProbeAsync(isHardLink ? named!.Path : found!.Path, found!) : new(end);
    }

    /// <summary>Checks whether the caller reaches the entry only through a share.</summary>
    protected bool IsRecipient(AccessProbe probe) =>
        new[] { probe.Directory, probe.Directories[^1] }.Any(one => Caller.ShareIn(one.Id) is { IsExclusive: true });

    /// <summary>Checks for an administrator, or a user who may share the entry.</summary>
    protected bool MaySeeHolders(AccessProbe probe) =>
        Who.IsRoot || (!IsRecipient(probe) && Decide(EntryAction.AddShare, AsMarked(probe.Found)).IsAllowed);

    /// <summary>Treats a file of an older tree as marked, because its owner can mark it at any time.</summary>
    private static FoundEntry AsMarked(FoundEntry found)
    {
        if (found is not FoundFile file)
            return found;

        var marked = file.Record with { Attributes = file.Record.Attributes.SetItems(PrivateMarks.Mark) };
        return file with { Entry = new FileEntry(file.Entry.Name, marked) };
    }

    /// <summary>Returns the error for a caller who may not see who has access.</summary>
    protected Refused RefuseToList(AccessProbe probe)
    {
        var reason =
            probe.Directory.InSnapshot is not null ? "is in a snapshot; ask about the current entry instead"
            : IsRecipient(probe) ? "is shared with you; ask the owner of the share who has access"
            : "only its owner, its team and administrators can see who has access";
        return Refuse(Errno.NotPermitted, $"{Admin.Word(0)}: {reason}");
    }

    /// <summary>Returns those who have access, other than the caller or, if root asks, the entry's owner.</summary>
    protected async Task<List<AccessHolder>> ListOthersAsync(AccessProbe probe)
    {
        var self = Admin.Users.User(Requester.IsRoot ? probe.Owner.Uid : Requester.Uid);
        var others = new List<AccessHolder>();
        await foreach (var holder in Finder.ListAsync(probe))
        {
            if (holder.Rights != default && !holder.IsUser(self))
                others.Add(holder);
        }

        return others;
    }

    /// <summary>Returns the recipients of those of the shares that are active.</summary>
    protected async Task<List<AccessHolder>> ListRecipientsAsync(IEnumerable<Share> shares)
    {
        var recipients = new List<AccessHolder>();
        foreach (var share in shares)
        {
            if (await FindStateAsync(share) is { Path: not null })
                recipients.Add(AccessHolder.Of(share, default, Admin.Users));
            Context.NoteProgress();
        }

        return recipients;
    }

    /// <summary>Returns those of the shares that are on a directory or below it, and none for a file.</summary>
    protected async Task<List<Share>> FindWithinAsync(AccessProbe probe, IEnumerable<Share> shares)
    {
        if (probe.File is not null)
            return [];

        var (top, within) = (probe.Directory.Id, new List<Share>());
        foreach (var some in shares.Chunk(Facts.Settings.WalkWidth))
        {
            var isWithin = await Task.WhenAll(
                some.Select(share => Facts.ShareLocations.IsWithinAsync(Context, share.Entry, top, Facts.Now))
            );
            within.AddRange(some.Where((_, i) => isWithin[i]));
            Context.NoteProgress();
        }

        return within;
    }

    /// <summary>Returns those of the current shares of all users that are on a directory or below it.</summary>
    /// <remarks>No index lists them, so it reads either the tree or all shares, whichever costs less.</remarks>
    protected async Task<List<Share>> FindAllWithinAsync(AccessProbe probe, Func<Share, bool> isWanted)
    {
        if (probe.File is not null)
            return [];

        var (top, table) = (probe.Directory.Id, Shares);
        var isSmall =
            await AskAsync(Lookup(top, "")) is DirectoryProtocol.Found { Tree: var tree }
            && tree.Directories + tree.Files / EntryPages.MaxEntries < (ulong)table.Count;
        var candidates = (isSmall ? await ReadTreeAsync(top, table) : null) ?? table.All;
        return await FindWithinAsync(probe, candidates.Where(share => !share.HasExpired(Facts.Now) && isWanted(share)));
    }

    /// <summary>Returns the shares of a tree's entries, sorted by id, or null if a directory cannot be read.</summary>
    private async Task<IEnumerable<Share>?> ReadTreeAsync(DirectoryId top, ShareTable table)
    {
        var session = DirectorySession.OfRoot(Facts, Context);
        var shares = new HashSet<Share>();
        var pending = new Stack<DirectoryId>([top]);
        while (pending.TryPop(out var directory))
        {
            shares.UnionWith(table.OfEntry(new(IsFile: false, directory.Value)));
            await foreach (var (page, error) in session.ReadPagesAsync(directory))
            {
                if (error is not null)
                    return null;
                Context.NoteProgress();
                foreach (var entry in page.Entries)
                {
                    if (entry is ChildEntry child)
                        pending.Push(child.Id);
                    else if (entry is FileEntry { File.ShareId: { } id })
                        shares.UnionWith(table.OfEntry(new(IsFile: true, id)));
                }
            }
        }

        return shares.OrderBy(share => share.Id, StringComparer.Ordinal);
    }

    /// <summary>Formats rows. They never contain the code of a link.</summary>
    protected async Task<List<AdminRecord>> RecordsOfAsync(AccessProbe probe, IAsyncEnumerable<AccessHolder> holders)
    {
        var records = new List<AdminRecord>();
        await foreach (var holder in holders)
        {
            var share = holder.OtherName is null ? holder.Share : null;
            var state = share is null ? new State("", null) : await FindStateAsync(share);
            var isUpload = share is { IsUpload: true } && state.Path is not null && share.Entry == EntryOf(probe.Found);
            records.Add(
                AdminRecord
                    .Empty.Add("kind", $"{holder.Kind}".ToLowerInvariant())
                    .Add("with", holder.Name)
                    .Add("access", isUpload && ShareLinks.AreEnabled(Facts) ? "upload" : AccessOf(holder))
                    .Add("reason", holder.Reason)
                    .Add("id", share?.Id ?? "")
                    .Add("path", share is null ? holder.OtherName ?? "" : $"{probe.PathOf(share)}")
                    .Add("owner", share is null ? "" : Admin.Users.User(share.Owner))
                    .Add("expires", (ulong)(share?.Expires ?? 0))
                    .Add("state", state.Name)
            );
        }

        return records;
    }

    private static string AccessOf(AccessHolder holder) =>
        holder switch
        {
            { Kind: HolderKind.Others } => "unknown",
            { Rights: Rights.Read } => "read",
            { Rights: Rights.Write } => "write-only",
            _ => holder.Rights == default ? "none" : "write",
        };

    private static AdminFacts Elevate(AdminFacts given)
    {
        var root = RecycleBin.Keeper with { Host = given.Who.Host };
        return given.Who.Caller.IsPrivileged ? given with { Who = root } : given;
    }
}
