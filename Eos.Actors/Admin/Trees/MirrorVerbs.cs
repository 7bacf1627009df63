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
/// Implements <c>mirror</c>, which changes the tree settings that the master's mirror service applies.
/// </summary>
internal static class MirrorVerbs
{
    public static readonly AdminVerb[] All =
    [
        ChangeVerb("add", (f, top, now) =>
            top.SettingsIn(now)?.State == TreeState.Following || !f.Has("from")
                ? Revision.Refuse(
                    f.Has("from") ? Errno.Exists : Errno.Invalid,
                    $"{top.Path}: mirror add needs --from and a tree that is not already a mirror"
                )
                : Link(f, top, now, follows: true)
        ),
        ChangeVerb("follow", (f, top, now) => Link(f, top, now, follows: true)),
        TreeOperation.Verb("mirror", "peer", PeerAsync),
        ChangeVerb("set", (f, top, now) =>
            (RequireOption(f) ?? ValidateOptions(f)) is { } wrong
                ? Revision.Refuse(wrong.Why, wrong.Text)
                : WithMirror(top, now, mirror => WithOptions(f, mirror))
        ),
        ChangeVerb("pause", (_, top, now) => WithMirror(top, now, mirror => mirror with { IsPaused = true })),
        ChangeVerb("resume", (_, top, now) => WithMirror(top, now, mirror => mirror with { IsPaused = false })),
        ChangeVerb("verify", (_, top, now) =>
            top.SettingsIn(now)?.State == TreeState.Following
                ? WithMirror(top, now, mirror => mirror with { Verifications = mirror.Verifications + 1 })
                : NoMirror(top)
        ),
        ChangeVerb("demote", (_, top, now) => top.SettingsIn(now) switch
            {
                not { IsClosed: true } => top.NoTree,
                { State: TreeState.Following } => Revision.Refuse(
                    Errno.Invalid,
                    $"{top.Path}: is a mirror, so it is already read-only"
                ),
                var tree => top.Set(tree with { State = TreeState.Demoted }),
            }),
        ChangeVerb("rm", (_, top, now) =>
            now[MirrorSettings.Section, top.Key] is null
                ? NoMirror(top)
                : top.Set(
                        top.SettingsIn(now)! is var tree && tree.State == TreeState.Following
                            ? tree with
                            {
                                State = TreeState.Demoted,
                            }
                            : tree
                    )
                    .And(MirrorSettings.Section, top.Key, null)
                    .And(MirrorSettings.TokenSection, top.Key, null)
        ),
        new("mirror", "check", AdminRight.Root, f =>
            (ValidateOptions(f) ?? Validate(Parse(f, null), f.Option("token"))) is { } wrong
                ? new AdminVerdict.No(wrong)
                : AdminVerdict.Run(facts => new TreeOperation(f, CheckAsync, facts) { IgnoresDirectory = true })
        ),
        TreeOperation.Verb("mirror", "promote", PromoteAsync),
        TreeOperation.Verb("mirror", "status", StatusAsync, AdminRight.Administrator),
    ];

    private static AdminVerb ChangeVerb(string verb, Func<AdminFacts, TreeTop, InstanceState, Revision> revise) =>
        TreeOperation.Verb("mirror", verb, operation =>
            operation.ChangeAsync((top, now) => revise(operation.AdminContext, top, now))
        );

    private static Revision NoMirror(TreeTop top) =>
        Revision.Refuse(Errno.NoEntry, $"{top.Path}: is not a mirror; see 'eos mirror status'");

    private static Revision WithMirror(TreeTop top, InstanceState now, Func<MirrorSettings, MirrorSettings> change) =>
        MirrorSettings.Of(now, top.Id) is { } mirror ? change(mirror).Into(Revision.None, top.Id) : NoMirror(top);

