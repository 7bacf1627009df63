using System.Text.Json;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions explain PATH --user NAME</c>, which shows what a user may do with an entry and which rule
/// decides. Administrators may ask about any entry, and other users about their own and their teams'.
/// </summary>
internal sealed class ExplainOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who.Caller.IsPrivileged ? RecycleBin.Keeper : admin.Who, facts)
{
    public static readonly AdminVerb[] Verbs =
    [
        UserVerbs.ReadOnlyVerb("permissions", "explain", f =>
            AdminVerdict.Run(facts => new ExplainOperation(f, facts))
        ),
    ];

    private static readonly Row[] OfFile =
    [
        new("read", EntryAction.Read) { S3 = ("GetObject", S3Right.READ) },
        new("write", EntryAction.Write) { S3 = ("PutObject", S3Right.WRITE) },
        new("delete", EntryAction.Delete, IsOnName: true) { S3 = ("DeleteObject", S3Right.WRITE) },
        new("rename", EntryAction.MoveOut, IsOnName: true),
        new("chmod", EntryAction.ChangeMode),
        new("share", EntryAction.Share),
    ];

    private static readonly Row[] OfDirectory =
    [
        new("enter", EntryAction.Stat),
        new("list", EntryAction.List) { S3 = ("ListBucket", S3Right.READ) },
        new("create", EntryAction.Create) { S3 = ("PutObject", S3Right.WRITE) },
        new("delete", EntryAction.DeleteTree, IsOnName: true),
        new("rename", EntryAction.MoveTreeOut, IsOnName: true),
        new("chmod", EntryAction.ChangeMode),
        new("share", EntryAction.Share),
    ];

    /// <param name="IsOnName">Whether the action changes the entry's name in its parent, not the entry.</param>
    private sealed record Row(string Name, EntryAction Action, bool IsOnName = false)
    {
        /// <summary>The equivalent S3 action and the grant that allows it, or null if there is none.</summary>
        public (string Action, S3Right Right)? S3 { get; init; }
    }

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        (var found, end) = end is null ? await StatEntryAsync(path) : new(end);
        var real = found?.Path ?? path;
        if (found is FoundFile { Record.IsHardLink: true })
            (found, end) = await StatEntryAsync(path, follow: true);
        if (end is not null)
            return end;
        var file = found as FoundFile;
        var directory = file?.Above ?? ((FoundDirectory)found!).Record;
        if (
            Authorize(EntryAction.Own, real, directory, file?.Entry) is not null
            && (!TeamDirectory.Is(directory) || !Caller.IsIn(directory.Owner.Gid) || Caller.Token is not null)
        )
            return Refuse(
                Errno.NotPermitted,
                $"{path}: only its owner, its team and administrators can see who has access"
            );
        if (FindUser() is not { } user)
            return Refuse(Errno.Invalid, $"there is no user '{admin.Option("user")}'; see 'eos user ls'");

