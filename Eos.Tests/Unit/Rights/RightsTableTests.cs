using Eos.Admin;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.RightsWorld;

namespace Eos.Tests.Unit.Rights;

/// <summary>
/// Runs each row of the permission table as every kind of caller, and checks that a denied request changes nothing.
/// </summary>
public sealed class RightsTableTests
{
    private const string Flags = "rwxmqcAXapt";
    private const string Page = "docs/reference/command-permissions.md";
    private const string Begin = "<!-- begin of the table -->\n",
        End = "<!-- end of the table -->\n";

    /// <summary>The commands that everyone can run, each with a note on how it depends on the caller.</summary>
    private static readonly Dictionary<string, string> ForEverybody = new()
    {
        ["console link"] = "requires [authentication](console.md), but not by token or password",
        ["console logout"] = "same as `console link`; `--all` requires root",
        ["console status"] = "",
        ["macaroon"] = "requires [HTTPS authentication](grid.md); not as root or with a token",
        ["map ls"] = "",
        ["member"] = "",
        ["motd"] = "",
        ["ns behaviour"] = "has no effect",
        ["ns compact status"] = "",
        ["ns mutex"] = "has no effect",
        ["ns stat"] = "`--reset` requires root",
        ["password ls"] = "authenticated users manage their own passwords; root manages all",
        ["password new"] = "same as `password ls`",
        ["password rm"] = "same as `password ls`",
        ["permissions compare"] = "a step of copies and moves; names readers only to those who can share",
        ["permissions explain"] = "for their own and their teams' entries; administrators for all",
        ["permissions who"] = "for entries that they can share; administrators for all",
        ["preview link"] = "a step of the console's Share dialog; same as `permissions who`",
        ["preview move"] = "a step of `mv`; for entries that they can move",
        ["preview open"] = "a step of the console's Share dialog; lists their own private entries",
        ["preview revoke"] = "a step of the console's Revoke; same as `user credentials`",
        ["preview restore"] = "a step of `recycle restore`, with its rules",
        ["preview purge"] = "a step of `recycle purge`, with its rules",
        ["preview quota"] = "a step of `quota set`, with its rules",
        ["quota"] = "shows the user's own and project quotas, but not those of others' homes",
        ["quota left"] = "for directories that the user can enter, outside others' homes",
        ["quota ls"] = "same as `quota`; administrators see all quotas",
        ["recycle"] = "shows the usage of the recycle bin",
        ["recycle keep"] = "a step of the console's Replace; requires the right to replace the file",
        ["recycle ls"] = "subject to the rules of the [recycle bin](quota-bin-versions.md)",
        ["recycle purge"] = "subject to the rules of the [recycle bin](quota-bin-versions.md)",
        ["recycle purged"] = "subject to the rules of the [recycle bin](quota-bin-versions.md)",
        ["recycle restore"] = "subject to the rules of the [recycle bin](quota-bin-versions.md)",
        ["route ls"] = "",
        ["s3 bucket"] = "lists their buckets, and creates those of their teams; not with a token",
        ["s3 key"] = "authenticated users manage their own and their teams' keys; root manages all",
        ["share add"] = "for the entry's owner and its team, after a login; see [Shares](shares.md)",
        ["share leave"] = "for the shares that they have received, after a login",
        ["share close"] = "for their own entries, after a login",
        ["share ls"] = "their own and those with them; `--all` is for administrators",
        ["share open"] = "for their own entries, after a login",
        ["share resume"] = "same as `share add`, for their own shares",
        ["share rm"] = "same as `share add`",
        ["share top"] = "a step of using the [top folder](top-folder.md); not with a token",
        ["snapshot apply"] = "a step of `snapshot restore --exact`; within the caller's rights",
        ["snapshot compare"] = "a step of `snapshot restore`; same as `ls`",
        ["snapshot fits"] = "a step of `snapshot restore`; only says whether the recycle bin is full",
        ["snapshot history"] = "lists what the caller may read; see [Snapshots](snapshots.md#permissions)",
        ["snapshot mkdir"] = "a step of `snapshot restore`; same as `mkdir`, and must read the source",
        ["snapshot replace"] = "a step of `snapshot restore --force`; must write or own the file",
        ["token"] = "requires ownership of the path or the `t` flag; not with a token",
        ["team ls"] = "requires a login",
        ["user credentials"] = "their own, after a login; all for root and sudoers",
        ["user end-session"] = "the console's Log out for another session; same as `user credentials`",
        ["user logout"] = "requires the credential of `eos login`",
        ["user ls"] = "requires a login",
        ["user names"] = "requires a login",
        ["user revoke"] = "same as `user credentials`",
        ["user show"] = "requires a login",
        ["who"] = "requires a login",
        ["whoami"] = "",
    };

    /// <summary>The commands that owners can run, but that no macaroon activity or token scope allows.</summary>
    private static readonly string[] NotAllowedByScopes =
    [
        "link(2) F",
        "link(2) F elsewhere",
        "touch -l F",
        "touch -u F",
        "file rename_with_symlink F T",
        "file versions F VERSION",
        "file purge F",
    ];

