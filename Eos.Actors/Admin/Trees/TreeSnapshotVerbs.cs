using System.Globalization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>snapshot</c>. The master's worker marks the tree, runs its schedule and frees space.
/// </summary>
internal static class TreeSnapshotVerbs
{
    public const string LockSyntax = "a duration such as 12h or 7d, up to 10y";

    private const string Noun = "snapshot";

    private static readonly TimeSpan MaxLock = TimeSpan.FromDays(3650);

    public static readonly AdminVerb[] All =
    [
        new(Noun, "check", AdminRight.Root, f =>
            Validate(f)
            ?? (
                f.Request.Arguments is [_, ..] periods && TreeSnapshotSchedule.Parse(periods).Error is { } error
                    ? new AdminVerdict.No(error)
                    : AdminVerdict.Say()
            )
        ),
        Verb("enable", EnableAsync),
        Verb("disable", operation => ChangeAsync(operation, Disable)),
        Verb("schedule", TreeSnapshotRetention.ScheduleAsync),
        Verb("keep", TreeSnapshotRetention.KeepAsync),
        Verb("lock", TreeSnapshotRetention.LockAsync),
        RootVerb("pause", (f, facts) => new TreeOperation(f, TreeSnapshotRetention.PauseAsync, facts)),
        RootVerb("resume", (f, facts) => new TreeOperation(f, TreeSnapshotRetention.ResumeAsync, facts)),
        RootVerb("allowance", (f, facts) => new TreeOperation(f, SetAllowanceAsync, facts)),
        RootVerb("exclude", (f, facts) => new ExclusionOperation(f, excludes: true, facts)),
        RootVerb("include", (f, facts) => new ExclusionOperation(f, excludes: false, facts)),
        Verb("create", CreateAsync),
        Verb("rm", RemoveAsync),
        TreeOperation.Verb(Noun, "ls", TreeSnapshotListing.ListAsync, AdminRight.Administrator),
        TreeSnapshotPurgeOperation.Verb,
        new(Noun, "history", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new TreeSnapshotHistoryOperation(f, facts))
        ),
        new(Noun, "mkdir", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new RestoreDirectoryOperation(f.Request, f.Who, facts))
        ),
        new(Noun, "compare", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new RestoreComparisonOperation(f.Request, f.Who, facts))
        ),
        new(Noun, "fits", AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new BinSpaceOperation(f.Request, f.Who, facts))
        ),
        .. from verb in (string[])["apply", "replace"]
        select new AdminVerb(Noun, verb, AdminRight.Everybody, f =>
            AdminVerdict.Run(facts => new RestoreStepOperation(f.Request, f.Who, facts))
        ),
    ];

    public static string TimeOf(long seconds) =>
        seconds == 0
            ? ""
            : DateTimeOffset
                .FromUnixTimeSeconds(seconds)
                .ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);

    private static AdminVerb Verb(string verb, Func<TreeOperation, Task<IFinal>> run) =>
        new(Noun, verb, AdminRight.Root, f =>
            Validate(f) ?? AdminVerdict.Run(facts => new TreeOperation(f, run, facts))
        );

    private static AdminVerb RootVerb(string verb, Func<AdminFacts, OperationFacts, Operation> create) =>
        new(Noun, verb, AdminRight.Root, f => AdminVerdict.Run(facts => create(f, facts)));

    private static AdminVerdict? Validate(AdminFacts f)
    {
        var limit = HistoryAllowance.Parse(f.Option("limit"));
        if (f.Has("limit") && limit is not { Percent: <= 100 })
            return Invalid("limit", "a size such as 500G, or a share of the disks such as 25%");
        if (
            limit?.Percent > 0
            && Levels.Require(Levels.SafeDefaultsFormat, f.Format, "a limit in percent") is { } early
        )
            return AdminVerdict.Refuse(early);
        if (f.Has("lock") && ParseLock(f.Option("lock")) is null)
            return Invalid("lock", LockSyntax);
        return ReservedIdLimits.ReachVirtualIds(f.Instance)
            ? AdminVerdict.Refuse(Errno.NotSupported, "'ns reserve-ids' has used the range of ids that snapshots need")
            : null;

        AdminVerdict Invalid(string option, string expected) =>
            AdminVerdict.Refuse(
                Errno.Invalid,
                $"--{option} must be {expected}, but is '{PlainText.OneLine(f.Option(option))}'"
            );
    }

    /// <summary>Returns the seconds of a lock, or null. A bare number is rejected, as it would mean seconds.</summary>
    public static long? ParseLock(string text) =>
        LongSpan.Parse(text) is { } span && span <= MaxLock && !char.IsDigit(text[^1]) ? (long)span.TotalSeconds : null;

    /// <summary>Changes the snapshot that the second argument names.</summary>
    public static Task<IFinal> ChangeSnapshotAsync(
        TreeOperation operation,
        Func<DirectoryId, TreeSnapshotSettings, TreeSnapshot, Revision> revise,
        string success
    )
    {
        var name = operation.AdminContext.Word(1);
        return ChangeAsync(
            operation,
            (_, mark, tree) =>
                tree.Find(name) is { } snapshot
                    ? revise(mark, tree, snapshot)
                    : Revision.Refuse(Errno.NoEntry, $"has no snapshot '{PlainText.OneLine(name)}'"),
            success
        );
    }

    /// <summary>Changes the settings of a tree whose snapshots are enabled.</summary>
    public static Task<IFinal> ChangeAsync(
        TreeOperation operation,
        Func<InstanceState, DirectoryId, TreeSnapshotSettings, Revision> revise,
        string? success = null
    ) =>
        operation.ChangeAsync(
            (top, now) =>
            {
                var mark = TreeSnapshotTable.Of(now).MarkOf(top.Id);
                var revision = TreeSnapshotTable.Of(now)[mark] is { } tree
                    ? revise(now, mark, tree)
                    : Revision.Refuse(Errno.NoEntry, "is not the top of a tree with snapshots; see 'eos snapshot ls'");
                return revision with { Refusal = revision.Refusal?.At(top.Path) };
            },
            success
        );

    private static async Task<IFinal> EnableAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        var fresh = await operation.AllocateMarkAsync();
        var limit = HistoryAllowance.Parse(f.Option("limit"));
        var defaultPercent = f.Format >= Levels.SafeDefaultsFormat ? TreeSnapshotSettings.DefaultMaxPercent : 0;
        return await operation.ChangeAsync(
            (top, now) =>
            {
                var trees = TreeSnapshotTable.Of(now);
                var mark = trees.MarkOf(top.Id) is { Value: > 0 } known ? known : fresh;
                var tree = trees.Trees.GetValueOrDefault(mark) ?? new(top.Id.Value) { MaxPercent = defaultPercent };
                if (top.SettingsIn(now) is not { IsClosed: true })
                    return top.NoTree;
                if (tree.State == TreeSnapshotState.Ending)
                    return Revision.Refuse(Errno.TryAgain, $"{top.Path}: its snapshots are still being disabled");
                return mark == fresh && trees.Trees.Count >= TreeSnapshotSettings.MaxTrees
                    ? Revision.Refuse(
                        Errno.NoSpace,
                        $"at most {TreeSnapshotSettings.MaxTrees} trees can have snapshots"
                    )
                    : TreeSnapshotTable.Set(
                        mark,
                        tree with
                        {
                            Error = "",
                            MaxBytes = limit?.Bytes ?? tree.MaxBytes,
                            MaxPercent = limit?.Percent ?? tree.MaxPercent,
                        },
                        ""
                    );
            }
        );
    }

    private static Revision Disable(InstanceState now, DirectoryId mark, TreeSnapshotSettings tree) =>
        TreeSnapshotTable.Of(now).CheckRemoval(new(tree.Top)) is { } busy
            ? Revision.Refuse(busy.Why, busy.Text)
            : TreeSnapshotTable.Set(mark, tree with { State = TreeSnapshotState.Ending }, "");

    private static Task<IFinal> SetAllowanceAsync(TreeOperation operation)
    {
        var text = operation.AdminContext.Word(1);
        var allowance = HistoryAllowance.Parse(text);
        return ChangeAsync(operation, (_, mark, tree) =>
            allowance is null && text != "off"
                ? Revision.Refuse(
                    Errno.Invalid,
                    "the allowance must be a size such as 50G, a share of the quota up to "
                        + $"{HistoryAllowance.MaxPercent}%, or 'off', but is '{PlainText.OneLine(text)}'"
                )
                : TreeSnapshotTable.Set(mark, tree with { Allowance = allowance }, "")
        );
    }

    private static async Task<IFinal> CreateAsync(TreeOperation operation)
    {
        var f = operation.AdminContext;
        var name = f.Request.Arguments.Length > 1 ? f.Word(1) : TreeSnapshot.NameAt(f.Now);
        if (
            name.Length is 0 or > 64
            || name[0] is '.' or '-'
            || !name.All(c => char.IsLetterOrDigit(c) || "@._+-".Contains(c))
        )
            return new Refused(
                f.Request.Head.Op,
                Errno.Invalid,
                $"'{PlainText.OneLine(name)}' is not a valid snapshot name; "
                    + "use 1 to 64 letters, digits and '@._+-', and do not start with '.' or '-'"
            );

        var top = operation.Top?.Id ?? default;
        var trees = TreeSnapshotTable.Of(f.Instance);
        var held = trees[trees.MarkOf(top)] is { HasLimit: true }
            ? await operation.MeasureSpaceAsync(trees.MarkOf(top))
            : default;
        var mirror = MirrorSettings.Of(f.Instance, top) is null
            ? null
            : await operation.ReadAsync<MirrorStatus>(top, TreeRows.Mirror);
        var snapshot = new TreeSnapshot(0, 0, name, f.Now.Seconds)
        {
            LockedUntil = ParseLock(f.Option("lock")) is { } seconds ? f.Now.Seconds + seconds : 0,
            SyncedAt = mirror?.CompleteAt ?? 0,
        };
        return await ChangeAsync(
            operation,
            (now, mark, _) => TreeSnapshotChanges.Create(now, mark, snapshot, held),
            $"success: created {operation.Top?.Path}/{TreeSnapshotSettings.DirectoryName}/{name}"
        );
    }

    private static Task<IFinal> RemoveAsync(TreeOperation operation) =>
        ChangeSnapshotAsync(
            operation,
            (mark, tree, snapshot) =>
            {
                if (snapshot.LockedUntil <= operation.ExpiryTime.Seconds)
                    return TreeSnapshotTable.Set(mark, tree.Without(snapshot), "");

                var isOverdue = snapshot.LockedUntil < operation.AdminContext.Now.Seconds;
                return Revision.Refuse(
                    Errno.NotPermitted,
                    $"the snapshot '{snapshot.Name}' is locked until {TimeOf(snapshot.LockedUntil)}"
                        + (isOverdue ? ", and expiry is paused: see 'eos health'" : "")
                );
            },
            $"success: removed the snapshot {operation.AdminContext.Word(1)} of {operation.Top?.Path}"
        );
}