        var directories = (await new PathTracer(admin.Request.Head, Who, Facts, Context).TraceAsync(real)).Directories;
        var records = new List<AdminRecord>();
        // A symbolic link has only a name, and the root directory has none.
        var rows = (file is null ? OfDirectory : OfFile).Where(row =>
            row.IsOnName ? !real.IsRoot : file is not { Record.IsLink: true }
        );
        foreach (var row in rows)
        {
            records.Add(RecordOf(row.Name, await DecideAsync(user, row, real)));
            if (await DecideForS3Async(user, row, real, [.. directories], file?.Record) is { } granted)
                records.Add(RecordOf($"s3-{row.Name}", granted));
        }
        return AdminOperation.Part(admin.Request, [.. records], []);
    }

    private static AdminRecord RecordOf(string action, Verdict verdict) =>
        AdminRecord
            .Empty.Add("action", action)
            .Add("access", verdict.IsAllowed ? "allow" : "deny")
            .Add("rule", JsonNamingPolicy.KebabCaseLower.ConvertName($"{verdict.Rule}"))
            .Add("reason", verdict.Denial?.Text ?? "");

    /// <summary>Returns the identity that the user would have after a login from the caller's host.</summary>
    private VirtualIdentity? FindUser()
    {
        var (users, name) = (Facts.Users(), admin.Option("user"));
        if (!admin.Has("user"))
            return admin.Who;
        if (users.Uid(name) is not { } uid)
            return null;
        var credentials = new Credentials(
            Proof.Login,
            uid,
            users.PrimaryGroupOf(uid),
            name,
            admin.Who.Host,
            admin.Who.App
        );
        return Mapping.Map(credentials, Proof.Login, (uid, credentials.Gid), Facts.Vid, users).Who;
    }

    private async Task<Verdict> DecideAsync(VirtualIdentity user, Row row, EosPath real) =>
        Facts.CheckAccount(user.Principal ?? user) is { } barred
            ? new(AccessRule.Account, barred)
            : await new UserView(admin.Request.Head, user, Facts, Context).DecideAsync(row, real);

    /// <summary>Returns the verdict for S3 if a bucket policy or grant decides, or else null.</summary>
    /// <param name="directories">The directories on the path, from the top down.</param>
    private async Task<Verdict?> DecideForS3Async(
        VirtualIdentity user,
        Row row,
        EosPath real,
        List<DirectoryRecord> directories,
        FileRecord? file
    )
    {
        if (row.S3 is not var (action, right) || directories.Count == 0)
            return null;
        var shared = directories.FindLastIndex(one =>
            one.Attributes.ContainsKey(BucketPolicy.Key) || one.Attributes.ContainsKey(GrantRules.BucketKey)
        );
        var depth = shared >= 0 ? shared + 1 : directories.Count;
        var bucket = directories[depth - 1];
        var key = string.Concat(real.Names[depth..].Select(name => $"{name}/"));
        key = file is null ? key : key.TrimEnd('/');
        var context = PolicyCondition.ContextOf(user.Host, Facts.Now).Add("aws:securetransport", "true");
        var (isListing, isOfObject) = (action == "ListBucket", action == "GetObject");
        var query = new GrantQuery(new($"{real.Above(depth)}", bucket.Id, key), right, isOfObject ? "" : null)
        {
            Policy = isListing ? new([action], null, context.Add("s3:prefix", key)) : new([action], key, context),
        };
        var (verdict, grant) = Authorization.FindGrant(
            user.ToPolicyCaller(),
            query,
            bucket,
            isOfObject ? new(Op, "", file) : null
        );
        if (!verdict.IsAllowed)
            return verdict;
        if (
            grant is null
            || user.Uid == bucket.Owner.Uid
            || GrantOperation.GranteeOf(user, bucket, verdict.Rule, grant, Facts) is not { } grantee
        )
            return null;
        return await DecideAsync(grantee, row, real) is { IsAllowed: false } denied ? denied : verdict;
    }

    /// <summary>Resolves a path as another user, with the checks of a real request.</summary>
    private sealed class UserView(Head head, VirtualIdentity user, OperationFacts facts, IOperationContext context)
        : DirectoryClient(head with { Claim = Claim.Nobody }, user, facts, context)
    {
        public async Task<Verdict> DecideAsync(Row row, EosPath real)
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

            if (row.IsOnName)
                return await LookUpInParentAsync(real) is ((_, { } parent), null)
                    ? Decide(row.Action, real, parent.Self, parent.Entry)
                    : Verdict.AccessDenied(AccessRule.None, "the entry was changed concurrently");
            return await StatEntryAsync(real, follow: true) switch
            {
                (FoundFile file, _) => Decide(row, file.Path, file.Above, file.Entry),
                (FoundDirectory directory, _) => Decide(
                    row,
                    row.Action == EntryAction.Create ? real.Child("*") : real,
                    directory.Record,
                    null
                ),
                (_, var end) => new(AccessRule.HardLink, JobResult.Of(end!).Failure),
            };
        }

        /// <summary>Returns the next entry on a path if a share may open the way to it, or else null.</summary>
        private async Task<DirectoryEntry?> FindNextAsync(Place place, EosPath real) =>
            place.Shares is null
                ? null
                : (await LookUpInParentAsync(place.Path.Child(real.Names[place.Path.Names.Length]))).Value.Found?.Entry;

        /// <summary>A user who may not share an entry as its owner can still do so by changing its ACL.</summary>
        private Verdict Decide(Row row, EosPath real, DirectoryRecord? directory, DirectoryEntry? entry) =>
            row.Action == EntryAction.Share
            && Decide(EntryAction.ChangeAttribute(EntryAcl.SysKey), real, directory, entry) is { IsAllowed: true } byAcl
                ? byAcl
                : Decide(row.Action, real, directory, entry);
    }
}
