using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>tree add|ls|rm</c>, <c>webhook add|ls|rm</c>, and <c>tree notify|watch</c>, with which S3 gets
/// the feed of a bucket for its notifications and listeners.
/// </summary>
internal static class TreeVerbs
{
    private const int MaxWebhookName = 64,
        MaxUrl = 2000,
        MaxToken = 4000,
        WatchSeconds = 3600;

    public static readonly AdminVerb[] All =
    [
        TreeOperation.Verb("tree", "add", AddAsync),
        TreeOperation.Verb("tree", "rm", RemoveAsync),
        TreeOperation.Verb("tree", "notify", NotifyAsync),
        TreeOperation.Verb("tree", "watch", WatchAsync),
        TreeOperation.Verb("tree", "ls", ListAsync, AdminRight.Administrator),
        new("webhook", "add", AdminRight.Root, f => ValidateToken(f) ?? AddWebhook(f)),
        new("webhook", "rm", AdminRight.Root, f =>
            AdminVerdict.Change(
                now =>
                    now[NotificationSettings.WebhookSection, f.Word(0)] is null
                        ? Revision.Refuse(Errno.NoEntry, $"there is no webhook '{f.Word(0)}'")
                        : Revision
                            .Remove(NotificationSettings.WebhookSection, f.Word(0))
                            .And(NotificationSettings.TokenSection, f.Word(0), null),
                $"success: removed the webhook {f.Word(0)}"
            )
        ),
        new("webhook", "ls", AdminRight.Root, f =>
            AdminVerdict.Rows(
                f.Instance.Section(NotificationSettings.WebhookSection)
                    .Select(one =>
                        AdminRecord
                            .Empty.Add("name", one.Key)
                            .Add("arn", NotificationRule.ArnOf(one.Key))
                            .Add("url", one.Value)
                    )
            )
        ),
    ];

    /// <summary>Creates a tree, or closes a notification-only tree so that renames cannot cross its border.</summary>
    public static Revision Add(TreeTop top, InstanceState now) =>
        top.SettingsIn(now) switch
        {
            { IsEnding: true } => Revision.Refuse(
                Errno.TryAgain,
                $"{top.Path}: its earlier tree is still being removed"
            ),
            { IsOpen: true } open => top.Set(open with { IsOpen = false, IsReady = false, WatchedUntil = 0 }),
            { } => Revision.None,
            _ when (top with { Id = top.EnclosingTree }).SettingsIn(now) is { } outer => RejectNesting(top, outer),
            _ when top.HasProc => Revision.Refuse(
                Errno.Invalid,
                $"{top.Path}: a tree cannot be inside the instance's proc directory, or above the instance's own"
            ),
            _ when now.Section(TreeSettings.Section).Count >= TreeSettings.MaxTrees => Revision.Refuse(
                Errno.NoSpace,
                $"an instance can have at most {TreeSettings.MaxTrees} trees"
            ),
            _ => top.Set(new(TreeState.Writable) { Number = now.Changes + 1 }),
        };

    /// <summary>Creates an open tree for a bucket's listeners, or extends the lease of the one that it is in.</summary>
    /// <remarks>Any user can listen, so half of the trees are left for other purposes.</remarks>
    public static Revision Watch(TreeTop top, InstanceState now, Instant time)
    {
        var until = time.Seconds + WatchSeconds;
        var holder = top.SettingsIn(now) is null ? top with { Id = top.EnclosingTree } : top;
        return holder.SettingsIn(now) switch
        {
            { IsOpen: true, IsEnding: false } open when open.WatchedUntil < until - (WatchSeconds / 2) => holder.Set(
                open with
                {
                    WatchedUntil = until,
                }
            ),
            { } => Revision.None,
            _ when now.Section(TreeSettings.Section).Count >= TreeSettings.MaxTrees / 2 => Revision.Refuse(
                Errno.TryAgain,
                "too many buckets have listeners or notifications"
            ),
            _ when Add(top, now) is { Refusal: not null } refused => refused,
            _ => top.Set(
                new(TreeState.Writable)
                {
                    Number = now.Changes + 1,
                    IsOpen = true,
                    WatchedUntil = until,
                }
            ),
        };
    }

    private static Task<IFinal> WatchAsync(TreeOperation operation) =>
        operation.ChangeAsync((top, now) => Watch(top, now, operation.AdminContext.Now));

    private static async Task<IFinal> AddAsync(TreeOperation operation)
    {
        var outer = operation.Top is { EnclosingTree: { Value: > 0 } id } ? await operation.PathOfAsync(id) : "";
        return await operation.ChangeAsync(
            (top, now) =>
                top.SettingsIn(now) is { IsUnread: true, IsClosed: true } tree
                && !operation.AdminContext.Has("snapshots")
                    ? top.Set(tree with { IsUnread = false })
                    : Add(top with { EnclosingPath = outer }, now)
        );
    }

    private static Revision RejectNesting(TreeTop top, TreeSettings outer) =>
        Revision.Refuse(
            Errno.Invalid,
            outer.IsOpen
                ? $"{top.Path}: is inside a tree or a bucket with notifications; see 'eos tree ls'"
                : $"{top.Path}: is inside a tree, and trees do not nest; use the feed and the snapshots of "
                    + $"{top.EnclosingPath}, or remove them with 'eos tree rm --snapshots {top.EnclosingPath}'"
        );

