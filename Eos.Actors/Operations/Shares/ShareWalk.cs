using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Follows the resolution of one path for a caller who has received shares, and finds the shares that apply to each
/// directory on it. A share applies only if its owner may enter the same directories now. Immutable.
/// </summary>
/// <param name="Scope">The shares in the directory that the walk has reached.</param>
/// <param name="Above">The records of that directory's ancestors.</param>
internal sealed record ShareWalk(DirectorySession Session, ShareScope Scope, ImmutableList<DirectoryRecord> Above)
{
    private OperationFacts Facts => Session.Facts;

    /// <summary>Returns a walk at the root directory, or null if no share concerns the caller.</summary>
    public static ShareWalk? Start(DirectorySession session) =>
        session.Shares.Count == 0 && session.Who.Link is null
            ? null
            : new(session, new(DirectoryId.Root, [], IsExclusive: session.Who.Link is not null), []);

    /// <summary>Returns the identity of a share's owner, or null if that user is disabled, removed or banned.</summary>
    public static VirtualIdentity? FindOwner(Share share, string host, OperationFacts facts)
    {
        var owner = MapOwner(share, host, facts.Users(), facts);
        return facts.CheckAccount(owner) is null ? owner : null;
    }

    public static VirtualIdentity MapOwner(Share share, string host, UserBook users, OperationFacts facts) =>
        MapUser(share.Owner, host, users, facts);

    public static VirtualIdentity MapUser(uint uid, string host, UserBook users, OperationFacts facts)
    {
        var ids = (Uid: uid, Gid: users.PrimaryGroupOf(uid));
        var credentials = new Credentials(Proof.Login, ids.Uid, ids.Gid, users.User(ids.Uid), host, "");
        return Mapping.Map(credentials, Proof.Login, ids, facts.Vid, users).Who;
    }

    /// <summary>Checks that the caller may use a name in the current directory, and moves to it.</summary>
    /// <param name="path">The directory's path.</param>
    /// <returns>The walk in the subdirectory, or this walk for any other entry; and an error if it is denied.</returns>
    public async Task<(ShareWalk Next, Refusal? Denial)> StepAsync(
        EosPath path,
        DirectoryRecord directory,
        DirectoryEntry? entry
    )
    {
        if (entry is not ChildEntry child)
            return (this, Authorize(Scope, path, directory, entry).Denial);

        var (scope, way) = (Scope, Above.Add(directory));
        var verdict = Authorize(scope, path, directory, child);
        if (!verdict.IsAllowed && await FindWayAsync(path, way, child.Id) is { } grant)
        {
            scope = scope with { Grants = scope.Grants.Add(grant) };
            verdict = Authorize(scope, path, directory, child);
        }

        var top = new SharedEntry(IsFile: false, child.Id.Value);
        var below = scope.Below(directory, child.Id);
        below = below with
        {
            Grants = below.Grants.AddRange(
                Session
                    .Shares.Where(share => share.Entry == top)
                    .Select(share => Grant(share, ShareReach.Top, path, way))
                    .OfType<ShareGrant>()
            ),
            IsExclusive = scope.IsExclusive || verdict.Rule == AccessRule.Share && !scope.IsEmpty,
        };
        return (new(Session, below, way), verdict.Denial);
    }

    /// <summary>Ends the walk at the current directory: adds the shared files in it, and informs the session.</summary>
    public async Task<ShareWalk> ArriveAsync(EosPath path)
    {
        var grants = Scope.Grants;
        foreach (var some in Session.Shares.Where(share => share.Entry.IsFile).Chunk(Facts.Settings.WalkWidth))
        {
            var parents = await Task.WhenAll(
                some.Select(share => Facts.ShareLocations.FindParentsAsync(Session.Context, share.Entry, Facts.Now))
            );
            grants = grants.AddRange(
                some.Where((_, i) => parents[i].Contains(Scope.Directory))
                    .Select(share => Grant(share, ShareReach.File, path, Above))
                    .OfType<ShareGrant>()
            );
        }

        var arrived = this with { Scope = Scope with { Grants = grants } };
        Session.LearnShares(arrived.Scope);
        return arrived;
    }

    /// <summary>
    /// Handles the directory's reply to a request. Returns an error if the directory is only on the way to a share and
    /// the request names an entry beside that way, so that the response does not reveal whether the entry exists.
    /// </summary>
    public async Task<Refusal?> CheckAsync(EosPath path, IForDirectory message, DirectoryProtocol.IReply? reply)
    {
        var isOnWay = Scope.IsExclusive && !Scope.Grants.Any(grant => grant.IsForTree);
        if (message is DirectoryProtocol.Lookup { Name.Length: > 0 } && reply is DirectoryProtocol.Found found)
        {
            var (next, denial) = await StepAsync(path, found.Self, found.Entry);
            if (found.Entry is ChildEntry && denial is null)
                Session.LearnShares(next.Scope);
            return isOnWay ? denial : null;
        }

        var revealsName =
            reply
            is DirectoryProtocol.LinkMet
                or DirectoryProtocol.Refused { Why: Errno.Exists or Errno.NoEntry or Errno.IsADirectory };
        return isOnWay && revealsName ? new(Errno.NotPermitted, "is not shared with you for writing") : null;
    }

    /// <summary>Checks whether one of the caller's shares is at or below the current directory.</summary>
    public async Task<bool> LeadsToShareAsync(EosPath path, DirectoryRecord directory) =>
        await FindWayAsync(path, Above.Add(directory), directory.Id) is not null;

    private Verdict Authorize(ShareScope scope, EosPath path, DirectoryRecord directory, DirectoryEntry? entry)
    {
        var before = Session.Caller.ShareIn(scope.Directory);
        Session.LearnShares(scope);
        var verdict = Session.Decide(EntryAction.Enter, path, directory, entry);

        // Only directories that the request has arrived at, or has found a way in, travel with the caller.
        if (!scope.Grants.Any(grant => grant.Reach == ShareReach.Way))
            Session.LearnShares(before ?? new(scope.Directory, [], IsExclusive: false));
        return verdict;
    }

    private async Task<ShareGrant?> FindWayAsync(EosPath path, ImmutableList<DirectoryRecord> way, DirectoryId child)
    {
        foreach (var share in Session.Shares.OrderBy(share => share.Entry != new SharedEntry(false, child.Value)))
        {
            if (
                await Facts.ShareLocations.IsWithinAsync(Session.Context, share.Entry, child, Facts.Now)
                && Grant(share, ShareReach.Way, path, way) is { } grant
            )
                return grant with { Entry = child.Value };
        }

        return null;
    }

    /// <summary>Returns null if the entry is deleted or an earlier version, or its owner cannot reach it.</summary>
    private ShareGrant? Grant(Share share, ShareReach reach, EosPath path, ImmutableList<DirectoryRecord> way)
    {
        if (
            path.Role == EntryRole.VersionDirectory
            || RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance))
            || FindOwner(share, Session.Who.Host, Facts) is not { Caller: var user } owner
        )
            return null;

        var issuer = new TokenIssuer(user.Uid, user.Gid, user.Gids, user.Groups);
        var caller = Session.Caller.As(issuer);
        if (way.Exists(directory => Facts.AuthorizeWithoutPath(caller, EntryAction.Enter, directory) is not null))
            return null;
        Session.Paths.AddShareOwner(owner);
        return new(share.Id, issuer, share.IsWritable, reach) { Entry = reach == ShareReach.File ? share.Entry.Id : 0 };
    }
}