    public static TheoryData<string> Commands => [.. Operations.All.Select(o => o.Command)];

    private static Operation Named(string command) => Operations.All.Single(o => o.Command == command);

    [Fact]
    public void Every_request_type_has_a_row_in_the_permission_table()
    {
        var world = new RightsWorld();
        var tried = Operations.All.Select(o => o.Ask(world, world.As(0))).ToList();
        var requests = typeof(GatewayProtocol)
            .GetNestedTypes()
            .Where(t => t.IsAssignableTo(typeof(IRequest)) && !t.IsInterface && t != typeof(Administer));
        Assert.Empty(requests.Except(tried.Select(r => r.GetType())));

        var commands = tried.OfType<Administer>().Select(a => (a.Noun, a.Verb)).ToHashSet();
        var untold = AdminTable
            .All.Values.Where(v => v.Right == AdminRight.Everybody && !commands.Contains((v.Noun, v.Verb)))
            .Select(v => $"{v.Noun} {v.Verb}".TrimEnd());
        Assert.Equal(untold.Order(StringComparer.Ordinal), ForEverybody.Keys.Order(StringComparer.Ordinal));
    }

    /// <summary>Run <c>EOS_ACCEPT=1 dotnet test --filter RightsTable</c> to regenerate the table in the page.</summary>
    [Fact]
    public void The_documentation_page_matches_the_permission_table()
    {
        var text = File.ReadAllText(RepositoryFile.Path(Page));
        var before = text[..(text.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length)];
        var after = text[text.IndexOf(End, StringComparison.Ordinal)..];
        RepositoryFile.MustEqual(Page, before + string.Concat(Lines().Select(line => line + "\n")) + after);
    }

