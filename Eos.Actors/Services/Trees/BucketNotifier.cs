using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>
/// Runs a <see cref="WebhookSender"/> for each webhook of a bucket, so that none waits for another, and stores their
/// progress.
/// </summary>
internal sealed class BucketNotifier(TreeDependencies dependencies, DirectoryId bucket, string name) : ITreeWorker
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(200),
        MaxPause = TimeSpan.FromSeconds(2);

    private readonly byte[] _key = TreeRows.Key(bucket, TreeRows.Notifier);
    private readonly string _path = $"cid:{bucket.Value}";
    private readonly Dictionary<string, WebhookSender> _senders = [];
    private NotifierStatus? _stored;
    private TimeSpan _pause = MinPause;

    /// <summary>The feed's last cursor before the rules were last read, at which a new webhook begins.</summary>
    private string? _head;

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        var status = _stored ??= await dependencies.ReadAsync<NotifierStatus>(_key) ?? new("");
        var before = _head;
        try
        {
            await PollSendersAsync(status, cancel);
            status = Summarize(status);
        }
        catch (EosException failure)
        {
            status = status.WithError(failure.Message, dependencies.Now);
        }

        var hasChanged = !ServiceRows.Encode(status).AsSpan().SequenceEqual(ServiceRows.Encode(_stored));
        if (hasChanged)
            await dependencies.WriteAsync(TreeDependencies.Set(_key, status));
        _stored = status;
        return _pause =
            hasChanged || _head != before
                ? MinPause
                : TimeSpan.FromTicks(Math.Min(MaxPause.Ticks, _pause.Ticks * 5 / 4));
    }

    /// <summary>Deletes the cursors if notifications were disabled, so that re-enabling them skips the gap.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var sender in _senders.Values)
            await sender.DisposeAsync();
        if (dependencies.Instance[NotificationSettings.BucketSection, TreeSettings.KeyOf(bucket)] is null)
            await dependencies.WriteAsync(TreeDependencies.Delete(TreeRows.Index, _key));
    }

    private async Task PollSendersAsync(NotifierStatus stored, CancellationToken cancel)
    {
        var record = await FindBucketAsync(cancel);
        if (record is null || dependencies.TreeOf(record.Tree) is not { IsEnding: false })
            await dependencies.Client.AdministerAsync(
                "tree",
                "notify",
                [_path, record is null ? "" : name],
                null,
                cancel
            );

        var head = (await dependencies.Client.ReadChangesAsync(_path, "", cancel)).Cursor;
        if (head != _head)
            record = await FindBucketAsync(cancel); // A rule may be older than the latest changes.
        var wanted = NotificationRule.AllOf(record).Select(rule => rule.Webhook).ToHashSet();
        foreach (var (webhook, sender) in _senders.Where(one => !wanted.Contains(one.Key)).ToList())
        {
            _senders.Remove(webhook);
            await sender.DisposeAsync();
        }

        var start = _head ?? (stored.Cursor.Length > 0 ? stored.Cursor : head);
        foreach (var webhook in wanted.Except(_senders.Keys).ToList())
        {
            var cursor = stored.Webhooks?.GetValueOrDefault(webhook) ?? start;
            _senders[webhook] = new WebhookSender(dependencies, bucket, name, webhook, cursor);
        }

        _head = head;
        foreach (var sender in _senders.Values)
            await sender.PollAsync(head);
    }

    private Task<DirectoryRecord?> FindBucketAsync(CancellationToken cancel) =>
        dependencies.RunAsync(steps => steps.FindAsync(bucket), cancel);

    private NotifierStatus Summarize(NotifierStatus stored)
    {
        var all = _senders.ToDictionary(one => one.Key, one => one.Value.Status);
        var failing = all.Values.Where(one => one.FailingSince > 0).MinBy(one => one.FailingSince);
        return new(all.Values.Select(one => one.Cursor).MinBy(PositionOf) ?? _head!)
        {
            Webhooks = all.Count > 1 ? all.ToDictionary(one => one.Key, one => one.Value.Cursor) : null,
            Error = failing?.Error ?? "",
            FailingSince = failing?.FailingSince ?? 0,
            LostAt = all.Values.Append(stored).Max(one => one.LostAt),
        };
    }

    private static long PositionOf(string cursor) =>
        cursor.Split('-') is [_, var number] ? long.Parse(number, CultureInfo.InvariantCulture) : -1;
}
