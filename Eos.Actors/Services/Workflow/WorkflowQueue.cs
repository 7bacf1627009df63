using System.Globalization;
using System.Runtime.CompilerServices;
using Eos.Client;
using Eos.Kernel;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Services;

/// <summary>A queued, running or finished event, stored as an empty file below <c>proc/workflow</c>.</summary>
/// <param name="At">The due time, in Unix seconds.</param>
internal sealed record QueueEntry(string Day, string Queue, string Workflow, long At, FileId File, string Event)
{
    public string Folder => $"{Day}/{Queue}/{Workflow}";

    public string Name => $"{At}:{File}:{Event}";

    /// <summary>Returns null if the name is not a valid entry name.</summary>
    public static QueueEntry? Parse(string day, string queue, string workflow, string name) =>
        name.Split(':', 3) is [var at, var file, var what]
        && Digits.TryParse(at, out long seconds)
        && ulong.TryParse(file, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            ? new QueueEntry(day, queue, workflow, seconds, new FileId(id), what)
            : null;
}

/// <summary>The workflow queues. They are stored in the namespace, so they survive a master change.</summary>
/// <param name="client">A root client.</param>
internal sealed class WorkflowQueue(EosClient client, string instance)
{
    private static readonly string[] FinishedQueues = [WorkflowNames.Done, WorkflowNames.Failed, WorkflowNames.Gone];

    /// <summary>The time after which tape REST API requests are removed.</summary>
    private static readonly TimeSpan StageRequestLifetime = TimeSpan.FromDays(14);

    private readonly string _root = WorkflowNames.Root(instance);

    public string PathOf(QueueEntry entry) => $"{_root}/{entry.Folder}/{entry.Name}";

    /// <summary>Lists the due entries of a queue, day by day, oldest first.</summary>
    public async IAsyncEnumerable<QueueEntry> ListAsync(
        string queue,
        Instant due,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        await foreach (var day in ListAsync(_root, cancel))
        await foreach (var workflow in ListAsync($"{_root}/{day.Name}/{queue}", cancel))
        await foreach (var file in ListAsync($"{_root}/{day.Name}/{queue}/{workflow.Name}", cancel))
        {
            if (QueueEntry.Parse(day.Name, queue, workflow.Name, file.Name) is not { } entry)
                continue;
            if (entry.At > due.Seconds)
                break;
            yield return entry;
        }
    }

    /// <summary>Estimates the number of waiting entries from directory totals, which lag by some seconds.</summary>
    public async Task<ulong> CountAsync(CancellationToken cancel)
    {
        var count = 0ul;
        await foreach (var day in ListAsync(_root, cancel))
        await foreach (var queue in ListAsync($"{_root}/{day.Name}", cancel))
            if (queue.Name is WorkflowNames.Queued or WorkflowNames.Retried)
                count += (await client.InfoAsync($"{_root}/{day.Name}/{queue.Name}", cancel) as DirectoryInformation)
                    ?.Tree
                    .Files
                    ?? 0;
        return count;
    }

    /// <summary>Renames an entry. An entry at the target name is the same event and is replaced.</summary>
    /// <exception cref="EosException">ENOENT if already moved; EEXIST if the same event is running.</exception>
    public async Task<QueueEntry> MoveAsync(QueueEntry entry, QueueEntry to, CancellationToken cancel)
    {
        var replaces = to.Queue != WorkflowNames.Running;
        try
        {
            await client.RenameAsync(PathOf(entry), PathOf(to), replaces, cancel);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            await client.MakeDirectoryAsync($"{_root}/{to.Folder}", parents: true, cancel: cancel);
            await client.RenameAsync(PathOf(entry), PathOf(to), replaces, cancel);
        }
        return to;
    }

    /// <summary>Removes finished entries of expired days, and those days if nothing is pending.</summary>
    public async Task PruneAsync(Instant now, TimeSpan keep, CancellationToken cancel)
    {
        var oldest = WorkflowNames.DayOf(now - keep);
        await foreach (var day in ListAsync(_root, cancel))
        {
            if (string.CompareOrdinal(day.Name, oldest) >= 0)
                break;
            var isEmpty = true;
            await foreach (var queue in ListAsync($"{_root}/{day.Name}", cancel))
                if (FinishedQueues.Contains(queue.Name))
                    await RemoveAsync($"{_root}/{day.Name}/{queue.Name}", cancel);
                else
                    await foreach (var workflow in ListAsync($"{_root}/{day.Name}/{queue.Name}", cancel))
                        isEmpty &= !await ListAsync($"{_root}/{day.Name}/{queue.Name}/{workflow.Name}", cancel)
                            .AnyAsync(cancel);
            if (isEmpty)
                await RemoveAsync($"{_root}/{day.Name}", cancel);
        }
        await foreach (var request in ListAsync(StageRequests.FolderOf(instance), cancel))
            if (now - request.Attributes.Times.Born > StageRequestLifetime)
                await RemoveAsync($"{StageRequests.FolderOf(instance)}/{request.Name}", cancel);
    }

    private Task<TreeDone> RemoveAsync(string path, CancellationToken cancel) =>
        client.WithoutWorkflows().RemoveTreeAsync(path, forced: true, cancel: cancel);

    /// <summary>Lists a directory, treating a missing one as empty.</summary>
    private async IAsyncEnumerable<Entry> ListAsync(string path, [EnumeratorCancellation] CancellationToken cancel)
    {
        await using var entries = client.ListAsync(path, cancel: cancel).GetAsyncEnumerator(cancel);
        while (true)
        {
            try
            {
                if (!await entries.MoveNextAsync())
                    yield break;
            }
            catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory)
            {
                yield break;
            }
            yield return entries.Current;
        }
    }
}
