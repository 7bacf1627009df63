using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves MinIO's <c>GET BUCKET?events=</c>: the bucket's change feed as one JSON line per event.</summary>
internal sealed class BucketListener(S3Call first, NotificationRule rule, CancellationToken cancel)
{
    private const int MaxPingSeconds = 10;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500),
        LeaseInterval = TimeSpan.FromMinutes(10);

    /// <summary>The events that <c>mc</c> asks for by default, and that are never sent.</summary>
    private static readonly string[] Ignored = ["s3:ObjectAccessed:*", "s3:BucketCreated:*", "s3:BucketRemoved:*"];

    private readonly AccessKeys _keys = new(first.Dependencies);
    private readonly Instant _start = first.Dependencies.Clock.Now;
    private readonly TimeSpan _pingInterval = TimeSpan.FromSeconds(
        Math.Max(1, first.Request.Limit("ping", MaxPingSeconds))
    );
    private S3Call _call = first;
    private Instant _pingedAt = first.Dependencies.Clock.Now;
    private Instant _leasedAt;

    private Instant Now => _call.Dependencies.Clock.Now;

    private EosClient Root => _call.Dependencies.RootClient;

    public static async Task RunAsync(S3Call call)
    {
        var (uid, rule) = (call.Uid ?? throw S3Error.Denied("listening requires an access key"), RuleOf(call.Request));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel, call.Dependencies.Stopping);
        call.Dependencies.Listeners.Add(uid);
        try
        {
            await new BucketListener(call, rule, stop.Token).StreamAsync();
        }
        catch (Exception failure)
            when (failure is OperationCanceledException
                || (failure is EosException or S3Error && call.Response.HasStarted)
            )
        {
            // After a clean end, clients reconnect silently and never learn that they have missed events.
            call.Http.Abort();
        }
        finally
        {
            call.Dependencies.Listeners.Remove(uid);
        }
    }

    /// <exception cref="S3Error">The request names an unsupported event, or none that can occur.</exception>
    public static NotificationRule RuleOf(S3Request request)
    {
        var wanted = (request.Query("events") ?? "").Split(',').Except(Ignored).ToList();
        var supported = NotificationRule.SupportedEvents.Select(name => $"s3:{name}").ToList();
        if (wanted.Count == 0 || wanted.Except(supported).Any())
            throw S3Error.Argument($"the events must be one or more of {string.Join(", ", supported)}");
        var events = wanted.ConvertAll(name => name["s3:".Length..]);
        if (events.Contains(NotificationRule.AllCreated))
            events.AddRange([NotificationRule.Post, NotificationRule.Copy]);
        return new("", "", [.. events], request.Query("prefix") ?? "", request.Query("suffix") ?? "");
    }

    private async Task StreamAsync()
    {
        await AuthorizeAsync();
        using var timer = new PeriodicTimer(PollInterval);
        var cursor = await BeginAsync(timer);
        while (true)
        {
            var page = await (
                _call.Uid is { } uid and not 0
                    ? Root.ReadBucketChangesAsync(_call.Bucket.IdPath, cursor, uid, cancel)
                    : Root.ReadChangesAsync(_call.Bucket.IdPath, cursor, cancel)
            );
            await SendAsync(page.Changes);
            cursor = page.Cursor;
            if (Now - _leasedAt >= LeaseInterval)
                await LeaseFeedAsync();
            if (!page.HasMore)
                await timer.WaitForNextTickAsync(cancel);
        }
    }

    /// <summary>Waits until the bucket has a feed, and returns the cursor from which to read it.</summary>
    private async Task<string> BeginAsync(PeriodicTimer timer)
    {
        var cursor = await TryReadHeadAsync();
        var wasReady = cursor is not null;
        await LeaseFeedAsync();
        while (cursor is null)
        {
            await timer.WaitForNextTickAsync(cancel);
            await PingIfDueAsync();
            await LeaseFeedAsync(); // An earlier feed may have been ending.
            cursor = await TryReadHeadAsync();
        }

        await PingAsync();
        if (!wasReady)
            await SendMissedAsync(cursor);
        return cursor;
    }

    /// <summary>Returns the newest cursor, or null if the feed is not ready.</summary>
    private async Task<string?> TryReadHeadAsync()
    {
        try
        {
            return (await Root.ReadChangesAsync(_call.Bucket.IdPath, "", cancel)).Cursor;
        }
        catch (EosException missing) when (missing.Why is Errno.NotSupported or Errno.TryAgain)
        {
            return null;
        }
    }

    private async Task LeaseFeedAsync()
    {
        await Root.AdministerAsync("tree", "watch", [_call.Bucket.IdPath], null, cancel);
        _leasedAt = Now;
    }

    /// <summary>Sends the objects that were stored while the feed was being prepared.</summary>
    private async Task SendMissedAsync(string cursor)
    {
        for (var from = ""; ; )
        {
            var rows = await ListAsync(rule.Prefix, "", new(from, "", KeyListingOptions.MaxRows, WithVersions: false));
            await SendAsync(
                rows.Where(row => row.File!.Times.Changed >= _start).Select(row => ChangeOf(row.Key, row.File!, cursor))
            );
            if (rows.Count < KeyListingOptions.MaxRows)
                return;
            from = KeyRange.After(rows[^1].Key);
        }
    }

    private TreeChange ChangeOf(string key, FileRecord file, string cursor) =>
        new(
            cursor,
            ChangeKind.Created,
            $"{_call.Bucket.IdPath}/{key}",
            IsDirectory: false,
            file.Id.Value,
            file.Content.Size,
            file.Times.Changed.ToDateTimeOffset()
        )
        {
            ETag = file.Attributes.GetValueOrDefault(ObjectAttributes.ETag, ""),
            DerivedETag = ObjectAttributes.DeriveETag(file),
            Version = file.IsNullVersion() ? "" : file.VersionId(),
        };

    private async Task SendAsync(IEnumerable<TreeChange> changes)
    {
        var events = changes
            .SelectMany(change => S3Event.Of(change, _call.Bucket.IdPath))
            .Where(one => one.NameFor(rule) is not null)
            .ToList();
        if (events.Count > 0)
            await AuthorizeAsync();
        var source = new EventBucket(_call.Dependencies.Settings.Instance, _call.Bucket.Name, _call.Bucket.Owner.Uid);
        foreach (var one in events)
        {
            if (await DescribeAsync(one) is { } described)
                await WriteAsync(described.ToStreamJson(source, rule));
        }

        await PingIfDueAsync();
    }

    /// <summary>Adds the metadata that the caller may read. Returns null if the event is not to be sent.</summary>
    private async Task<S3Event?> DescribeAsync(S3Event one)
    {
        if (_call.Bucket.IsLink && !await MayListAsync(one.Key))
            return null;
        if (!one.IsCreation)
            return one;

        var version = one.Change.Version;
        var file = await ListedMetadata.FindAsync(_call, S3Action.OnObject("Get", one.Key, version), version);

        // Mounts and root:// create an empty file first. The event of its contents follows.
        if (one is { IsFileWrite: true, Change.Size: 0 } && file is { Content.Size: > 0 })
            return null;
        return file?.Id.Value == one.Change.Id ? one with { File = file } : one;
    }

    /// <summary>Checks the folder of a key, because the owner of a linked bucket cannot list every folder.</summary>
    private async Task<bool> MayListAsync(string key)
    {
        try
        {
            await ListAsync(key, "/", new("", "", 1, WithVersions: false));
            return true;
        }
        catch (EosException denied) when (denied.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.NameTooLong)
        {
            return false;
        }
    }

    private Task<List<KeyRow>> ListAsync(string prefix, string delimiter, KeyRange range) =>
        _call.ClientFor(S3Right.READ).ListKeysAsync(_call.Bucket.At(prefix), delimiter, range, cancel);

    /// <summary>Checks the access key and the bucket as they are now, because a stream outlasts permissions.</summary>
    private async Task AuthorizeAsync()
    {
        // The signature in a header is valid for minutes only, whereas a presigned URL names its own end.
        var time = _call.Request.Header("authorization") is null ? Now : _start;
        var signer = await Signer.CheckAsync(_call.Request, time.ToDateTimeOffset(), id =>
            _keys.FindAsync(_call.Http, id, _call.Request.Headers)
        );
        var bucket = await Bucket.FindAsync(_call.Dependencies, _call.Bucket.Name, cancel);
        if (bucket?.Record.Id != _call.Bucket.Record.Id)
            throw Bucket.Missing();

        var users = await _call.Dependencies.Names.ReadAsync();
        _call = (_call with { Signer = signer, RequestedBucket = bucket, Users = users }).For(_call.Action);
        await _call.RequireOwnerAsync(S3Right.READ);
        await ListAsync(rule.Prefix, "/", new("", "", 1, WithVersions: false));
    }

    private async Task PingIfDueAsync()
    {
        if ((Now - _pingedAt).Duration() < _pingInterval)
            return;
        await AuthorizeAsync();
        await PingAsync();
    }

    private Task PingAsync()
    {
        _pingedAt = Now;
        return WriteAsync("""{"Records":null}""");
    }

    private Task WriteAsync(string json)
    {
        _call.SetHeader("Content-Type", "text/event-stream");
        _call.SetHeader("Cache-Control", "no-cache");
        _call.SetHeader("X-Accel-Buffering", "no");
        return _call.Response.WriteAsync($"{json}\n", cancel);
    }
}
