using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements the subcommands of <c>eos mirror</c>. They only change the instance's configuration, which the master's
/// mirror service then applies.
/// </summary>
internal static class MirrorAdminVerbs
{
    public static readonly AdminVerb[] All =
    [
        ChangeVerb("add", Add),
        ChangeVerb("follow", (context, root, config) => StorePeer(context, root, config, follows: true)),
        TreeOperation.Verb("mirror", "peer", PeerAsync),
        ChangeVerb("set", SetOptions),
        ChangeVerb("pause", (_, root, config) => WithMirror(root, config, mirror => mirror with { IsPaused = true })),
        ChangeVerb("resume", (_, root, config) => WithMirror(root, config, mirror => mirror with { IsPaused = false })),
        ChangeVerb("verify", (_, root, config) => RequestVerification(root, config)),
        ChangeVerb("demote", (_, root, config) => Demote(root, config)),
        ChangeVerb("rm", Remove),
        new("mirror", "check", AdminRight.Root, BeginCheck),
        TreeOperation.Verb("mirror", "promote", PromoteAsync),
        TreeOperation.Verb("mirror", "status", StatusAsync, AdminRight.Administrator),
    ];

    private static AdminVerb ChangeVerb(string verb, Func<AdminFacts, TreeTop, InstanceState, Revision> revise) =>
        TreeOperation.Verb("mirror", verb, operation =>
            operation.ChangeAsync((root, config) => revise(operation.AdminContext, root, config))
        );

    private static Revision Add(AdminFacts context, TreeTop root, InstanceState config)
    {
        if (context.Has("from") && root.SettingsIn(config)?.State != TreeState.Following)
            return StorePeer(context, root, config, follows: true);

        return Revision.Refuse(
            context.Has("from") ? Errno.Exists : Errno.Invalid,
            $"{root.Path}: mirror add needs --from and a tree that is not already a mirror"
        );
    }

    private static Revision SetOptions(AdminFacts context, TreeTop root, InstanceState config) =>
        (RequireOption(context) ?? ValidateOptions(context)) is { } invalid
            ? Revision.Refuse(invalid)
            : WithMirror(root, config, mirror => WithOptions(context, mirror));

    private static Revision RequestVerification(TreeTop root, InstanceState config) =>
        root.SettingsIn(config)?.State == TreeState.Following
            ? WithMirror(root, config, mirror => mirror with { Verifications = mirror.Verifications + 1 })
            : NoMirror(root);

    private static Revision Demote(TreeTop root, InstanceState config)
    {
        if (root.SettingsIn(config) is not { IsClosed: true } tree)
            return root.NoTree;

        return tree.State == TreeState.Following
            ? Revision.Refuse(Errno.Invalid, $"{root.Path}: is a mirror, so it is already read-only")
            : root.Set(tree with { State = TreeState.Demoted });
    }

    /// <summary>
    /// Forgets the other site. A tree that followed it stays read-only until it is promoted, unless a failed
    /// <c>mirror add</c> is being undone.
    /// </summary>
    private static Revision Remove(AdminFacts context, TreeTop root, InstanceState config)
    {
        if (config[MirrorSettings.Section, root.Key] is null)
            return NoMirror(root);

        var tree = root.SettingsIn(config)!;
        if (tree.State == TreeState.Following)
            tree = tree with { State = context.Has("undo") ? TreeState.Writable : TreeState.Demoted };
        return root.Set(tree)
            .And(MirrorSettings.Section, root.Key, null)
            .And(MirrorSettings.TokenSection, root.Key, null);
    }

    private static AdminVerdict BeginCheck(AdminFacts context) =>
        (ValidateOptions(context) ?? Validate(Parse(context, null), context.Option("token"))) is { } invalid
            ? AdminVerdict.Refuse(invalid)
            : AdminVerdict.Run(facts => new TreeOperation(context, CheckAsync, facts) { IgnoresDirectory = true });

    private static Revision NoMirror(TreeTop root) =>
        Revision.Refuse(Errno.NoEntry, $"{root.Path}: is not a mirror; see 'eos mirror status'");

    private static Revision WithMirror(
        TreeTop root,
        InstanceState config,
        Func<MirrorSettings, MirrorSettings> change
    ) =>
        MirrorSettings.Of(config, root.Id) is { } mirror ? change(mirror).Into(Revision.None, root.Id) : NoMirror(root);

