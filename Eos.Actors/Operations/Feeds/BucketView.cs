using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Decides what the events of a bucket may reveal to a user. Root reads the feed, and a bucket that is a link can
/// contain the private folders of others. A removed folder is judged by its last permissions.
/// </summary>
/// <param name="root">A session of root.</param>
/// <param name="uid">The user. One who does not own the bucket gets the view that a grant lends.</param>
internal sealed class BucketView(DirectorySession root, DirectoryRecord bucket, uint uid)
{
    private readonly Dictionary<DirectoryId, DirectoryRecord?> _records = new() { [bucket.Id] = bucket };

    private Caller Viewer => field ??= FindViewer();

    /// <summary>Checks whether the user may perform an action in one of the bucket's directories.</summary>
    /// <param name="file">The file, or null for the directory itself.</param>
    public async Task<bool> MayAsync(EntryAction action, DirectoryId id, FileRecord? file = null)
    {
        if (await FindAsync(id) is not { } directory)
            return false;

        await root.LearnLinkAsync(directory);
        var caller = Viewer with { SpaceRules = root.Caller.SpaceRules, Links = root.Caller.Links };
        return Authorization.Authorize(caller, action, directory, file).IsAllowed;
    }

    private async Task<DirectoryRecord?> FindAsync(DirectoryId directory)
    {
        if (_records.TryGetValue(directory, out var known))
            return known;
        var reply = await root.AskAsync(root.Lookup(directory, ""));
        return _records[directory] = (reply as DirectoryProtocol.Found)?.Self
            ?? (reply as DirectoryProtocol.Gone)?.Last;
    }

    private Caller FindViewer()
    {
        var user = Map(new(uid, root.Facts.Users().PrimaryGroupOf(uid)));
        var isMember = bucket.IsOfTeam() && user.IsIn(bucket.Owner.Gid);
        return isMember ? user : Map(TeamBuckets.LenderOf(bucket));
    }

    private Caller Map(Owner ids)
    {
        var (facts, users) = (root.Facts, root.Facts.Users());
        var credentials = new Credentials(Proof.AccessKey, ids.Uid, ids.Gid, users.User(ids.Uid), root.Who.Host, "");
        return Mapping.Map(credentials, facts.Vid, users, facts.OpenToken).Who.Caller;
    }
}
