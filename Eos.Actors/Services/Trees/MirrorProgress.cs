using System.Collections.Concurrent;
using Eos.Api;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>What a mirror stores: its status, its failures, and where the source's directories lie here.</summary>
internal sealed class MirrorProgress(TreeParts parts, DirectoryId top, MirrorStatus status)
{
    /// <summary>The name of the failure to list a directory.</summary>
    public const string Listing = "/";

    /// <summary>With more, something is wrong for all files, and the cursor waits.</summary>
    private const int MaxFailures = 10_000;

    private readonly ConcurrentDictionary<TreeName, string> _failures = [];
    private readonly Lock _lock = new();
    private MirrorStatus? _stored;

    public MirrorStatus Status { get; private set; } = status;

    public ICollection<TreeName> Failures => _failures.Keys;

    public bool HasRoomForFailures => _failures.Count < MaxFailures / 2;

    /// <summary>What is here and not at the source may be the only copy.</summary>
    public bool IsReconciling => Status.CompleteWalk < Status.FirstWalk;

    public static async Task<MirrorProgress> OpenAsync(TreeParts parts, DirectoryId top, ulong number)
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
        foreach (var row in page)
            progress._failures[TreeRows.NameOf(row.Key.Span)] = ServiceRows.Decode<string>(row);
        return progress;
    }

    /// <summary>It is stored by the next <see cref="SaveAsync"/>.</summary>
    public void Change(Func<MirrorStatus, MirrorStatus> change)
    {
        lock (_lock)
            Status = change(Status);
    }

    public async Task SaveAsync(string? error = null)
    {
        Change(now =>
            now with
            {
                Failed = (ulong)_failures.Count,
                Error = error ?? _failures.Select(one => one.Value).FirstOrDefault(""),
            }
        );
        if (Status is var status && status == _stored)
            return;
        await parts.WriteAsync(TreeParts.Set(TreeRows.Key(top, TreeRows.Mirror), status));
        _stored = status;
    }

    /// <param name="name">In the source.</param>
    /// <param name="error">Null: it is done.</param>
    public async Task NoteAsync(TreeName name, string? error)
    {
        var key = TreeRows.Key(top, TreeRows.Failures, name);
        if (_failures.GetValueOrDefault(name) == error)
            return;
        if (error is not null && _failures.Count >= MaxFailures && !_failures.ContainsKey(name))
            throw new EosException(Errno.NoNetwork, $"{MaxFailures} entries have failed, such as {error}");
        await parts.WriteAsync(error is null ? TreeParts.Delete(TreeRows.Index, key) : TreeParts.Set(key, error));
        if (error is null)
            _failures.TryRemove(name, out _);
        else
            _failures[name] = error;
    }

    /// <returns>Null: the directory was not copied whole yet.</returns>
    public async Task<Copy?> FindAsync(DirectoryId source) =>
        await parts.ReadAsync<Copy>(TreeRows.Key(top, TreeRows.Directories, new(source, ""))) is { } copy
        && copy.Walk >= Status.FirstWalk
            ? copy
            : null;

    public Task NoteCopyAsync(DirectoryId source, DirectoryId target) =>
        parts.WriteAsync(
            TreeParts.Set(
                TreeRows.Key(top, TreeRows.Directories, new(source, "")),
                new Copy(target.Value, "", Status.Walk)
            )
        );

    /// <returns>A name that a file with hard links has had here; null: none is known.</returns>
    public async Task<TreeName?> FindLinkAsync(string key) =>
        await parts.ReadAsync<Copy>(TreeRows.Key(top, TreeRows.Links, new(default, key))) is { } copy
            ? new(copy.Id, copy.Name)
            : null;

    public Task NoteLinkAsync(string key, TreeName name) =>
        parts.WriteAsync(
            TreeParts.Set(
                TreeRows.Key(top, TreeRows.Links, new(default, key)),
                new Copy(name.Directory.Value, name.Name, Status.Walk)
            )
        );

    /// <summary>Forgets what neither this walk nor the one before it has met.</summary>
    public async Task SweepAsync()
    {
        foreach (var kind in (char[])[TreeRows.Directories, TreeRows.Links])
        await foreach (var page in parts.ScanAllAsync(TreeRows.Index, TreeRows.Key(top, kind)))
            await parts.WriteAsync(
                page.Where(row => ServiceRows.Decode<Copy>(row).Walk + 1 < Status.Walk)
                    .Select(row => TreeParts.Delete(TreeRows.Index, row.Key))
            );
    }

    /// <param name="Walk">The last one that has met it.</param>
    internal sealed record Copy(ulong Directory, string Name, ulong Walk)
    {
        [System.Text.Json.Serialization.JsonIgnore]
        public DirectoryId Id => new(Directory);
    }
}
