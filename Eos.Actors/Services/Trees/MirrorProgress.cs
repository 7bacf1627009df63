using System.Collections.Concurrent;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>A mirror's stored state: its status, its failures, and the map from source to local directories.</summary>
internal sealed class MirrorProgress(TreeDependencies dependencies, DirectoryId top, MirrorStatus status)
{
    /// <summary>The pseudo name that stands for a directory's listing.</summary>
    public const string Listing = AppliedChanges.Listing;

    /// <summary>The error of a name that has not failed, but waits for its download or its turn.</summary>
    public const string Waits = "";

    /// <summary>The max number of failed entries. More indicate a general problem, and the cursor stops.</summary>
    private const int MaxFailures = 10_000;

    private readonly ConcurrentDictionary<TreeName, string> _failures = [];
    private readonly ConcurrentDictionary<TreeName, long> _waitingSince = [];
    private readonly Lock _lock = new();
    private MirrorStatus? _stored;

    public MirrorStatus Status { get; private set; } = status;

    public MirrorDetails Details => Status.Details ?? new();

    public List<TreeName> Failures => [.. _failures.Where(one => one.Value != Waits).Select(one => one.Key)];

    public ICollection<TreeName> Waiting => _waitingSince.Keys;

    /// <summary>The Unix time of the oldest change that waits, or null if none does.</summary>
    public long? WaitingSince => _waitingSince.Min(one => (long?)one.Value);

    public bool CanRecordMoreFailures => _failures.Count < MaxFailures / 2;

    /// <summary>Whether the first walk is unfinished, so a local-only entry may be the only copy.</summary>
    public bool IsReconciling => Status.CompleteWalk < Status.FirstWalk;

    public static async Task<MirrorProgress> OpenAsync(TreeDependencies parts, DirectoryId top, ulong number)
    {
        var stored = await parts.ReadAsync<MirrorStatus>(TreeRows.Key(top, TreeRows.Mirror));
        if (stored?.Number != number)
        {
            await parts.DeleteAllAsync(TreeRows.Index, TreeRows.Key(top, TreeRows.Failures));
            var walk = (stored?.Walk ?? 0) + 1;
            stored = new(number)
            {
                Walk = walk,
                FirstWalk = walk,
                NeedsWalk = true,
                SyncedAt = parts.Now.Seconds,
                PeerTerm = stored?.PeerTerm ?? 0,
            };
        }

        var progress = new MirrorProgress(parts, top, stored);
        await foreach (var page in parts.ScanAllAsync(TreeRows.Index, TreeRows.Key(top, TreeRows.Failures)))
        foreach (var row in page.Rows)
            progress._failures[TreeRows.NameOf(row.Key.Span)] = ServiceRows.Decode<string>(row);
        foreach (var (name, _) in progress._failures.Where(one => one.Value == Waits))
            progress._waitingSince[name] = stored.SyncedAt;
        return progress;
    }

    /// <summary>Changes the status in memory. The next <see cref="SaveAsync"/> stores it.</summary>
    public void Change(Func<MirrorStatus, MirrorStatus> change)
    {
        lock (_lock)
            Status = change(Status);
    }

    public void ChangeDetails(Func<MirrorDetails, MirrorDetails> change) =>
        Change(now => now with { Details = change(now.Details ?? new()) });

    public bool IsWaiting(TreeName name) => _waitingSince.ContainsKey(name);

    /// <summary>Records that a waiting name now has the state that its source had at a time.</summary>
    public void RecordEarlierState(TreeName name, Instant at) => _waitingSince[name] = at.Seconds;

    public async Task SaveAsync(string? error = null)
    {
        var errors = _failures.Values.Where(text => text != Waits).ToList();
        ChangeDetails(details => details with { Waiting = (ulong)_waitingSince.Count });
        Change(now => now with { Failed = (ulong)errors.Count, Error = error ?? errors.FirstOrDefault("") });
        var status = Status;
        if (status == _stored)
            return;
        await dependencies.WriteAsync(TreeDependencies.Set(TreeRows.Key(top, TreeRows.Mirror), status));
        _stored = status;
    }