    /// <summary>Stores the settings of the peer site. Values that are not specified stay unchanged.</summary>
    private static Revision Link(AdminFacts f, TreeTop top, InstanceState now, bool follows)
    {
        if (top.SettingsIn(now) is not { IsClosed: true } tree)
            return top.NoTree;
        var old = MirrorSettings.Of(now, top.Id);
        var mirror = Parse(f, old);
        var token = TokenOf(f, top, now);
        if ((ValidateOptions(f) ?? Validate(mirror, token)) is { } wrong)
            return Revision.Refuse(wrong.Why, wrong.Text);
        if (follows || old is null)
            mirror = mirror with { Number = now.Changes + 1, IsPaused = false, Verifications = 0 };
        return mirror
            .Into(top.Set(follows ? tree with { State = TreeState.Following } : tree), top.Id)
            .And(MirrorSettings.TokenSection, top.Key, token);
    }

    private static string TokenOf(AdminFacts f, TreeTop top, InstanceState now) =>
        f.Has("token") ? f.Option("token") : now[MirrorSettings.TokenSection, top.Key] ?? "";

    /// <summary>Checks that a new mirror can read its source, and that both sites agree on who has which id.</summary>
    private static async Task<IFinal> CheckAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        return
            await operation.CheckPeerAsync(Parse(f, null), f.Option("token"), f.Has("force") ? null : f.Users)
                is { } error
            ? Refused.For(f.Request.Head.Op, error)
            : operation.Answer([]);
    }

    /// <summary>Stores new settings for the other site only if they work, so that a mistake stops nothing.</summary>
    private static async Task<IFinal> PeerAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        if (
            !f.Has("force")
            && operation.Top is { } top
            && Link(f, top, f.Instance, follows: false).Refusal is null
            && await operation.CheckPeerAsync(
                Parse(f, MirrorSettings.Of(f.Instance, top.Id)),
                TokenOf(f, top, f.Instance),
                users: null
            )
                is { } error
        )
            return Refused.For(
                f.Request.Head.Op,
                error with
                {
                    Text = $"{error.Text}; --force stores the settings anyway",
                }
            );
        return await operation.ChangeAsync((named, now) => Link(f, named, now, follows: false));
    }

    private static Refusal? RequireOption(AdminFacts f) =>
        Array.Exists(["accounts", "no-accounts", "bwlimit", "max-replaced"], f.Has)
            ? null
            : new(Errno.Invalid, "specify --accounts, --no-accounts, --bwlimit or --max-replaced");

    private static Refusal? ValidateOptions(AdminFacts f)
    {
        if (f.Has("accounts") && f.Has("no-accounts"))
            return new(Errno.Invalid, "specify either --accounts or --no-accounts");
        return
            Array.Find(["bwlimit", "max-replaced"], option =>
                f.Has(option) && ByteCount.Parse(f.Option(option)) is null
            )
                is { } wrong
            ? new(Errno.Invalid, $"--{wrong} must be a size such as 50M, but is '{PlainText.OneLine(f.Option(wrong))}'")
            : null;
    }

    private static MirrorSettings WithOptions(AdminFacts f, MirrorSettings old) =>
        old with
        {
            FollowsAccounts = f.Has("accounts") || (old.FollowsAccounts && !f.Has("no-accounts")),
            MaxRate = ByteCount.Parse(f.Option("bwlimit")) ?? old.MaxRate,
            MaxReplaced = ByteCount.Parse(f.Option("max-replaced")) ?? old.MaxReplaced,
        };

    private static MirrorSettings Parse(AdminFacts f, MirrorSettings? old) =>
        WithOptions(f, old ?? new([], "", 0)) with
        {
            Endpoints = f.Has("from")
                ? [.. f.Option("from").Split(',', StringSplitOptions.TrimEntries)]
                : old?.Endpoints ?? [],
            Path = f.Word(1) is { Length: > 0 } given ? given : old?.Path ?? "",
            Authority = f.Has("authority") ? f.Option("authority") : old?.Authority ?? "",
        };

    private static Refusal? Validate(MirrorSettings mirror, string token) =>
        mirror.Endpoints.IsEmpty || !mirror.Path.StartsWith('/') || token.Length == 0
            ? new(Errno.Invalid, "specify the other site with --from, the absolute path of its tree, and --token-file")
        : mirror.Endpoints.FirstOrDefault(text => !IsEndpoint(text)) is { } wrong
            ? new(Errno.Invalid, $"'{wrong}' is neither http://HOST:PORT nor https://HOST:PORT")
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
        var f = operation.AdminContext;
        var status = operation.Top is { } named
            ? await operation.ReadAsync<MirrorStatus>(named.Id, TreeRows.Mirror)
            : null;
        var view = operation.Top is { } known ? MirrorView.Of(f.Instance, known.Id, known.Path, status, f.Now) : null;
        var loss = view is { Tree.State: TreeState.Following, IsDrained: false }
            ? $"; it lacks the changes of up to {view.Lag} s"
            : "";
        var lockouts = view?.LockoutsIn(AccountTable.Of(f.Instance)) ?? [];
        var regained = lockouts.IsEmpty
            ? ""
            : $"users who lost access at the other site still have it here; run {Lockout.CommandsFor(lockouts)}";
        var promoted = await operation.ChangeAsync(
            (top, now) =>
                top.SettingsIn(now) switch
                {
                    not { IsClosed: true } => top.NoTree,
                    { State: TreeState.Writable } => Revision.None,
                    { State: TreeState.Demoted } when !f.Has("force") => Revision.Refuse(
                        Errno.Busy,
                        $"{top.Path}: is demoted and does not follow a site; run 'eos mirror follow', or add --force"
                    ),
                    _ when !f.Has("force") && view is not { IsDrained: true } => Revision.Refuse(
                        Errno.TryAgain,
                        $"{top.Path}: {view?.NotDrainedReason}; use --force to promote without waiting"
                    ),
                    _ when !f.Has("force") && !lockouts.IsEmpty => Revision.Refuse(
                        Errno.Busy,
                        $"{top.Path}: {regained}, or add --force"
                    ),
                    var tree => FollowedAccounts.Promote(
                        top.Set(
                            tree with
                            {
                                State = TreeState.Writable,
                                Term = Math.Max(tree.Term, status?.PeerTerm ?? 0) + 1,
                            }
                        ),
                        now,
                        PeerIds.SiteOf(now, top.Key)
                    ),
                },
            $"success: {operation.Top?.Path} takes writes{loss}{(lockouts.IsEmpty ? "" : $"; {regained}")}"
        );
        if (promoted is not Report)
            return promoted;
        return await operation.ChangeUntilDoneAsync(now => EnableRemaining(operation.Top!, now)) ?? promoted;
    }

    /// <summary>Enables the users who did not fit into the promotion's change, also after an interruption.</summary>
    private static Revision EnableRemaining(TreeTop top, InstanceState now)
    {
        var site = PeerIds.SiteOf(now, top.Key);
        if (
            top.SettingsIn(now) is not { State: TreeState.Writable, Term: > 0 }
            || site is null
            || PeerIds.IsFollowed(now, site)
        )
            return Revision.None;

        var enabled = FollowedAccounts.Promote(Revision.None, now, site);
        return enabled.Values.IsEmpty
            ? Revision.None
            : enabled with
            {
                Note = $"enable the followed users of {top.Path}",
            };
    }

    private static async Task<IFinal> StatusAsync(TreeOperation operation)
    {
        var (f, records) = (operation.AdminContext, new List<AdminRecord>());
        foreach (var (id, path, _) in await operation.ListAsync())
            if (
                MirrorView.Of(
                    f.Instance,
                    id,
                    path,
                    await operation.ReadAsync<MirrorStatus>(id, TreeRows.Mirror),
                    f.Now
                ) is
                { } view
            )
                records.Add(view.ToRecord(f.Settings.Instance));
        return operation.Top is { } top && records.Count == 0
            ? Refused.For(f.Request.Head.Op, NoMirror(top).Refusal!)
            : operation.Answer(records);
    }
}
