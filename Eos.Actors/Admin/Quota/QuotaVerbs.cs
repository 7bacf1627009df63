using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>quota ls|left|set|rm|rmnode|buckets</c> and the <c>ns</c> commands for tree totals and quota. The
/// directory checks permissions.
/// </summary>
internal static class QuotaVerbs
{
    /// <summary>The max number of accounts in one change, so that it fits into a log entry.</summary>
    public const int MaxUsersPerChange = 2_000;

    public static readonly AdminVerb[] All =
    [
        new("quota", "", AdminRight.Everybody, f => Run(facts => new QuotaListOperation(f, isPersonal: true, facts))),
        new("quota", "ls", AdminRight.Everybody, f =>
            Run(facts => new QuotaListOperation(f, isPersonal: false, facts))
        ),
        new("quota", "left", AdminRight.Everybody, f => Run(facts => new QuotaLeftOperation(f, facts))),
        new("quota", "buckets", AdminRight.Administrator, CountBuckets),
        new("quota", "set", AdminRight.Everybody, f => ChangeLimits(f, isRemoval: false)),
        new("quota", "rm", AdminRight.Everybody, f => ChangeLimits(f, isRemoval: true)),
        new("quota", "rmnode", AdminRight.Everybody, f =>
            (f.Has("p") ? f.Option("p") : f.Word(0)) is not { Length: > 0 } node
                ? Refuse(Errno.Invalid, "quota rmnode needs a path (-p)")
                : SendToDirectory(
                    f,
                    node,
                    (d, call) => new QuotaProtocol.EndQuotaNode(d, call),
                    path => [$"success: removed space quota for {path}"]
                )
        ),
        new("ns", "recompute_quotanode", AdminRight.Root, f =>
            SendToDirectory(
                f,
                f.Word(0),
                (d, call) => new QuotaProtocol.RecountQuota(d, call),
                _ => ["quota recomputation successful"]
            )
        ),
        new("ns", "update_quotanode", AdminRight.Root, Correct),
        new("ns", "recompute_tree_size", AdminRight.Root, f =>
            ulong.TryParse(f.Has("depth") ? f.Option("depth") : "0", out var depth)
                ? Run(facts => new RecountOperation(f.Request, f.Who, f.Word(0), depth, facts))
                : Refuse(Errno.Invalid, $"'{f.Option("depth")}' is not a valid depth")
        ),
    ];

    /// <summary>Sets whether the buckets of the named users, or of all, count against their homes' quota.</summary>
    private static AdminVerdict CountBuckets(AdminFacts f)
    {
        if (f.Word(0) is not ("on" or "off"))
            return Refuse(Errno.Invalid, $"quota buckets takes on or off, not '{PlainText.OneLine(f.Word(0))}'");

        var names = f.Request.Arguments[1..];
        if (names.FirstOrDefault(name => f.Users.Accounts.User(name) is null) is { } unknown)
            return Refuse(Errno.NoEntry, $"no such user: '{unknown}'; 'eos user ls' lists the users");

        var counts = f.Word(0) == "on";
        var whose = names.IsEmpty ? "all existing users" : string.Join(", ", names);
        var note = $"the buckets of {whose} {(counts ? "count" : "do not count")} against the quota of the home";
        return new AlterInParts(
            now =>
                AccountTable
                    .Of(now)
                    .Users.Where(user => user.CountsBuckets != counts && (names.IsEmpty || names.Contains(user.Name)))
                    .Take(MaxUsersPerChange)
                    .Aggregate(Revision.None with { Note = note }, (all, user) =>
                        AccountTable.Store(all, user with { CountsBuckets = counts })
                    ),
            $"success: {note}"
        );
    }