    /// <summary>Records the failure of a source name, or clears it if <c>error</c> is null.</summary>
    public async Task RecordResultAsync(TreeName name, string? error)
    {
        var key = TreeRows.Key(top, TreeRows.Failures, name);
        if (_failures.GetValueOrDefault(name) == error)
            return;
        if (error is not null && _failures.Count >= MaxFailures && !_failures.ContainsKey(name))
            throw new EosException(Errno.NoNetwork, $"{MaxFailures} entries have failed, for example: {error}");
        await dependencies.WriteAsync(
            error is null ? TreeDependencies.Delete(TreeRows.Index, key) : TreeDependencies.Set(key, error)
        );
        if (error is null)
            _failures.TryRemove(name, out _);
        else
            _failures[name] = error;
        if (error == Waits)
            _waitingSince[name] = dependencies.Now.Seconds;
        else
            _waitingSince.TryRemove(name, out _);
    }

    /// <summary>Returns the local copy of a source directory, or null if it is not fully copied yet.</summary>
    public async Task<Copy?> FindAsync(DirectoryId source) =>
        await dependencies.ReadAsync<Copy>(TreeRows.Key(top, TreeRows.Directories, new(source, ""))) is { } copy
        && copy.Walk >= Status.FirstWalk
            ? copy
            : null;

    /// <summary>Returns the source directories of local ones. Reads the whole map.</summary>
    public async Task<List<DirectoryId>> FindSourcesAsync(HashSet<DirectoryId> targets)
    {
        var sources = new List<DirectoryId>();
        await foreach (var page in dependencies.ScanAllAsync(TreeRows.Index, TreeRows.Key(top, TreeRows.Directories)))
            sources.AddRange(
                page.Rows.Where(row => targets.Contains(ServiceRows.Decode<Copy>(row).Id))
                    .Select(row => TreeRows.NameOf(row.Key.Span).Directory)
            );
        return sources;
    }

    public Task RecordCopyAsync(DirectoryId source, DirectoryId target) =>
        dependencies.WriteAsync(
            TreeDependencies.Set(
                TreeRows.Key(top, TreeRows.Directories, new(source, "")),
                new Copy(target.Value, "", Status.Walk)
            )
        );

    /// <summary>Returns the last known local name of a hard-linked file, or null.</summary>
    public async Task<TreeName?> FindLinkAsync(string key) =>
        await dependencies.ReadAsync<Copy>(TreeRows.Key(top, TreeRows.Links, new(default, key))) is { } copy
            ? new(copy.Id, copy.Name)
            : null;

    public Task RecordLinkAsync(string key, TreeName name) =>
        dependencies.WriteAsync(
            TreeDependencies.Set(
                TreeRows.Key(top, TreeRows.Links, new(default, key)),
                new Copy(name.Directory.Value, name.Name, Status.Walk)
            )
        );

    /// <summary>Deletes the directory and link rows that neither this walk nor the previous one visited.</summary>
    public async Task SweepAsync()
    {
        foreach (var kind in (char[])[TreeRows.Directories, TreeRows.Links])
        await foreach (var page in dependencies.ScanAllAsync(TreeRows.Index, TreeRows.Key(top, kind)))
            await dependencies.WriteAsync(
                page.Rows.Where(row => ServiceRows.Decode<Copy>(row).Walk + 1 < Status.Walk)
                    .Select(row => TreeDependencies.Delete(TreeRows.Index, row.Key))
            );
    }

    /// <param name="Walk">The last walk that visited the entry.</param>
    internal sealed record Copy(ulong Directory, string Name, ulong Walk)
    {
        [System.Text.Json.Serialization.JsonIgnore]
        public DirectoryId Id => new(Directory);
    }
}
