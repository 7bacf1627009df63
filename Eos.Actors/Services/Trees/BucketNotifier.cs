using System.Globalization;
using System.Text.Json;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Operations;
using Eos.Workflows;

namespace Eos.Services;

/// <summary>Sends a bucket's changes to its webhooks, in order and at least once, without blocking writers.</summary>
internal sealed class BucketNotifier(TreeDependencies dependencies, DirectoryId bucket, string name) : ITreeWorker
{
    private static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(200),
        MaxIdlePause = TimeSpan.FromSeconds(2),
        MaxFailurePause = TimeSpan.FromSeconds(30),
        Timeout = TimeSpan.FromSeconds(10);

    private readonly byte[] _key = TreeRows.Key(bucket, TreeRows.Notifier);
    private readonly string _path = $"cid:{bucket.Value}";
    private NotifierStatus? _stored;
    private TimeSpan _pause = MinPause;

    public async Task<TimeSpan> RunRoundAsync(CancellationToken cancel)
    {
        var status = _stored ??= await dependencies.ReadAsync<NotifierStatus>(_key) ?? new("");
        var isIdle = true;
        try
        {
            var record = await dependencies.RunAsync(steps => steps.FindAsync(bucket), cancel);
            if (record is null || dependencies.TreeOf(record.Tree) is not { IsEnding: false })
                await dependencies.Client.AdministerAsync(
                    "tree",
                    "notify",
                    [_path, record is null ? "" : name],
                    null,
                    cancel
                );
            var page = await dependencies.Client.ReadChangesAsync(_path, status.Cursor, cancel);
            var rules = record?.Attributes.GetValueOrDefault(ObjectAttributes.Notifications) is { } text
                ? NotificationRule.Parse(text)
                : [];
            foreach (var change in page.Changes)
            {
                await SendAsync(change, rules, cancel);
                status = status with
                {
                    Cursor =
                        page.Changes.LastOrDefault(one => one.Cursor == change.Cursor) == change
                            ? change.Cursor
                            : status.Cursor,
                };
            }

            (status, isIdle) = (
                status with
                {
                    Cursor = page.Cursor,
                    Error = "",
                    FailingSince = 0,
                },
                page.Cursor == _stored.Cursor
            );
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            status = status with { Cursor = FeedProtocol.Oldest, LostAt = dependencies.Now.Seconds };
        }
        catch (Exception failure)
            when (failure is EosException or HttpRequestException or OperationCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            status = status with
            {
                Error = failure is OperationCanceledException ? "a webhook does not respond" : ErrorText.Of(failure),
                FailingSince = status.FailingSince > 0 ? status.FailingSince : dependencies.Now.Seconds,
            };
        }

        if (status != _stored)
            await dependencies.WriteAsync(TreeDependencies.Set(_key, status));
        _stored = status;
        var max = status is { Error.Length: > 0, Cursor.Length: > 0 } ? MaxFailurePause : MaxIdlePause;
        _pause = isIdle ? TimeSpan.FromTicks(Math.Min(max.Ticks, _pause.Ticks * 5 / 4)) : MinPause;
        return isIdle ? _pause : TimeSpan.Zero;
    }

    /// <summary>Deletes the cursor if notifications were disabled, so that re-enabling them skips the gap.</summary>
    public async ValueTask DisposeAsync()
    {
        if (dependencies.Instance[NotificationSettings.BucketSection, TreeSettings.KeyOf(bucket)] is null)
            await dependencies.WriteAsync(TreeDependencies.Delete(TreeRows.Index, _key));
    }

    private async Task SendAsync(TreeChange change, List<NotificationRule> rules, CancellationToken cancel)
    {
        var created = change.ETag.Contains('-', StringComparison.Ordinal)
            ? NotificationRule.Completed
            : NotificationRule.Put;
        (string Name, string Path)[] events = change switch
        {
            { IsDirectory: true } or { Effect: KeyEffect.NoObject } => [],
            { Effect: KeyEffect.Marked } => [(NotificationRule.Marked, change.Path)],
            { Effect: KeyEffect.Reverted } => [(NotificationRule.Deleted, change.Path)],
            { Kind: ChangeKind.Created or ChangeKind.Written } => [(created, change.Path)],
            { Kind: ChangeKind.Removed } => [(NotificationRule.Deleted, change.Path)],
            { Kind: ChangeKind.Renamed } when change.From != change.Path =>
            [
                (change.Version.Length > 0 ? NotificationRule.Marked : NotificationRule.Deleted, change.From),
                (created, change.Path),
            ],
            _ => [],
        };
        foreach (var (kind, path) in events)
        {
            var key = path[(_path.Length + 1)..];
            foreach (var rule in rules.Where(rule => rule.Matches(kind, key)))
            {
                // Skip a webhook that the administrator has removed, so that it doesn't block the others.
                if (dependencies.Instance[NotificationSettings.WebhookSection, rule.Webhook] is not { } url)
                    continue;
                using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
                limit.CancelAfter(Timeout);
                await WorkflowNotifier.SendAsync(
                    new("http", url, 0, "") { Timeout = Timeout },
                    JsonOf(kind, key, path == change.Path ? change : change with { Version = "" }, rule),
                    limit.Token
                );
            }
        }
    }

    /// <summary>Formats a change as an S3 event message, version 2.1.</summary>
    private string JsonOf(string kind, string key, TreeChange change, NotificationRule rule)
    {
        var number = ulong.Parse(change.Cursor.Split('-')[1], CultureInfo.InvariantCulture);
        var described = new Dictionary<string, object>
        {
            ["key"] = Uri.EscapeDataString(key).Replace("%2F", "/").Replace("%20", "+"),
            ["sequencer"] = $"{number:X16}",
        };
        if (kind is NotificationRule.Put or NotificationRule.Completed)
            described["size"] = change.Size;
        if (described.ContainsKey("size") && change.ETag.Length > 0)
            described["eTag"] = change.ETag.Trim('"');
        if (change.Version.Length > 0)
            described["versionId"] = change.Version;
        var record = new
        {
            eventVersion = "2.1",
            eventSource = "aws:s3",
            awsRegion = "",
            eventTime = change.Time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture),
            eventName = kind,
            s3 = new
            {
                s3SchemaVersion = "1.0",
                configurationId = rule.Id,
                bucket = new { name, arn = $"arn:aws:s3:::{name}" },
                @object = described,
            },
        };
        return JsonSerializer.Serialize(new { Records = new[] { record } });
    }
}