    private static IEnumerable<string> Lines()
    {
        yield return "| Operation | ACL on D | ACL on T | Owner | Group | adm | sudo | Token | `--tree` | Error |";
        yield return "|---|---|---|---|---|---|---|---|---|---|";
        foreach (var same in Operations.All.GroupBy(operation => operation.Cells))
            yield return $"| {string.Join(", ", same.Select(operation => $"`{operation.Command}`"))} | {same.Key} |";
        yield return "\n## Other commands for everyone\n";
        foreach (var same in ForEverybody.GroupBy(row => row.Value, row => $"`{row.Key}`"))
            yield return $"- {string.Join(", ", same)}{(same.Key.Length > 0 ? ": " + same.Key : "")}";
        foreach (var right in new[] { AdminRight.Administrator, AdminRight.Root })
        {
            var who = right == AdminRight.Root ? "root" : "root, adm and sudoers";
            yield return $"\n## Commands for {who}\n";
            var nouns = AdminTable.All.Values.Where(v => v.Right == right).GroupBy(v => v.Noun);
            foreach (var noun in nouns.OrderBy(n => n.Key, StringComparer.Ordinal))
            {
                var verbs = string.Join(", ", noun.Select(v => v.Verb).Order(StringComparer.Ordinal));
                if (verbs.StartsWith(", ", StringComparison.Ordinal))
                    verbs = $"[{verbs[2..]}]"; // The noun is also a command without a verb.
                yield return $"- `{$"{noun.Key} {verbs}".TrimEnd()}`";
            }
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Root_owner_admin_sudoer_and_group_have_the_permissions_in_the_table(string command)
    {
        var operation = Named(command);
        Try(operation, true, new RightsWorld(), w => w.As(0));
        Try(operation, operation.Owner, new RightsWorld(), w => w.As(Owner));
        Try(operation, operation.Admin, new RightsWorld(), w => w.As(RightsWorld.Admin));
        Try(operation, operation.Sudoer, new RightsWorld(), w => w.As(Sudoer));
        Try(operation, operation.Group, new RightsWorld(mode: 0x1f8), w => w.OfGroup());
        Try(operation, operation.IsOpen, new RightsWorld(), w => w.OfGroup());
        Try(operation, operation.IsOpen, new RightsWorld(), w => w.As(Stranger));
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void An_ACL_allows_an_operation_only_if_it_has_all_required_flags(string command)
    {
        var operation = Named(command);
        if (operation.IsOpen)
            return;
        if (operation.RequiredFlags is not { } here)
        {
            Try(operation, false, new RightsWorld(Flags, Flags), w => w.As(Stranger));
            return;
        }
        Try(operation, true, new RightsWorld(here, operation.DestinationFlags), w => w.As(Stranger));
        foreach (var missing in here)
            Try(operation, false, new RightsWorld(Without(missing), Flags), w => w.As(Stranger));
        foreach (var missing in operation.DestinationFlags)
            Try(operation, false, new RightsWorld(Flags, Without(missing)), w => w.As(Stranger));
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void A_token_allows_an_operation_only_within_its_paths(string command)
    {
        var operation = Named(command);
        if (operation.IsOpen)
            return;
        const Errno closed = Errno.AccessDenied;
        Try(operation, operation.Token, new RightsWorld(), w => w.Bearer(Flags, false, D + "/", T + "/"), closed);
        Try(operation, operation.Tree, new RightsWorld(), w => w.Bearer(Flags, true, D + "/", T + "/"), closed);

        string[] others = [D + "/sub/deep/", "/eos/dev/other/"];
        Try(operation, false, new RightsWorld(Flags, Flags, 0x1ff), w => w.Bearer(Flags, true, others), closed);
        if (operation.DestinationFlags.Length > 0)
            Try(operation, false, new RightsWorld(Flags, Flags, 0x1ff), w => w.Bearer(Flags, true, D + "/"), closed);
        foreach (var missing in operation.RequiredFlags ?? "")
            Try(operation, false, new RightsWorld(mode: 0x1ff), w =>
                w.Bearer(Without(missing), true, D + "/", T + "/")
            );
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Every_authentication_method_grants_the_permissions_of_its_user(string command)
    {
        var operation = Named(command);
        foreach (var way in Logins.FullAccessMethods)
        {
            Try(operation, operation.Owner, new RightsWorld(), w => Logins.By(way, w, Owner));
            Try(operation, operation.IsOpen, new RightsWorld(), w => Logins.By(way, w, Stranger));
        }
    }

    [Theory]
    [MemberData(nameof(Commands))]
    public void Macaroons_and_OAuth2_tokens_only_restrict_the_permissions_of_their_user(string command)
    {
        var operation = Named(command);
        var isScoped = operation.Owner && !NotAllowedByScopes.Contains(command);
        const Errno closed = Errno.AccessDenied;
        foreach (var bearer in new[] { Logins.WithMacaroon, Logins.WithIssuersToken })
        {
            var refused = operation with
            {
                Refused = Errno.NotPermitted,
                AlternativeError = operation.AlternativeError ?? closed,
            };
            Try(refused, isScoped, new RightsWorld(), w => bearer(w, Owner, "/eos/dev"), closed);
            Try(refused, operation.IsOpen, new RightsWorld(), w => bearer(w, Stranger, "/eos/dev"), closed);
            Try(refused, operation.IsOpen, new RightsWorld(), w => bearer(w, Owner, D + "/sub/deep"), closed);
        }
    }

    [Fact]
    public void Admin_commands_require_privileges_and_cannot_be_run_with_a_token()
    {
        var world = new RightsWorld();
        var token = new TokenGrant(Flags, ["/"], true);
        foreach (var verb in AdminTable.All.Values)
        {
            Assert.True(May(0));
            Assert.Equal(verb.Right != AdminRight.Root, May(RightsWorld.Admin));
            Assert.Equal(verb.Right != AdminRight.Root, May(Sudoer));
            Assert.Equal(verb.Right == AdminRight.Everybody, May(Stranger));
            Assert.Equal(verb.Right == AdminRight.Everybody, May(0, token));

            bool May(uint uid, TokenGrant? grant = null)
            {
                var caller = new Caller(uid, 100)
                {
                    IsSudoer = uid == Sudoer,
                    IsAdminByRule = uid == RightsWorld.Admin,
                    Token = grant,
                };
                var who = new VirtualIdentity(caller, "x", "h", Proof.ClusterKey);
                var asked = new Administer(world.As(uid), verb.Noun, verb.Verb, [], NoOptions);
                var eos = world.Eos;
                var verdict = AdminTable.Decide(
                    new AdminFacts(asked, who, eos.Instance.State, eos.View, eos.Now, eos.Settings)
                );
                return verdict is not AdminVerdict.No { Why: { Why: Errno.NotPermitted } no }
                    || !no.Text.Contains("privileges", StringComparison.Ordinal);
            }
        }
    }

    /// <summary>Returns all other flags. For <c>x</c>, also omits r and w, which imply traversal.</summary>
    private static string Without(char flag) =>
        new([.. Flags.Where(f => f != flag && (flag != 'x' || f is not ('r' or 'w')))]);

    /// <param name="other">An additional errno that is accepted when the operation is denied.</param>
    private static void Try(
        Operation operation,
        bool may,
        RightsWorld world,
        Func<RightsWorld, Head> caller,
        Errno? other = null
    )
    {
        var head = caller(world);
        var request = operation.Ask(world, head);
        var what = $"{operation.Command} by uid {head.Claim.Uid}{(head.Claim.Token.Length > 0 ? " with a token" : "")}";
        if (Routes.FindOperation(request, VirtualIdentity.Nobody("h", ""), world.Eos.Facts) is null)
        {
            Assert.True(operation.IsOpen, $"{what}: the gateway answers it to everybody");
            return;
        }
        var before = may ? [] : world.Snapshot();
        var answer = world.Eos.Do(request);
        var why = answer switch
        {
            Refused refused => refused.Why,
            // `ns check` reports faults even when it is allowed.
            TreeDone { Faults: > 0 } done when request is not CheckNamespace => done.First,
            _ => Errno.None,
        };
        if (may)
        {
            Assert.True(why == Errno.None, $"{what}: {answer}");
            return;
        }
        var isRight = why == operation.Refused || why == operation.AlternativeError || why == other;
        Assert.True(isRight && why != Errno.None, $"{what}: {answer}");
        Assert.Equal(string.Join('\n', before), string.Join('\n', world.Snapshot()));
    }
}
