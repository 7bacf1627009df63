using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>An unchanged entry that an import has written, and that the source no longer lists.</summary>
/// <param name="Scope">The path of the bucket or tree that holds the entry.</param>
/// <param name="IsGoneAsync">Asks the source for it. Returns true only if it answers that it has none.</param>
/// <param name="RemoveAsync">Removes the entry, unless it has changed since it was planned or is locked.</param>
internal sealed record PlannedRemoval(string Scope, string Path, Func<Task<bool>> IsGoneAsync, Func<Task> RemoveAsync)
{
    /// <summary>A removal waits for those of lower stages, as a directory does for its files.</summary>
    public int Stage { get; init; }
}

/// <summary>
/// Collects what <c>--all --delete</c> will remove, decides whether that is safe, and removes it. Without
/// <c>--delete</c>, it collects nothing. Safe for concurrent use.
/// </summary>
internal sealed class ImportRemovals(SyncOptions options, SyncReport report)
{
    private readonly ConcurrentQueue<PlannedRemoval> _planned = [];
    private readonly ConcurrentDictionary<string, EosException> _refusals = [];

    /// <inheritdoc cref="Removals.HasIncompleteCopy"/>
    public bool HasIncompleteCopy { get; set; }

    public void Add(PlannedRemoval removal)
    {
        if (options.Deletes)
            _planned.Enqueue(removal);
    }

    /// <summary>Keeps all of a bucket or tree, because it has an entry that is not from an import.</summary>
    public void AddUserWrite(string scope, string path) =>
        Refuse(scope, Errno.NotPermitted, $"users have written there since the import, such as {path}");

    /// <summary>Keeps all of a bucket or tree, because its source looks like a new or unmounted disk.</summary>
    public void AddEmptySource(string scope) => Refuse(scope, Errno.Invalid, "its source is empty");

    /// <summary>Removes the entries. It must be called once, after everything has been copied.</summary>
    public async Task RunAsync(CancellationToken cancel)
    {
        foreach (var refusal in _refusals.OrderBy(one => one.Key, StringComparer.Ordinal))
            report.Fail(refusal.Value);

        var removals = _planned.Where(one => !_refusals.ContainsKey(one.Scope)).ToList();
        if (removals.Count == 0 || !Removals.IsSafe(HasIncompleteCopy, removals.Count, options, report))
            return;

        var parallel = new ParallelOptions { MaxDegreeOfParallelism = options.Jobs, CancellationToken = cancel };
        foreach (var stage in removals.GroupBy(one => one.Stage).OrderBy(stage => stage.Key))
            await Parallel.ForEachAsync(stage, parallel, async (one, _) =>
                await report.TryAsync(() => RemoveAsync(one))
            );
    }

    private void Refuse(string scope, Errno why, string reason)
    {
        if (options.Deletes)
            _refusals.TryAdd(scope, new(why, $"{scope}: nothing was removed, because {reason}"));
    }

    private async Task RemoveAsync(PlannedRemoval removal)
    {
        if (!await removal.IsGoneAsync())
            throw new EosException(
                Errno.TryAgain,
                $"{removal.Path}: stays, because the source has it but did not list it"
            );
        if (!options.IsDryRun)
            await removal.RemoveAsync();
        report.Record(SyncAction.Remove, removal.Path, 0);
    }
}
