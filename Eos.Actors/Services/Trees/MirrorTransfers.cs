using System.Collections.Concurrent;
using Eos.Api;
using Eos.Client;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>A download to a hidden name, which runs while the mirror applies other changes.</summary>
internal sealed record MirrorTransfer(
    TreeName At,
    TreeEntry Entry,
    Instant StartedAt,
    CancellationTokenSource Stop,
    Task Done
);

/// <summary>The pause after a file's download, which doubles while the file keeps changing.</summary>
internal readonly record struct CopyBackoff(Instant CopiedAt, TimeSpan Pause)
{
    public static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1),
        MaxPause = TimeSpan.FromMinutes(2),
        QuietTime = TimeSpan.FromMinutes(1);

    public bool IsDue(Instant now) => now - CopiedAt >= Pause || now < CopiedAt;

    /// <summary>Checks whether the file has been left alone for so long that it starts again without a pause.</summary>
    public bool IsOver(Instant now) => now - CopiedAt > Pause + QuietTime;

    public static CopyBackoff After(CopyBackoff? last, Instant startedAt, Instant now) =>
        last is { } known && !known.IsOver(startedAt)
            ? new(now, known.Pause * 2 < MaxPause ? known.Pause * 2 : MaxPause)
            : new(now, MinPause);
}

/// <summary>Downloads a mirror's files within its rate limit. Large ones are downloaded in the background.</summary>
/// <param name="maxRate">The limit in bytes per second, or 0 for none.</param>
[Deletion(DeletionKind.Exempt, "Removes only its own downloads, which the source still has.")]
internal sealed class MirrorTransfers(
    TreeDependencies dependencies,
    MirrorSource source,
    MirrorProgress progress,
    ulong maxRate
) : IAsyncDisposable
{
    private const int MaxRunning = 32;
    private const ulong LargeBytes = 1 << 20;

    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private readonly OpSource _ops = OpSource.Fresh();
    private readonly Pacer _pacer = new(maxRate, TimeSpan.FromSeconds(1));
    private readonly ConcurrentDictionary<TreeName, MirrorTransfer> _transfers = [];
    private readonly ConcurrentDictionary<TreeName, CopyBackoff> _backoffs = [];
    private readonly Lock _lock = new();

    /// <summary>Whether files are downloaded without pauses, as when a promotion waits for them.</summary>
    public bool IsUrgent { get; set; }

    public bool HasFreeSlot => _transfers.Count(one => !one.Value.Done.IsCompleted) < MaxRunning;

    public static string PathOf(TreeName name) => $"cid:{name.Directory.Value}/{name.Name}";

    public bool IsLarge(TreeEntry file) => file.Size >= LargeBytes || (maxRate > 0 && file.Size > maxRate);

    public bool Has(TreeName name) => _transfers.ContainsKey(name);

    public TreeName NewStagedName(DirectoryId directory) =>
        new(directory, HiddenNames.PartsOf("mirror", MirrorKeys.Digest($"{_ops.Next()}")));

    /// <summary>Returns the waiting names that can make progress now, finished downloads first.</summary>
    public IEnumerable<TreeName> ReadyAmong(IEnumerable<TreeName> waiting)
    {
        var hasSlot = HasFreeSlot;
        return waiting
            .Where(name =>
                _transfers.TryGetValue(name, out var transfer)
                    ? transfer.Done.IsCompleted
                    : (hasSlot || name.Name.Length == 0) && IsDue(name)
            )
            .OrderByDescending(Has)
            .Take(FeedProtocol.MaxNames);
    }

    public async Task DownloadAsync(MirrorJob job, TreeName to, CancellationToken cancel)
    {
        var wanted = job.Wanted!;
        await using var bytes = await source.OpenAsync(job.Source.Directory, wanted, cancel);
        var options = new PutOptions(wanted.Size, Overwrite: false)
        {
            Import = wanted.Properties with { Directory = to.Directory },
            Query = NoOptions.Add("eos.workflow", WorkflowNames.None),
        };
        await dependencies.Client.PutAsync(
            PathOf(to),
            maxRate > 0 ? new PacedStream(bytes, _pacer) { Share = maxRate / MaxRunning } : bytes,
            options,
            cancel: cancel
        );
        progress.Change(status => status with { Files = status.Files + 1, Bytes = status.Bytes + wanted.Size });
    }

    /// <summary>Returns the finished download for a name, which may be of an earlier state of the file.</summary>
    /// <returns>Null if the download runs, has just been started, or has to wait.</returns>
    public async Task<MirrorTransfer?> TakeOrStartAsync(MirrorJob job, CancellationToken cancel)
    {
        if (!_transfers.TryGetValue(job.Source, out var transfer))
        {
            Start(job, cancel);
            return null;
        }

        if (!transfer.Done.IsCompleted)
            return null;
        _backoffs[job.Source] = CopyBackoff.After(
            _backoffs.TryGetValue(job.Source, out var last) ? last : null,
            transfer.StartedAt,
            dependencies.Now
        );
        if (transfer.Done.IsCompletedSuccessfully && transfer.At.Directory == job.Target)
        {
            _transfers.TryRemove(job.Source, out _);
            transfer.Stop.Dispose();
            return transfer;
        }

        await DropAsync(job.Source, transfer);
        if (transfer.Entry.Key == job.Wanted!.Key)
            await transfer.Done;
        return null;
    }

    /// <summary>Ends the downloads that no name waits for, and forgets the files that have stopped changing.</summary>
    public async Task CleanUpAsync()
    {
        foreach (var (name, transfer) in _transfers.Where(one => !progress.IsWaiting(one.Key)))
            await DropAsync(name, transfer);
        foreach (var (name, _) in _backoffs.Where(one => !Has(one.Key) && one.Value.IsOver(dependencies.Now)))
            _backoffs.TryRemove(name, out _);
    }

    public async ValueTask DisposeAsync() =>
        await Task.WhenAll(_transfers.Select(one => DropAsync(one.Key, one.Value)));

    private bool IsDue(TreeName name) =>
        IsUrgent || !_backoffs.TryGetValue(name, out var backoff) || backoff.IsDue(dependencies.Now);

    private void Start(MirrorJob job, CancellationToken cancel)
    {
        lock (_lock)
        {
            // The other names of a file with hard links wait for the first one's download.
            if (!HasFreeSlot || !IsDue(job.Source) || _transfers.Any(one => one.Value.Entry.Key == job.Wanted!.Key))
                return;
            var at = NewStagedName(job.Target);
            var stop = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            var done = DownloadAsync(job, at, stop.Token);
            _transfers[job.Source] = new(at, job.Wanted!, dependencies.Now, stop, done);
        }
    }

    /// <summary>Removes a download. If that fails, the hidden file expires like any unfinished upload.</summary>
    private async Task DropAsync(TreeName name, MirrorTransfer transfer)
    {
        _transfers.TryRemove(name, out _);
        await transfer.Stop.CancelAsync();
        await transfer.Done.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        transfer.Stop.Dispose();
        using var timeout = new CancellationTokenSource(CleanupTimeout);
        await dependencies
            .Client.RemoveAsync(PathOf(transfer.At), forced: true, timeout.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