    private static Task<IFinal> RemoveAsync(TreeOperation operation) =>
        operation.ChangeAsync(
            (top, now) =>
            {
                if (top.SettingsIn(now) is not { } tree)
                    return top.NoTree;
                if (now[MirrorSettings.Section, top.Key] is not null)
                    return Revision.Refuse(Errno.Busy, $"{top.Path}: is mirrored; run 'eos mirror rm' first");

                var trees = TreeSnapshotTable.Of(now);
                var mark = trees.MarkOf(top.Id);
                if (
                    trees[mark] is { HasSchedule: true } or { Snapshots.IsEmpty: false }
                    && !operation.AdminContext.Has("snapshots")
                )
                    return Revision.Refuse(
                        Errno.Busy,
                        $"{top.Path}: has snapshots or a schedule; add --snapshots to remove them too"
                    );

                var removal = TreeSnapshotChanges.RemoveAll(now, mark, operation.ExpiryTime);
                return removal.Refusal is { } locked
                    ? Revision.Refuse(locked.At(top.Path))
                    : removal.And(TreeSettings.Section, top.Key, $"{End(top, tree, now)}");
            }
        );

    /// <summary>Ends a tree. A bucket with notifications keeps its change feed.</summary>
    private static TreeSettings End(TreeTop top, TreeSettings tree, InstanceState now) =>
        tree with
        {
            State = TreeState.Writable,
            IsOpen = true,
            WatchedUntil = 0,
            IsEnding = now[NotificationSettings.BucketSection, top.Key] is null,
        };

    /// <summary>
    /// Enables notifications for the bucket in the second argument, or disables them if it is empty. Callers retry
    /// until <c>ready</c>.
    /// </summary>
    private static async Task<IFinal> NotifyAsync(TreeOperation operation)
    {
        var name = operation.AdminContext.Word(1);
        var changed = await operation.ChangeAsync(
            (top, now) =>
            {
                var tree = top.SettingsIn(now);
                var revision =
                    name.Length == 0
                        ? tree is { IsOpen: true, WatchedUntil: 0 }
                            ? top.Set(tree with { IsEnding = true })
                            : Revision.None
                        : (
                            tree is not null
                            || now[TreeSettings.Section, TreeSettings.KeyOf(top.EnclosingTree)] is not null
                        )
                            ? Revision.None
                            : Add(top, now) is { Refusal: not null } refused
                                ? refused
                                : top.Set(new(TreeState.Writable) { Number = now.Changes + 1, IsOpen = true });
                return revision.And(NotificationSettings.BucketSection, top.Key, name.Length == 0 ? null : name);
            }
        );
        if (changed is not Report report)
            return changed;
        var cursor = (await operation.ReadAsync<NotifierStatus>(operation.Top!.Id, TreeRows.Notifier))?.Cursor ?? "";
        return report with
        {
            Records = [AdminRecord.Empty.Add("ready", cursor.Length > 0 == name.Length > 0 ? 1ul : 0)],
        };
    }

    private static async Task<IFinal> ListAsync(TreeOperation operation)
    {
        var records = new List<AdminRecord>();
        foreach (var (id, path, tree) in await operation.ListAsync())
        {
            var error =
                await operation.ReadAsync<KeeperStatus>(id, TreeRows.Keeper) is { } kept && kept.Number == tree.Number
                    ? kept.Error
                    : "";
            var state =
                tree.IsEnding ? "ending"
                : tree.IsReady ? "ready"
                : error.Length > 0 ? "failed"
                : "marking";
            records.Add(
                AdminRecord
                    .Empty.Add("path", path)
                    .Add("state", state)
                    .Add("access", $"{tree.State}".ToLowerInvariant())
                    .Add("border", tree.IsOpen ? "open" : "closed")
                    .Add("error", error)
            );
        }

        return operation.Answer(records);
    }

    private static AdminVerdict? ValidateToken(AdminFacts f)
    {
        if (!f.Has("token"))
            return null;
        return f.Option("token") is { Length: > 0 and <= MaxToken } token && token.All(c => c is > ' ' and <= '~')
            ? null
            : AdminVerdict.Refuse(
                Errno.Invalid,
                $"the token must consist of 1 to {MaxToken} printable ASCII characters, without spaces or 'Bearer'"
            );
    }

    /// <summary>Adds or replaces a webhook. An earlier token is dropped, so that it never goes to a new URL.</summary>
    private static AdminVerdict AddWebhook(AdminFacts f)
    {
        var name = f.Word(0);
        var url = f.Word(1);
        var token = f.Has("token") ? f.Option("token") : null;
        if (
            name.Length is 0 or > MaxWebhookName
            || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '-' or '_')
        )
            return AdminVerdict.Refuse(
                Errno.Invalid,
                $"a webhook name must consist of 1 to {MaxWebhookName} letters, digits, '-' and '_'"
            );
        return
            url.Length <= MaxUrl
            && Uri.TryCreate(url, UriKind.Absolute, out var parsed)
            && parsed is { Scheme: "http" or "https", UserInfo: "" }
            ? AdminVerdict.Change(
                _ =>
                    Revision
                        .Set(NotificationSettings.WebhookSection, name, parsed.AbsoluteUri)
                        .And(NotificationSettings.TokenSection, name, token) with
                    {
                        Note = $"webhook add {name}",
                    },
                $"success: buckets can notify {NotificationRule.ArnOf(name)}"
            )
            : AdminVerdict.Refuse(
                Errno.Invalid,
                $"the URL must start with http:// or https://, contain no user name, and have at most {MaxUrl} characters"
            );
    }
}