    /// <summary>Stores the settings of the peer site. Values that are not specified stay unchanged.</summary>
    private static Revision StorePeer(AdminFacts context, TreeTop root, InstanceState config, bool follows)
    {
        if (root.SettingsIn(config) is not { IsClosed: true } tree)
            return root.NoTree;
        var old = MirrorSettings.Of(config, root.Id);
        var mirror = Parse(context, old);
        var token = TokenOf(context, root, config);
        if ((ValidateOptions(context) ?? Validate(mirror, token)) is { } invalid)
            return Revision.Refuse(invalid);
        if (follows || old is null)
            mirror = mirror with { Number = config.Changes + 1, IsPaused = false, Verifications = 0 };
        return mirror
            .Into(root.Set(follows ? tree with { State = TreeState.Following } : tree), root.Id)
            .And(MirrorSettings.TokenSection, root.Key, token);
    }

    private static string TokenOf(AdminFacts context, TreeTop root, InstanceState config) =>
        context.Has("token") ? context.Option("token") : config[MirrorSettings.TokenSection, root.Key] ?? "";

    /// <summary>Checks that a new mirror can read its source, and that both sites agree on who has which id.</summary>
    private static async Task<IFinal> CheckAsync(TreeOperation operation)
    {
        var context = operation.AdminContext;
        return
            await operation.CheckPeerAsync(
                Parse(context, null),
                context.Option("token"),
                context.Has("force") ? null : context.Users
            )
                is { } error
            ? Refused.For(context.Request.Head.Op, error)
            : operation.Answer([]);
    }

    /// <summary>Stores new settings for the other site only if they work, so that a mistake stops nothing.</summary>
    private static async Task<IFinal> PeerAsync(TreeOperation operation)
    {
        var context = operation.AdminContext;
        if (
            !context.Has("force")
            && operation.Top is { } root
            && StorePeer(context, root, context.Instance, follows: false).Refusal is null
            && await operation.CheckPeerAsync(
                Parse(context, MirrorSettings.Of(context.Instance, root.Id)),
                TokenOf(context, root, context.Instance),
                users: null
            )
                is { } error
        )
            return Refused.For(
                context.Request.Head.Op,
                error with
                {
                    Text = $"{error.Text}; --force stores the settings anyway",
                }
            );
        return await operation.ChangeAsync((named, config) => StorePeer(context, named, config, follows: false));
    }

    private static Refusal? RequireOption(AdminFacts context) =>
        Array.Exists(["accounts", "no-accounts", "bwlimit", "max-replaced"], context.Has)
            ? null
            : new(Errno.Invalid, "specify --accounts, --no-accounts, --bwlimit or --max-replaced");

    private static Refusal? ValidateOptions(AdminFacts context)
    {
        if (context.Has("accounts") && context.Has("no-accounts"))
            return new(Errno.Invalid, "specify either --accounts or --no-accounts");
        return
            Array.Find(["bwlimit", "max-replaced"], option =>
                context.Has(option) && ByteCount.Parse(context.Option(option)) is null
            )
                is { } invalid
            ? new(
                Errno.Invalid,
                $"--{invalid} must be a size such as 50M, but is '{PlainText.OneLine(context.Option(invalid))}'"
            )
            : null;
    }

    private static MirrorSettings WithOptions(AdminFacts context, MirrorSettings old) =>
        old with
        {
            FollowsAccounts = context.Has("accounts") || (old.FollowsAccounts && !context.Has("no-accounts")),
            MaxRate = ByteCount.Parse(context.Option("bwlimit")) ?? old.MaxRate,
            MaxReplaced = ByteCount.Parse(context.Option("max-replaced")) ?? old.MaxReplaced,
        };

    private static MirrorSettings Parse(AdminFacts context, MirrorSettings? old) =>
        WithOptions(context, old ?? new([], "", 0)) with
        {
            Endpoints = context.Has("from")
                ? [.. context.Option("from").Split(',', StringSplitOptions.TrimEntries)]
                : old?.Endpoints ?? [],
            Path = context.Word(1) is { Length: > 0 } given ? given : old?.Path ?? "",
            Authority = context.Has("authority") ? context.Option("authority") : old?.Authority ?? "",
        };

