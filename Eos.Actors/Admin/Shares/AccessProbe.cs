using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>An action that <see cref="AccessProbe"/> tries.</summary>
/// <param name="IsOnName">Whether the action changes the entry's name in its parent, not the entry.</param>
internal sealed record ProbedAction(string Name, EntryAction Action, bool IsOnName = false)
{
    public static readonly ProbedAction Read = new("read", EntryAction.Read) { S3 = S3Action.Get },
        Write = new("write", EntryAction.Write) { S3 = S3Action.Put },
        List = new("list", EntryAction.List) { S3 = S3Action.List },
        Create = new("create", EntryAction.Create) { S3 = S3Action.Put };

    /// <summary>The equivalent S3 action, or null if there is none.</summary>
    public S3Action? S3 { get; init; }
}

/// <summary>Tries actions on one entry as other users, with the checks of real requests. It changes nothing.</summary>
internal sealed class AccessProbe(AdminFacts admin, OperationFacts facts, IOperationContext context)
{
    /// <summary>The entry's path. That of a hard link is the link's, not its target's.</summary>
    public required EosPath Real { get; init; }

    public required DirectoryClient.FoundEntry Found { get; init; }

    /// <summary>The directories on the path, from the root down. A directory is the last one on its own path.</summary>
    public required List<DirectoryRecord> Directories { get; init; }

    /// <summary>The entry if it is a directory, or else the directory that holds the file's record.</summary>
    public DirectoryRecord Directory =>
        (Found as DirectoryClient.FoundFile)?.Above ?? ((DirectoryClient.FoundDirectory)Found).Record;

    public FileRecord? File => (Found as DirectoryClient.FoundFile)?.Record;

    public Owner Owner => File?.Owner ?? Directory.Owner;

    public bool HasHardLinks => Found.Path.Role == EntryRole.HardLinkTarget;

    /// <summary>The statements of the bucket policies on the path, and at a hard link's target.</summary>
    public IEnumerable<PolicyStatement> Statements =>
        Directories.Append(Directory).SelectMany(directory => BucketPolicy.Of(directory)?.Statements ?? []);

    public VirtualIdentity Anonymous => VirtualIdentity.Nobody(admin.Who.Host, admin.Who.App);

    /// <summary>Returns the identity that a user would have after a login from the caller's host.</summary>
    public VirtualIdentity IdentityOf(uint uid)
    {
        var users = admin.Users;
        var gid = users.PrimaryGroupOf(uid);
        var credentials = new Credentials(Proof.Login, uid, gid, users.User(uid), admin.Who.Host, admin.Who.App);
        return Mapping.Map(credentials, Proof.Login, (uid, gid), facts.Vid, users).Who;
    }

    /// <summary>Returns the path of a share's entry if that is this entry or one above it, or else null.</summary>
    public EosPath? PathOf(Share share)
    {
        if (share.Entry.IsFile)
            return File?.ShareId == share.Entry.Id ? Real : null;
        var depth = Directories.FindIndex(directory => directory.Id.Value == share.Entry.Id);
        return depth < 0 ? null : Real.Above(depth);
    }

    /// <summary>Returns an error if the instance serves no request of a user, or else null.</summary>
    public Refusal? CheckAccount(VirtualIdentity user) =>
        NeedsPublicBucket(user) ? new(Errno.AccessDenied, "anonymous access is off") : facts.CheckAccount(user);

    /// <summary>Checks for an anonymous caller whom the instance serves only by the grants of public buckets.</summary>
    public bool NeedsPublicBucket(VirtualIdentity user) =>
        user.Uid == VirtualIdentity.NobodyId && facts.Vid.RefusesAnonymous;

    /// <summary>Returns the denial by the user's account or by a directory above the entry, or null.</summary>
    public async Task<Verdict?> FindObstacleAsync(VirtualIdentity user) =>
        CheckAccount(user.Principal ?? user) is { } barred
            ? new Verdict(AccessRule.Account, barred)
            : await ViewOf(user).FindObstacleAsync(Real);

    /// <summary>Decides on an action. The denial of a user who cannot reach the entry names no rule.</summary>
    public Task<Verdict> DecideAsync(VirtualIdentity user, ProbedAction action)
    {
        context.NoteProgress();
        return ViewOf(user).DecideAsync(action, Real);
    }

