using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Provides client extension methods for workflow and tape requests.</summary>
public static class TapeRequests
{
    private const int MaxConcurrency = 16;

    /// <summary>Runs a tape operation on a file, and returns the updated entry.</summary>
    internal static async Task<Entry> PrepareAsync(
        this EosClient client,
        string path,
        TapeStep step,
        string request,
        FsId? only,
        CancellationToken cancel
    )
    {
        CallerContext.Leave();
        var status = await client.AskAsync<Status>(
            head => new WorkflowProtocol.Prepare(head, path, step, request) { Fs = only },
            cancel
        );
        return status.Entry;
    }

    /// <summary>Runs a tape operation on each path, and returns its error, or null on success.</summary>
    internal static Task<EosException?[]> PrepareEachAsync(
        this EosClient client,
        IReadOnlyList<string> paths,
        TapeStep step,
        string request,
        CancellationToken cancel
    ) => ForEachAsync(paths, async path =>
        {
            try
            {
                await client.PrepareAsync(path, step, request, null, cancel);
                return null;
            }
            catch (EosException failure)
            {
                return failure;
            }
        });

    /// <summary>Returns the file record of each path, or an error message if there is none.</summary>
    internal static Task<(FileRecord? File, string Problem)[]> StatEachAsync(
        this EosClient client,
        IReadOnlyList<string> paths,
        CancellationToken cancel
    ) => ForEachAsync<(FileRecord?, string)>(paths, async path =>
        {
            try
            {
                var found = await client.InfoAsync(path, cancel);
                return found is FileInformation info ? (info.File, "") : (null, $"{path}: is a directory");
            }
            catch (EosException failure)
            {
                return (null, failure.Message);
            }
        });

    /// <summary>Releases a file that is on tape, and removes its disk copies if nobody else has staged it.</summary>
    /// <param name="atOnce">Whether to remove the disk copies even if others have staged the file.</param>
    /// <param name="only">The only filesystem to evict from, immediately, or null for all.</param>
    /// <returns>The updated entry of the file.</returns>
    public static Task<Entry> EvictAsync(
        this EosClient client,
        string path,
        bool atOnce,
        FsId? only,
        CancellationToken cancel
    ) =>
        client
            .NotNull(path)
            .PrepareAsync(path, atOnce || only is not null ? TapeStep.EvictNow : TapeStep.Evict, "", only, cancel);

    /// <summary>Triggers a workflow event for a file, as <c>eos file workflow</c> does.</summary>
    /// <param name="detail">The version for an <c>archived</c> event, or the reason for a failure event.</param>
    public static Task CauseEventAsync(
        this EosClient client,
        string path,
        string workflow,
        string name,
        string detail,
        CancellationToken cancel
    ) =>
        client
            .NotNull(path)
            .NotNull(workflow)
            .NotNull(name)
            .NotNull(detail)
            .AskAsync<Done>(head => new WorkflowProtocol.CauseEvent(head, path, workflow, name, detail), cancel);

    private static async Task<T[]> ForEachAsync<T>(IReadOnlyList<string> paths, Func<string, Task<T>> ask)
    {
        var answers = new T[paths.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency };
        await Parallel.ForAsync(0, paths.Count, options, async (i, _) => answers[i] = await ask(paths[i]));
        return answers;
    }
}