    private static Refusal? Validate(MirrorSettings mirror, string token) =>
        mirror.Endpoints.IsEmpty || !mirror.Path.StartsWith('/') || token.Length == 0
            ? new(Errno.Invalid, "specify the other site with --from, the absolute path of its tree, and --token-file")
        : mirror.Endpoints.FirstOrDefault(text => !IsEndpoint(text)) is { } invalid
            ? new(Errno.Invalid, $"'{invalid}' is neither http://HOST:PORT nor https://HOST:PORT")
        : mirror.Authority.Length > 0 && !IsCertificate(mirror.Authority)
            ? new(Errno.Invalid, "the certificate authority is not a valid PEM certificate")
        : null;

    private static bool IsEndpoint(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "" };

    private static bool IsCertificate(string pem)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPem(pem);
            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }

    /// <summary>
    /// Makes a tree writable. Fails with EAGAIN while the mirror may lack changes or the source accepts writes, and
    /// with EBUSY if users would regain access that the source has taken from them.
    /// </summary>
    private static async Task<IFinal> PromoteAsync(TreeOperation operation)
    {
        var context = operation.AdminContext;
        var status = operation.Top is { } named
            ? await operation.ReadAsync<MirrorStatus>(named.Id, TreeRows.Mirror)
            : null;
        var view = operation.Top is { } known
            ? MirrorView.Of(context.Instance, known.Id, known.Path, status, context.Now)
            : null;
        var loss = view is { Tree.State: TreeState.Following, IsDrained: false }
            ? $"; it lacks the changes of up to {view.Lag} s"
            : "";
        var lockouts = view?.LockoutsIn(AccountTable.Of(context.Instance)) ?? [];
        var regained = lockouts.IsEmpty
            ? ""
            : $"users who lost access at the other site still have it here; run {Lockout.CommandsFor(lockouts)}";
        var promoted = await operation.ChangeAsync(
            (root, config) =>
                root.SettingsIn(config) switch
                {
                    not { IsClosed: true } => root.NoTree,
                    { State: TreeState.Writable } => Revision.None,
                    { State: TreeState.Demoted } when !context.Has("force") => Revision.Refuse(
                        Errno.Busy,
                        $"{root.Path}: is demoted and does not follow a site; run 'eos mirror follow', or add --force"
                    ),
                    _ when !context.Has("force") && view is not { IsDrained: true } => Revision.Refuse(
                        Errno.TryAgain,
                        $"{root.Path}: {view?.NotDrainedReason}; use --force to promote without waiting"
                    ),
                    _ when !context.Has("force") && !lockouts.IsEmpty => Revision.Refuse(
                        Errno.Busy,
                        $"{root.Path}: {regained}, or add --force"
                    ),
                    var tree => FollowedAccounts.Promote(
                        root.Set(
                            tree with
                            {
                                State = TreeState.Writable,
                                Term = Math.Max(tree.Term, status?.PeerTerm ?? 0) + 1,
                            }
                        ),
                        config,
                        PeerIds.SiteOf(config, root.Key)
                    ),
                },
            $"success: {operation.Top?.Path} takes writes{loss}{(lockouts.IsEmpty ? "" : $"; {regained}")}"
        );
        if (promoted is not Report)
            return promoted;
        return await operation.ChangeUntilDoneAsync(config => EnableRemaining(operation.Top!, config)) ?? promoted;
    }

    /// <summary>Enables the users who did not fit into the promotion's change, also after an interruption.</summary>
    private static Revision EnableRemaining(TreeTop root, InstanceState config)
    {
        var site = PeerIds.SiteOf(config, root.Key);
        if (
            root.SettingsIn(config) is not { State: TreeState.Writable, Term: > 0 }
            || site is null
            || PeerIds.IsFollowed(config, site)
        )
            return Revision.None;

        var enabled = FollowedAccounts.Promote(Revision.None, config, site);
        return enabled.Values.IsEmpty
            ? Revision.None
            : enabled with
            {
                Note = $"enable the followed users of {root.Path}",
            };
    }

    private static async Task<IFinal> StatusAsync(TreeOperation operation)
    {
        var context = operation.AdminContext;
        var records = new List<AdminRecord>();
        foreach (var (id, path, _) in await operation.ListAsync())
        {
            var status = await operation.ReadAsync<MirrorStatus>(id, TreeRows.Mirror);
            if (MirrorView.Of(context.Instance, id, path, status, context.Now) is { } view)
                records.Add(view.ToRecord(context.Settings.Instance));
        }

        return operation.Top is { } root && records.Count == 0
            ? Refused.For(context.Request.Head.Op, NoMirror(root).Refusal!)
            : operation.Answer(records);
    }
}
