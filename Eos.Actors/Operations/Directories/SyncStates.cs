using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Adds the <see cref="SyncState"/> to the entries of a response, if the caller is a sync client.</summary>
internal sealed class SyncStates(DirectorySession session)
{
    private string _epoch = "";

    private bool AreWanted => session.Head.Claim.IsSyncClient;

    /// <summary>A group or a share may give access anywhere in a tree, so each changes all directories' tags.</summary>
    private string Grants => field ??= string.Join(',', session.Who.Gids.Order()) + DescribeShares();

    public async Task<IFinal> AddAsync(Status status, FoundEntry found)
    {
        if (!AreWanted)
            return status;
        if (await ReadEpochAsync() is { } failure)
            return failure;

        var state = found switch
        {
            FoundFile file => OfFile(file.Above!, file.Entry),
            FoundDirectory { InParent: { Entry: { } entry } parent } directory => WithRightsOnName(
                OfDirectory(session.Caller, parent.Self, directory.Record, directory.Changes),
                parent.Self,
                entry
            ),
            _ => null,
        };
        return status with { Entry = status.Entry with { Sync = state } };
    }

    /// <param name="entries">The entries from which the rows of the listing were made, in the same order.</param>
    /// <param name="children">The subdirectories that have begun.</param>
    public async Task<IFinal> AddAsync(
        Listing listing,
        Place place,
        DirectoryRecord directory,
        IEnumerable<DirectoryEntry> entries,
        Dictionary<DirectoryId, DirectoryProtocol.Found> children
    )
    {
        if (!AreWanted)
            return listing;
        if (await ReadEpochAsync() is { } failure)
            return failure;

        var rows = new List<Entry>();
        foreach (var (row, entry) in listing.Entries.Zip(entries))
        {
            if (entry is FileEntry { File.IsHardLink: true })
                return session.Refuse(Errno.TryAgain, $"{place.Path}: the target of '{row.Name}' was not found");
            var state = entry is ChildEntry child
                ? await OfChildAsync(place, directory, child, children.GetValueOrDefault(child.Id))
                : OfFile(directory, (FileEntry)entry);
            rows.Add(row with { Sync = state });
        }

        return listing with
        {
            Entries = [.. rows],
        };
    }

    /// <summary>A share gives at most what its owner has, so the owner's groups count too.</summary>
    private string DescribeShares()
    {
        if (session.Shares.Count == 0)
            return "";

        var owners =
            from share in session.Shares.OrderBy(share => share.Id, StringComparer.Ordinal)
            group share by share.Owner into shares
            let groups = ShareWalk.FindOwner(shares.First(), session.Who.Host, session.Facts)?.Gids.Order()
            let rights = shares.Select(share => $"{share.Id}={share.Access}")
            select $"{(groups is null ? "inactive" : string.Join(',', groups))} {string.Join(',', rights)}";
        return $" {MirrorKeys.Digest(string.Join(' ', owners))}";
    }

    private async Task<IFinal?> ReadEpochAsync()
    {
        (_epoch, var end) = await SyncEpoch.ReadAsync(session);
        return end;
    }

    private async Task<SyncState> OfChildAsync(
        Place place,
        DirectoryRecord parent,
        ChildEntry child,
        DirectoryProtocol.Found? found
    )
    {
        var record = found?.Self ?? child.Seed;
        await session.LearnLinkAsync(record);
        var caller = session.Caller;
        if (place.Shares is { } shares)
            caller = caller with { Shares = [(await shares.StepAsync(place.Path, parent, child)).Next.Scope] };
        return WithRightsOnName(OfDirectory(caller, parent, record, found?.Changes ?? 0), parent, child);
    }

    private SyncState OfDirectory(Caller caller, DirectoryRecord parent, DirectoryRecord directory, ulong changes)
    {
        var rights =
            Check(SyncRights.Read, caller, EntryAction.List, directory, null)
            | Check(SyncRights.Write, caller, EntryAction.Create, directory, null);
        return new(MirrorKeys.Digest($"{_epoch} {directory.Id} {changes} {rights} {Grants}"), rights)
        {
            IsPrivate = ReaderGroups.OfDirectory(directory).IsNarrowerThan(ReaderGroups.OfNewDirectory(parent), parent),
        };
    }

    private SyncState OfFile(DirectoryRecord directory, FileEntry entry)
    {
        var rights =
            Check(SyncRights.Read, session.Caller, EntryAction.Read, directory, entry)
            | Check(SyncRights.Write, session.Caller, EntryAction.Write, directory, entry);
        var file = entry.File;
        var ofNew = ReaderGroups.OfNewFile(directory);
        var state = new SyncState($"{file.Id} {file.Content.Generation} {rights}", rights)
        {
            IsPrivate = ReaderGroups.OfFile(directory, file).IsNarrowerThan(ofNew, directory),
            Id = file.SyncId,
        };
        return WithRightsOnName(state, directory, entry);
    }

    private SyncState WithRightsOnName(SyncState state, DirectoryRecord parent, DirectoryEntry entry)
    {
        var rights =
            Check(SyncRights.Delete, session.Caller, EntryAction.Delete, parent, entry)
            | Check(SyncRights.Move, session.Caller, EntryAction.MoveOutOf(entry), parent, entry);
        return state with { Rights = state.Rights | rights };
    }

    /// <summary>Returns the right if the action is allowed. Locks do not count, as they expire unnoticed.</summary>
    private SyncRights Check(
        SyncRights right,
        Caller caller,
        EntryAction action,
        DirectoryRecord directory,
        DirectoryEntry? entry
    ) => session.Facts.AuthorizeWithoutPath(caller, action.WithoutLocks, directory, entry) is null ? right : default;
}
