using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Finds hard link targets, as root, and keeps each in a directory that has one of its links. The operation that
/// removes a directory's last link moves the target; if it fails, the next one to find the target does.
/// </summary>
internal sealed class SharedFiles(DirectorySession session)
{
    /// <summary>The max number of attempts to find a target that is being moved concurrently.</summary>
    private const int MaxTries = 4;

    private const int VacateBatchSize = 16;

    /// <summary>A hard link target and the directory that holds it.</summary>
    public sealed record Home(DirectoryId Directory, FileEntry File)
    {
        public bool IsStranded => SharedNames.Of(File.File).IsStranded;
    }

    /// <summary>Whether lookups leave unloaded directories unloaded.</summary>
    public bool AvoidsLoading { get; init; }

    public static SharedFiles Of(DirectorySession other) => new(DirectorySession.OfRoot(other.Facts, other.Context));

    /// <summary>Returns an error if a file's hard links cannot be in different directories, otherwise null.</summary>
    public async Task<Refusal?> ValidateSpreadingAsync()
    {
        await session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(DirectoryId.Root));
        return session.HasIndexes
            ? null
            : new Refusal(
                Errno.CrossDevice,
                "hard links across directories need indexes, which this instance does not have"
            );
    }

    /// <summary>Returns an entry as users see it, with a hard link replaced by its target.</summary>
    public async Task<LinkOutcome> ResolveAsync(DirectoryId directory, DirectoryEntry listed)
    {
        var entry = listed;
        var isReplaced = false;
        for (var tries = 0; tries < MaxTries && entry is FileEntry { File: { IsHardLink: true } named }; tries++)
        {
            if (await FindAsync(directory, named.Link) is { } home)
                return new LinkOutcome.Resolved(home.File with { Name = listed.Name }, home.Directory);
            entry = (await session.AskAsync(session.Lookup(directory, listed.Name)) as DirectoryProtocol.Found)?.Entry;
            isReplaced = entry is FileEntry { File: { IsHardLink: true } next } && next.Link != named.Link;
        }

        if (isReplaced)
            await session.Context.GiveUpAsync("a hard link keeps being replaced");
        return entry switch
        {
            null => new LinkOutcome.Removed(),
            FileEntry { File.IsHardLink: true } => new LinkOutcome.Dangling(entry, directory),
            _ => new LinkOutcome.Resolved(entry, directory),
        };
    }

    /// <summary>Looks up the target if the entry is a hard link. Returns null if the target no longer exists.</summary>
    public async Task<DirectoryProtocol.Found?> FollowHardLinkAsync(DirectoryProtocol.Found found)
    {
        if (found.Entry is not FileEntry { File: { IsHardLink: true } link })
            return found;
        if (await FindAsync(found.Directory, link.Link) is not { } home)
            return null;

        var reply = await session.AskAsync(session.Lookup(home.Directory, home.File.Name));
        return reply is DirectoryProtocol.Found { Entry: FileEntry } target ? target : null;
    }

    /// <summary>Finds the path of a hard link's target, or moves a misplaced target to a link.</summary>
    /// <param name="link">The link's path with symbolic links resolved.</param>
    public async Task<TargetLocation> LocateAsync(DirectoryId directory, EosPath link, string hidden)
    {
        if (await FindAsync(directory, hidden) is not { } home)
            return new TargetLocation.Missing();

        var name = new NamespaceIndex.Spot(directory, link.Name);
        var above = home.Directory == directory ? link.Parent : await session.AscendAsync(home.Directory, []);
        if (home.IsStranded && await RelocateStrandedAsync(home.Directory, hidden))
            return new TargetLocation.Moved();

        // The target of a revoked link stays in the bin, to be restored with its tree.
        var isMisplaced = home.IsStranded || (IsInBin(above) && !IsInBin(link) && !await IsRevokedAsync(home, name));
        if (isMisplaced && await MoveAsync(home, name))
            return new TargetLocation.Moved();
        return above is null ? new TargetLocation.Missing() : new TargetLocation.At(above.Child(hidden));
    }

    /// <summary>Moves a stranded target to its newest link, preferably one outside the recycle bin.</summary>
    /// <param name="directory">The target's last known directory.</param>
    /// <returns>False if the target stays there.</returns>
    public async Task<bool> RelocateStrandedAsync(DirectoryId directory, string hidden)
    {
        var home = await FindAsync(directory, hidden);
        for (var tries = 0; tries < MaxTries && home is { IsStranded: true }; tries++)
        {
            var best = await FindBestNameAsync(home);
            if (best is { } name && await MoveAsync(home, name))
                return true;
            home = await FindAsync(directory, hidden);
        }

        return home?.Directory != directory;
    }

    /// <summary>Moves a hard link's target into the link's directory.</summary>
    /// <returns>False if the name is not a hard link or the target was already there.</returns>
    public async Task<bool> MoveHomeAsync(DirectoryId directory, string name)
    {
        var reply = await session.AskAsync(session.Lookup(directory, name));
        if (reply is not DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: true } link } })
            return false;
        if (await FindAsync(directory, link.Link) is not { } home || home.Directory == directory)
            return false;
        return await MoveAsync(home, new(directory, name));
    }

    /// <summary>Empties a directory that holds only targets of hard links in other directories.</summary>
    /// <returns>False if it holds anything else.</returns>
    public async Task<bool> VacateAsync(DirectoryId directory)
    {
        while (
            await session.AskAsync(
                new DirectoryProtocol.ReadPage(directory, session.Facts.NewOp(), "", VacateBatchSize)
            )
                is DirectoryProtocol.Page { Entries: { IsEmpty: false } entries }
        )
        {
            if (!entries.All(HardLinkRules.IsShared))
                return false;
            foreach (var entry in entries)
                if (!await RelocateStrandedAsync(directory, entry.Name))
                    return false;
        }

        return true;
    }

    /// <summary>Finds a hard link target by its hidden name. Returns null if no file has that name any more.</summary>
    public async Task<Home?> FindAsync(DirectoryId near, string hidden)
    {
        DirectoryId? at = near;
        var hasMoved = false;
        for (var tries = 0; tries < MaxTries && at is { } directory; tries++)
        {
            var reply = await session.AskAsync(session.Lookup(directory, hidden) with { InSleep = AvoidsLoading });
            if (reply is DirectoryProtocol.Found { Entry: FileEntry file } && HardLinkRules.IsShared(file))
                return new Home(directory, file);
            at = (await session.ReadSpotAsync(NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden)))?.Directory;
            hasMoved |= tries > 0 && at != directory; // The first directory is only a guess.
        }

        if (hasMoved && at is not null)
            await session.Context.GiveUpAsync("the target of a hard link keeps moving");
        return null;
    }

    /// <summary>Returns the paths of the other names of a hard link's file.</summary>
    public async IAsyncEnumerable<EosPath> FindOtherNamesAsync(DirectoryId directory, FileEntry link)
    {
        if (await FindAsync(directory, link.File.Link) is not { } home)
            yield break;

        var names = SharedNames.Of(home.File.File);
        var local = home.Directory == directory ? names.Local.Remove(link.Name) : names.Local;
        await foreach (var path in FindPathsAsync(home.Directory, new(local, names.Remote.Remove(link.File.Id))))
            yield return path;
    }

    /// <summary>Returns the paths of a file's names.</summary>
    public async IAsyncEnumerable<EosPath> FindPathsAsync(DirectoryId home, SharedNames names)
    {
        foreach (var name in names.Local)
            if (await session.AscendAsync(home, new([name])) is { } path)
                yield return path;
        foreach (var id in names.Remote)
        {
            if (await session.ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(id)) is not { } spot)
                continue;
            if (spot.Name.Length > 0 && await session.AscendAsync(spot.Directory, new([spot.Name])) is { } path)
                yield return path;
        }
    }

    /// <summary>
    /// Checks whether a link leads into a team of which its creator is not a member, or into another user's share.
    /// Whoever saves a document there owns it, which must not give access that outlasts the membership or the share.
    /// </summary>
    public async Task<bool> IsOutsidersLinkAsync(Home home, NamespaceIndex.Spot name)
    {
        var named = await session.AskAsync(session.Lookup(name.Directory, name.Name));
        if (named is not DirectoryProtocol.Found { Entry: FileEntry link, Self: var there })
            return true;
        return await IsOutsiderAsync(HardLinkRules.CreatorOf(link.File) ?? there.Owner, home, there);
    }

    /// <param name="there">The link's directory.</param>
    private async Task<bool> IsOutsiderAsync(Owner holder, Home home, DirectoryRecord there)
    {
        if (holder.Uid == 0)
            return false;
        if (await session.AskAsync(session.Lookup(home.Directory, "")) is not DirectoryProtocol.Found { Self: var own })
            return true;
        return IsOutsider(holder, own, there);
    }

    /// <summary>Checks whether a user is outside the team or share that holds a file.</summary>
    /// <param name="own">The file's home.</param>
    /// <param name="there">The link's directory.</param>
    public bool IsOutsider(Owner holder, DirectoryRecord own, DirectoryRecord there)
    {
        var user = session.Caller.As(Mapping.WithGroups(holder.Uid, holder.Gid, session.Facts.Users()));
        if (TeamDirectory.Is(own))
            return !user.IsIn(own.Owner.Gid) && !(TeamDirectory.Is(there) && there.Owner.Gid == own.Owner.Gid);
        return own.Attributes.TryGetValue(AttributeKeys.ShareOwner, out var sharer)
            && sharer != $"{holder.Uid}"
            && sharer != there.Attributes.GetValueOrDefault(AttributeKeys.ShareOwner, $"{there.Owner.Uid}");
    }

    /// <summary>
    /// Checks for an outsider's link whose creator can no longer reach its target. A link that a member has moved out
    /// of the creator's reach is the member's.
    /// </summary>
    private async Task<bool> IsRevokedAsync(Home home, NamespaceIndex.Spot name)
    {
        var named = await session.AskAsync(session.Lookup(name.Directory, name.Name));
        if (named is not DirectoryProtocol.Found { Entry: FileEntry link, Self: var there })
            return false;
        var maker = HardLinkRules.CreatorOf(link.File) ?? there.Owner;
        if (!await IsOutsiderAsync(maker, home, there))
            return false;
        if (await MayEnterAsync(maker.Uid, home.Directory))
            return false;
        if (there.Owner.Uid == 0 || await IsOutsiderAsync(there.Owner, home, there))
            return true;
        return await MayEnterAsync(maker.Uid, name.Directory);
    }

    private async Task<bool> MayEnterAsync(uint uid, DirectoryId directory)
    {
        var facts = session.Facts;
        var user = ShareWalk.MapUser(uid, session.Who.Host, facts.Users(), facts);
        var checks = new RecipientChecks(new Head(facts.NewOp(), 0, Claim.Nobody), user, facts, session.Context);
        var path = await session.AscendAsync(directory, []);
        return path is not null && await checks.MayEnterAsync(path);
    }

    private async Task<NamespaceIndex.Spot?> FindBestNameAsync(Home home)
    {
        NamespaceIndex.Spot? ofOutsider = null,
            inBin = null,
            ofStranger = null;
        foreach (var link in SharedNames.Of(home.File.File).Remote.Reverse())
        {
            if (
                await session.ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(link))
                is not { Name.Length: > 0 } name
            )
                continue;
            if (!await MayCreatorReadAsync(home, name))
                ofStranger ??= name;
            else if (IsInBin(await session.AscendAsync(name.Directory, [])))
                inBin ??= name;
            else if (await IsOutsidersLinkAsync(home, name))
                ofOutsider ??= name;
            else
                return name;
        }

        return ofOutsider ?? inBin ?? ofStranger;
    }

    /// <summary>
    /// Checks whether a link's creator may still read the target. A move would otherwise grant access, because the new
    /// directory's rules apply. If the link has no recorded creator, its directory's owner is used.
    /// </summary>
    private async Task<bool> MayCreatorReadAsync(Home home, NamespaceIndex.Spot name)
    {
        if (
            await session.AskAsync(session.Lookup(name.Directory, name.Name))
            is not DirectoryProtocol.Found { Entry: FileEntry link } there
        )
            return true;
        if (await IsRevokedAsync(home, name))
            return false;
        var maker = HardLinkRules.CreatorOf(link.File) ?? there.Self.Owner;
        if (maker.Uid == 0 || maker.Uid == home.File.File.Owner.Uid)
            return true;

        var user = Mapping.WithGroups(maker.Uid, maker.Gid, session.Facts.Users());
        for (var at = home.Directory; at != DirectoryId.Root; )
        {
            if (await session.AskAsync(session.Lookup(at, "")) is not DirectoryProtocol.Found { Self: var directory })
                return false;
            var (action, entry) = at == home.Directory ? (EntryAction.Inspect, home.File) : (EntryAction.Enter, null);
            var denied = session.Facts.AuthorizeWithoutPath(session.Caller.As(user), action, directory, entry);
            if (denied is not null || directory.Attributes.ContainsKey(RecycleNames.PathKey))
                return denied is null;
            at = directory.Parent;
        }

        return true;
    }

    /// <summary>Restricts reading and updating the file to root. Its links can still be removed.</summary>
    private Task<DirectoryProtocol.IReply?> RestrictToRootAsync(Home home) =>
        session.ChangeWithOwnIdAsync(call => new DirectoryProtocol.SetAttributes(
            home.Directory,
            call,
            home.File.Name,
            NoOptions.Add(EntryAcl.SysKey, "z:!r!u"),
            [],
            OnlyNew: false
        ));

    /// <summary>Checks for a path in the recycle bin or a mirror's set-aside area, which users can't reach.</summary>
    private bool IsInBin(EosPath? path) =>
        path is not null
        && (
            RecycleBin.IsInside(path, RecycleBin.Root(session.Facts.Settings.Instance))
            || RecycleBin.IsInside(path, RecycleBin.RootOfMirrors(session.Facts.Settings.Instance))
        );

    /// <returns>False if the link or its target no longer exists.</returns>
    private async Task<bool> MoveAsync(Home home, NamespaceIndex.Spot name)
    {
        var hidden = home.File.Name;
        if (home.Directory != name.Directory)
        {
            if (!await MayCreatorReadAsync(home, name))
                await RestrictToRootAsync(home);
            await session.WithOwnIdAsync(call =>
                session.MoveAcrossAsync(
                    new DirectoryProtocol.PrepareMove(
                        name.Directory,
                        call,
                        hidden,
                        home.Directory,
                        IsDirectory: false,
                        Overwrite: false
                    ),
                    new DirectoryProtocol.CommitMove(home.Directory, call, hidden, name.Directory, hidden, default)
                )
            );
        }

        return await session.ChangeWithOwnIdAsync(call => new HardLinkProtocol.ClaimName(
                name.Directory,
                call,
                name.Name
            )) is DirectoryProtocol.Done;
    }
}
