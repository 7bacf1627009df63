using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Workflows;

namespace Eos.Services;

/// <summary>Sends a bucket's events to one webhook in the background, at least once and in order per key.</summary>
/// <remarks>
/// Mounts and <c>root://</c> create an empty file before they write it. The event of an empty file is therefore held
/// back, and dropped if the contents follow. Events show only what the bucket's owner, or its whole team, can see.
/// </remarks>
/// <param name="cursor">The position in the feed at which to begin.</param>
internal sealed class WebhookSender(
    TreeDependencies dependencies,
    DirectoryId bucket,
    string bucketName,
    string webhook,
    string cursor
) : IAsyncDisposable
{
    private const int MaxHeld = 1000;

    private static readonly TimeSpan MinRetryDelay = TimeSpan.FromMilliseconds(200),
        MaxRetryDelay = TimeSpan.FromSeconds(30),
        Timeout = TimeSpan.FromSeconds(10),
        MaxHoldTime = TimeSpan.FromHours(1);

    /// <summary>The time within which a mount reports a file that it keeps open.</summary>
    private static readonly TimeSpan MinHoldTime = OpenStateRules.Grace;

    private readonly string _path = $"cid:{bucket.Value}";
    private readonly CancellationTokenSource _stop = new();
    private readonly List<HeldEvent> _held = [];
    private volatile NotifierStatus _status = new(cursor);
    private string _cursor = cursor;
    private Task _delivery = Task.CompletedTask;
    private Instant _failedAt;
    private TimeSpan _retryDelay = MinRetryDelay;
    private List<NotificationRule> _rules = [];
    private uint _owner;

    /// <summary>The progress so far. Its cursor lies before all held events. Thread-safe.</summary>
    public NotifierStatus Status => _status;

    /// <summary>Starts a delivery if one is needed and none is running.</summary>
    /// <param name="head">The cursor of the feed's last change.</param>
    public async Task PollAsync(string head)
    {
        if (!_delivery.IsCompleted)
            return;
        await Interlocked.Exchange(ref _delivery, Task.CompletedTask); // Rethrows an unexpected exception.
        if ((_cursor != head || _held.Count > 0) && (dependencies.Now - _failedAt).Duration() >= _retryDelay)
            _delivery = DeliverAsync(_stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _delivery.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task DeliverAsync(CancellationToken cancel)
    {
        try
        {
            // The files are checked first, so that the feed has the writes of those that were closed.
            var due = await FindDueAsync(cancel);
            for (var hasMore = true; hasMore; )
                hasMore = await DeliverPageAsync(cancel);
            foreach (var held in due.Where(_held.Contains))
                await ReleaseAsync(held, cancel);
            Advance(_cursor);
            _retryDelay = MinRetryDelay;
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            _cursor = FeedProtocol.Oldest;
            _status = _status with { Cursor = _cursor, LostAt = dependencies.Now.Seconds };
        }
        catch (Exception failure)
            when (failure is EosException or HttpRequestException or OperationCanceledException
                && !cancel.IsCancellationRequested
            )
        {
            var reason = failure is OperationCanceledException ? "no response" : ErrorText.Of(failure);
            _status = _status.WithError($"webhook {webhook}: {reason}", dependencies.Now);
            _failedAt = dependencies.Now;
            _retryDelay = TimeSpan.FromTicks(Math.Min(MaxRetryDelay.Ticks, _retryDelay.Ticks * 5 / 4));
        }
    }

    /// <summary>Returns the held events whose files are unlikely to get contents.</summary>
    private async Task<List<HeldEvent>> FindDueAsync(CancellationToken cancel)
    {
        var due = new List<HeldEvent>();
        foreach (var held in _held)
        {
            var age = (dependencies.Now - held.Since).Duration();
            var file = new FileId(held.Event.Change.Id);
            if (
                age > MaxHoldTime
                || (age > MinHoldTime && !await dependencies.RunAsync(steps => steps.IsOpenAsync(file), cancel))
            )
                due.Add(held);
        }
        return due;
    }

    /// <returns>Whether the feed has more changes.</returns>
    private async Task<bool> DeliverPageAsync(CancellationToken cancel)
    {
        var page = await dependencies.Client.ReadBucketChangesAsync(_path, _cursor, TeamBuckets.GuestUid, cancel);

        // The rules are read after the changes, so they are at least as new.
        var record = await dependencies.RunAsync(steps => steps.FindAsync(bucket), cancel);
        _rules = NotificationRule.AllOf(record).FindAll(rule => rule.Webhook == webhook);
        _owner = record?.Owner.Uid ?? 0;

        foreach (var changes in page.Changes.GroupBy(change => change.Cursor))
        {
            foreach (var one in changes.SelectMany(change => S3Event.Of(change, _path)))
                await SendOrHoldAsync(one, cancel);
            Advance(changes.Key);
        }
        _cursor = page.Cursor;
        return page.HasMore;
    }

    private async Task SendOrHoldAsync(S3Event next, CancellationToken cancel)
    {
        if (_held.Find(held => held.Event.Key == next.Key) is { } earlier)
        {
            if (next.IsFileWrite)
                _held.Remove(earlier);
            else
                await ReleaseAsync(earlier, cancel);
        }

        if (next is not { IsFileWrite: true, Change.Size: 0 } || _held.Count >= MaxHeld)
            await SendAsync(next, cancel);
        else if (_rules.Exists(rule => next.NameFor(rule) is not null))
            _held.Add(new(next, _cursor, dependencies.Now));
    }

    private async Task ReleaseAsync(HeldEvent held, CancellationToken cancel)
    {
        await SendAsync(held.Event, cancel);
        _held.Remove(held);
    }

    /// <summary>Posts an event for each matching rule, unless the administrator has removed the webhook.</summary>
    private async Task SendAsync(S3Event one, CancellationToken cancel)
    {
        var instance = dependencies.Instance;
        if (instance[NotificationSettings.WebhookSection, webhook] is not { } url)
            return;

        var target = new WorkflowAction.Notice("http", url, 0, "")
        {
            Timeout = Timeout,
            Token = instance[NotificationSettings.TokenSection, webhook],
        };
        var rules = _rules.FindAll(rule => one.NameFor(rule) is not null);
        var file =
            rules.Count > 0 && one.IsCreation
                ? await dependencies.RunAsync(steps => steps.FindObjectAsync(bucket, new(one.Change.Id)), cancel)
                : null;
        foreach (var rule in rules)
        {
            var json = (one with { File = file }).ToJson(new(dependencies.InstanceName, bucketName, _owner), rule);
            await WorkflowNotifier.SendAsync(target, json, cancel);
        }
    }

    private void Advance(string to)
    {
        _cursor = to;
        _status = new(_held is [var first, ..] ? first.CursorBefore : to) { LostAt = _status.LostAt };
    }

    private sealed record HeldEvent(S3Event Event, string CursorBefore, Instant Since);
}
