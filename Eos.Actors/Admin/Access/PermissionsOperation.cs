using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions preview|posix PATH</c>: <c>posix</c> switches a tree to POSIX permissions, and
/// <c>preview</c> lists whose access that would change.
/// </summary>
internal sealed class PermissionsOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, RecycleBin.Keeper, facts)
{
    public static readonly AdminVerb[] Verbs =
    [
        UserVerbs.ManagementVerb("permissions", "preview", f =>
            AdminVerdict.Run(facts => new PermissionsOperation(f, facts))
        ),
        UserVerbs.ManagementVerb("permissions", "posix", f =>
            AdminVerdict.Run(facts => new PermissionsOperation(f, facts))
        ),
    ];

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        if (end is not null)
            return end;
        (var top, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return end;
        if (admin.Request.Verb == "posix")
            return await new MovedTree(Facts, Context).MakePosixAsync(top.Path, top.Directory) is { } error
                ? Refuse(error)
                : new Report(Op, [], [$"success: {top.Path} has POSIX permissions"]);

        var changes = new AccessChanges(Facts.Users(), () => Caller);
        var walk = new TreeWalk(Context, changes, () => Caller, Facts) { LearnAsync = LearnLinkAsync };
        await walk.RunAsync([new TreeNode($"{top.Path}", 0, top.Directory, null, null)]);
        return changes.Error is { } failure
            ? Refuse(failure)
            : AdminOperation.Part(admin, Facts, [.. changes.Records], []);
    }

    /// <summary>Counts, per user and group, the files whose read or write access would change.</summary>
    private sealed class AccessChanges(UserBook users, Func<Caller> root) : ITreeVisitor
    {
        /// <summary>A placeholder id for a user or group that no owner or ACL entry refers to.</summary>
        private const uint UnlistedId = uint.MaxValue - 1;

        private static readonly (EntryAction, string)[] Actions =
        [
            (EntryAction.Read.WithoutLocks, "read"),
            (EntryAction.Write.WithoutLocks, "write"),
        ];

        private readonly SortedDictionary<string, (string Who, string Change, ulong Files, string Example)> _counts =
            new(StringComparer.Ordinal);

        public Refusal? Error { get; private set; }

        public bool HasEnough => Error is not null;

        public IEnumerable<AdminRecord> Records =>
            _counts.Values.Select(row =>
                AdminRecord
                    .Empty.Add("who", row.Who)
                    .Add("change", row.Change)
                    .Add("files", row.Files)
                    .Add("example", row.Example)
            );

        public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

        public void Enter(TreeNode directory) { }

        public void File(TreeNode directory, FileEntry file)
        {
            var before = directory.Self!;
            if (before.IsPosix() || file.File.IsLink || directory.IsVersionDirectory)
                return;
            var after = before with { Attributes = before.Attributes.SetItem(PosixRules.Key, PosixRules.Posix) };
            foreach (var (who, caller) in CallersOf(before, file.File))
            foreach (var (action, right) in Actions)
            {
                var may = Authorization.Authorize(caller, action, after, file.File).IsAllowed;
                if (may == Authorization.Authorize(caller, action, before, file.File).IsAllowed)
                    continue;
                var change = $"{(may ? "gains" : "loses")} {right}";
                var row = _counts.GetValueOrDefault(
                    $"{who} {change}",
                    (Who: who, Change: change, Files: 0ul, Example: directory.PathOf(file.Name))
                );
                _counts[$"{who} {change}"] = row with { Files = row.Files + 1 };
            }
        }

        public void Leave(TreeNode directory) { }

        public void Fail(TreeNode directory, Refusal why) => Error = why;

        public Task PauseAsync() => Task.CompletedTask;

        /// <summary>Returns the owners and ACL subjects of the file and its directory, plus "others".</summary>
        private IEnumerable<(string Who, Caller Caller)> CallersOf(DirectoryRecord directory, FileRecord file)
        {
            var named = new[] { EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.OwnerKey }
                .SelectMany(key => AclText.Parse(directory.Attributes.GetValueOrDefault(key, ""), isUser: false).Rules)
                .ToLookup(rule => rule.Subject, rule => rule.Id);
            var others = new TokenIssuer(UnlistedId, UnlistedId, [], []);
            IEnumerable<(string Who, TokenIssuer User)> all =
            [
                .. named[AclSubject.User]
                    .Union([file.Owner.Uid, directory.Owner.Uid])
                    .Where(uid => uid != 0)
                    .Select(uid =>
                        ($"user {users.User(uid)}", Mapping.WithGroups(uid, users.PrimaryGroupOf(uid), users))
                    ),
                .. named[AclSubject.Group]
                    .Union([file.Owner.Gid, directory.Owner.Gid])
                    .Select(gid => ($"group {users.Group(gid)}", others with { Gid = gid })),
                ("others", others),
            ];
            return all.Select(one => (one.Who, root().As(one.User)));
        }
    }
}
