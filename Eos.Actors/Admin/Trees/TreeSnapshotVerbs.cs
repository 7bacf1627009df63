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
        Verb("schedule", operation =>
            ChangeAsync(operation, (_, mark, tree) => Schedule(operation.AdminContext, mark, tree))
        ),
        Verb("create", CreateAsync),
        Verb("rm", RemoveAsync),
        TreeOperation.Verb(Noun, "ls", ListAsync, AdminRight.Administrator),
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
        new(Noun, "apply", AdminRight.Everybody, f =>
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

    private static AdminVerdict? Validate(AdminFacts f)
    {
        if (f.Format < Levels.SnapshotsFormat)
            return AdminVerdict.Refuse(Errno.NotSupported, "snapshots need 'eos upgrade finish' first");
        if (f.Has("limit") && ByteCount.Parse(f.Option("limit")) is null)
            return Invalid("limit", "a size such as 500G");
        // A bare number would be seconds, which is never what a lock is meant to be.
        if (
            f.Has("lock")
            && (
                LongSpan.Parse(f.Option("lock")) is not { } span || span > MaxLock || char.IsDigit(f.Option("lock")[^1])
            )
        )
            return Invalid("lock", "a duration such as 12h or 7d, up to 10y");
        return ReservedIdLimits.ReachVirtualIds(f.Instance)
            ? AdminVerdict.Refuse(Errno.NotSupported, "'ns reserve-ids' has used the range of ids that snapshots need")
            : null;

        AdminVerdict Invalid(string option, string expected) =>
            AdminVerdict.Refuse(
                Errno.Invalid,
                $"--{option} must be {expected}, but is '{PlainText.OneLine(f.Option(option))}'"
            );
    }

    private static long LockSecondsOf(AdminFacts f) => (long)(LongSpan.Parse(f.Option("lock")) ?? default).TotalSeconds;

    /// <summary>Changes the settings of a tree whose snapshots are enabled.</summary>
    private static Task<IFinal> ChangeAsync(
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
        var (f, fresh) = (operation.AdminContext, await operation.AllocateMarkAsync());
        return await operation.ChangeAsync(
            (top, now) =>
            {
                var trees = TreeSnapshotTable.Of(now);
                var mark = trees.MarkOf(top.Id) is { Value: > 0 } known ? known : fresh;
                var tree = trees.Trees.GetValueOrDefault(mark) ?? new(top.Id.Value);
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
                            MaxBytes = ByteCount.Parse(f.Option("limit")) ?? tree.MaxBytes,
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

    private static Revision Schedule(AdminFacts f, DirectoryId mark, TreeSnapshotSettings tree)
    {
        var (schedule, error) = TreeSnapshotSchedule.Parse(f.Request.Arguments[1..]);
        if (error is not null)
            return Revision.Refuse(error.Why, error.Text);

        schedule = schedule with { LockSeconds = LockSecondsOf(f) };
        var needed = schedule.Capacity + tree.Snapshots.Count(snapshot => !snapshot.IsScheduled);
        return needed > TreeSnapshotSettings.MaxSnapshots
            ? Revision.Refuse(
                Errno.Invalid,
                $"the schedule, its lock and the manual snapshots would keep up to {needed} snapshots, "
                    + $"but the limit is {TreeSnapshotSettings.MaxSnapshots}"
            )
            : TreeSnapshotTable.Set(
                mark,
                tree with
                {
                    Schedule = schedule,
                    ScheduledAt = tree.Schedule.Capacity == 0 ? 0 : tree.ScheduledAt,
                },
                ""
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
        var held = trees[trees.MarkOf(top)] is { MaxBytes: > 0 }
            ? await operation.MeasurePreservedAsync(trees.MarkOf(top))
            : default;
        var mirror = MirrorSettings.Of(f.Instance, top) is null
            ? null
            : await operation.ReadAsync<MirrorStatus>(top, TreeRows.Mirror);
        var snapshot = new TreeSnapshot(0, 0, name, f.Now.Seconds)
        {
            LockedUntil = f.Has("lock") ? f.Now.Seconds + LockSecondsOf(f) : 0,
            SyncedAt = mirror?.CompleteAt ?? 0,
        };
        return await ChangeAsync(
            operation,
            (now, mark, _) => TreeSnapshotChanges.Create(now, mark, snapshot, held.Bytes),
            $"success: created {operation.Top?.Path}/{TreeSnapshotSettings.DirectoryName}/{name}"
        );
    }

    private static Task<IFinal> RemoveAsync(TreeOperation operation)
    {
        var name = operation.AdminContext.Word(1);
        return ChangeAsync(
            operation,
            (_, mark, tree) =>
                tree.Find(name) switch
                {
                    null => Revision.Refuse(Errno.NoEntry, $"has no snapshot '{PlainText.OneLine(name)}'"),
                    var locked when locked.LockedUntil > operation.ExpiryTime.Seconds => Revision.Refuse(
                        Errno.NotPermitted,
                        $"the snapshot '{name}' is locked until {TimeOf(locked.LockedUntil)}"
                            + (
                                locked.LockedUntil < operation.AdminContext.Now.Seconds
                                    ? ", and expiry is paused: see 'eos health'"
                                    : ""
                            )
                    ),
                    var snapshot => TreeSnapshotTable.Set(mark, tree.Without(snapshot), ""),
                },
            $"success: removed the snapshot {name} of {operation.Top?.Path}"
        );
    }

    private static async Task<IFinal> ListAsync(TreeOperation operation)
    {
        var (trees, snapshots) = (new List<AdminRecord>(), new List<AdminRecord>());
        foreach (var (mark, tree) in TreeSnapshotTable.Of(operation.AdminContext.Instance).Trees)
        {
            if (operation.Top is { } top && tree.Top != top.Id.Value && tree.Top != top.EnclosingTree.Value)
                continue;

            var (path, held) = (
                await operation.PathOfAsync(new(tree.Top)),
                await operation.MeasurePreservedAsync(mark)
            );
            trees.Add(
                AdminRecord
                    .Empty.Add("path", path)
                    .Add("state", tree.Error.Length > 0 ? "failed" : $"{tree.State}".ToLowerInvariant())
                    .Add("schedule", $"{tree.Schedule}")
                    .Add("lock.seconds", (ulong)tree.Schedule.LockSeconds)
                    .Add("snapshots", (ulong)tree.Snapshots.Length)
                    .Add("held.files", held.Files)
                    .Add("held.bytes", held.Bytes)
                    .Add("limit", tree.MaxBytes)
                    .Add("error", tree.Error)
            );
            snapshots.AddRange(
                tree.Snapshots.Select(snapshot =>
                    AdminRecord
                        .Empty.Add("tree", path)
                        .Add("name", snapshot.Name)
                        .Add("created", TimeOf(snapshot.CreatedAt))
                        .Add("kind", snapshot.IsScheduled ? "scheduled" : "manual")
                        .Add("locked", TimeOf(snapshot.LockedUntil))
                        .Add("synced", TimeOf(snapshot.SyncedAt))
                )
            );
        }

        return operation.Answer(trees.Concat(snapshots));
    }
}