    /// <summary>Returns the verdict for S3 if a bucket policy or grant decides, or else null.</summary>
    public async Task<Verdict?> DecideForS3Async(VirtualIdentity user, ProbedAction probed)
    {
        if (probed.S3 is null)
            return null;

        // A request is checked only against the bucket that it names.
        var verdict = default(Verdict?);
        foreach (var bucket in BucketSite.Find(Directories, Real.Names, File is not null))
        {
            verdict = await DecideInBucketAsync(user, probed, bucket) ?? verdict;
            if (verdict is { IsAllowed: true })
                break;
        }

        return verdict;
    }

    private async Task<Verdict?> DecideInBucketAsync(VirtualIdentity user, ProbedAction probed, BucketSite bucket)
    {
        var (verdict, grantee) = bucket.Decide(user, probed.S3!, File, facts);
        if (!verdict.IsAllowed)
            return verdict;
        if (grantee is null)
            return await DecideWithoutGrantAsync(user, probed);

        var obstacle = NeedsPublicBucket(user) ? ViewOf(grantee).FindObstacleAsync(Real) : FindObstacleAsync(grantee);
        var ofGrantee = await obstacle ?? await DecideAsync(grantee, probed);
        if (ofGrantee.IsAllowed)
            return verdict;

        // An object that the bucket's owner cannot find is read with the caller's own permissions.
        return probed.S3 == S3Action.Get ? await DecideWithoutGrantAsync(user, probed) ?? ofGrantee : ofGrantee;
    }

    /// <summary>Returns a verdict if only a Deny that S3 does not check, of another bucket, stops a user.</summary>
    private async Task<Verdict?> DecideWithoutGrantAsync(VirtualIdentity user, ProbedAction probed)
    {
        if (NeedsPublicBucket(user))
            return null;
        if (Statements.All(statement => statement.Allows) || await DecideAsync(user, probed) is { IsAllowed: true })
            return null;
        return await DecideAsync(user with { Proof = Proof.AccessKey }, probed) is { IsAllowed: true } own ? own : null;
    }

    private UserView ViewOf(VirtualIdentity user) => new(admin.Request.Head, user, facts, context);

    /// <summary>Resolves a path as another user.</summary>
    private sealed class UserView(Head head, VirtualIdentity user, OperationFacts facts, IOperationContext context)
        : DirectoryClient(head with { Claim = Claim.Nobody }, user, facts, context)
    {
        public async Task<Verdict?> FindObstacleAsync(EosPath real)
        {
            if (Decide(EntryAction.Stat, real, null, null) is { IsAllowed: false } hidden)
                return hidden;
            foreach (var above in Enumerable.Range(0, real.Names.Length).Select(real.Above))
            {
                if (await GetCachedDirectoryAsync(above) is not ({ } place, null))
                    continue;
                var next = await FindNextAsync(place, real);
                if (Decide(EntryAction.Enter, above, place.Record, next) is { Denial: { } denial } closed)
                    return closed with { Denial = denial.At(above) };
            }

            return null;
        }

        public async Task<Verdict> DecideAsync(ProbedAction probed, EosPath real)
        {
            var action = probed.Action;
            if (probed.IsOnName)
                return await LookUpInParentAsync(real) is ((_, { } parent), null)
                    ? DecideIn(action, real, parent.Self, parent.Entry)
                    : Verdict.AccessDenied(AccessRule.None, "the entry was changed concurrently");
            return await StatEntryAsync(real, follow: true) switch
            {
                (FoundFile file, _) => DecideIn(action, file.Path, file.Above!, file.Entry),
                (FoundDirectory directory, _) => DecideIn(
                    action,
                    action.Intent == Intent.Create ? real.Child("*") : real,
                    directory.Record,
                    null
                ),
                (_, var end) => new(AccessRule.None, JobResult.Of(end!).Failure),
            };
        }

        /// <summary>Returns the next entry on a path if a share or its own ACL may open the way to it.</summary>
        private async Task<DirectoryEntry?> FindNextAsync(Place place, EosPath real) =>
            place.Shares is null && place.Path.Names.Length < real.Names.Length - 1
                ? null
                : (await LookUpInParentAsync(place.Path.Child(real.Names[place.Path.Names.Length]))).Value.Found?.Entry;

        /// <summary>Where only a share leads, the share is the reason, even if the modes there are open.</summary>
        private Verdict DecideIn(EntryAction action, EosPath real, DirectoryRecord directory, DirectoryEntry? entry)
        {
            var verdict = Decide(action, real, directory, entry);
            return verdict.IsAllowed && Caller.ShareIn(directory.Id) is { IsExclusive: true }
                ? new(AccessRule.Share)
                : verdict;
        }
    }
}