    public static AdminVerdict ChangeLimits(AdminFacts f, bool isRemoval, bool isPreview = false)
    {
        var path = f.Has("p") ? f.Option("p") : f.Word(0);
        if (path.Length == 0 || f.Request.Arguments.Length > (f.Has("p") ? 0 : 1))
            return Refuse(Errno.Invalid, "specify exactly one path, with -p or as the last argument");
        if (f.Has("u") == f.Has("g"))
            return Refuse(Errno.Invalid, "specify either a user (-u) or a group (-g)");
        if (Subject(f) is not { } subject)
            return Refuse(
                Errno.Invalid,
                $"'{(f.Has("u") ? f.Option("u") : f.Option("g"))}': there is no such user or group"
            );
        var volume = ParseLimit(f, "v", isRemoval);
        var inodes = ParseLimit(f, "i", isRemoval);
        if (volume.Text is { } noVolume)
            return Refuse(Errno.Invalid, $"'{noVolume}' is not a valid size");
        if (inodes.Text is { } noInodes)
            return Refuse(Errno.Invalid, $"'{noInodes}' is not a valid number of inodes");
        if (isRemoval && !f.Has("v") && !f.Has("i"))
        {
            volume = (0, null);
            inodes = (0, null);
        }
        if (volume.Value is null && inodes.Value is null)
            return Refuse(Errno.Invalid, "specify a volume limit (-v), an inode limit (-i) or both");
        if (isPreview)
            return LimitPreviewOperation.Start(f, preview =>
                preview.AddLimitsAsync(path, subject, volume.Value, inodes.Value, f.Who.Caller)
            );

        string[] args =
        [
            .. volume.Value is null ? [] : new[] { "volume" },
            .. inodes.Value is null ? [] : new[] { "inode" },
        ];
        return SendToDirectory(
            f,
            path,
            (d, call) =>
                new QuotaProtocol.SetQuota(d, call, subject, volume.Value, inodes.Value, isRemoval)
                {
                    Enforces = f.Has("enforce"),
                },
            named =>
                args.Select(w =>
                    isRemoval
                        ? $"success: removed {w} quota for {subject} from node {named}"
                        : $"success: updated {w} quota for {subject} for node {named}"
                )
        );
    }

    private static AdminVerdict Correct(AdminFacts f)
    {
        var subject = default(QuotaSubject?);
        var values = new Dictionary<string, ulong>(StringComparer.Ordinal);
        foreach (var arg in f.Request.Arguments.Skip(1))
        {
            if (arg.Split(':', 2) is not [var key, var text] || !ulong.TryParse(text, out var value))
                return Refuse(Errno.Invalid, $"'{arg}' is not of the form key:number");
            if (key is "uid" or "gid" && value <= uint.MaxValue)
                subject = new QuotaSubject(key == "uid" ? QuotaKind.User : QuotaKind.Group, (uint)value);
            else if (key is "bytes" or "physicalbytes" or "inodes" && value <= long.MaxValue)
                values[key] = value;
            else
                return Refuse(
                    Errno.Invalid,
                    $"'{arg}' has an unknown key or too large a value; the keys are uid, gid, bytes, physicalbytes and inodes"
                );
        }
        if (subject is not { } whose || values.Count == 0)
            return Refuse(
                Errno.Invalid,
                "specify a path, uid: or gid:, and at least one of bytes:, physicalbytes: and inodes:"
            );
        return SendToDirectory(
            f,
            f.Word(0),
            (d, call) =>
                new QuotaProtocol.CorrectQuota(d, call, whose, Value("bytes"), Value("physicalbytes"), Value("inodes")),
            path => [$"success: updated quota node {path}"]
        );

        ulong? Value(string key) => values.TryGetValue(key, out var value) ? value : null;
    }

    private static AdminVerdict SendToDirectory(
        AdminFacts f,
        string path,
        Func<DirectoryId, DirectoryProtocol.Call, DirectoryProtocol.ICommand> order,
        Func<string, IEnumerable<string>> lines
    ) => Run(facts => new QuotaChangeOperation(f.Request, f.Who, path, order, lines, facts));

    internal static QuotaSubject? Subject(AdminFacts f) =>
        f.Has("u")
            ? f.Users.UidOfKeyOwner(f.Option("u")) is { } uid
                ? new QuotaSubject(QuotaKind.User, uid)
                : null
            : f.Users.Gid(f.Option("g")) is { } gid
                ? new QuotaSubject(QuotaKind.Group, gid)
                : null;

    /// <summary>
    /// Parses a limit option. Returns its value (null if absent, 0 for a removal), or its text if it is not a number.
    /// </summary>
    private static (ulong? Value, string? Text) ParseLimit(AdminFacts f, string option, bool isRemoval) =>
        !f.Has(option) ? (null, null)
        : isRemoval ? (0, null)
        : ByteCount.Parse(f.Option(option)) is { } value ? (value, null)
        : (null, f.Option(option));
}
