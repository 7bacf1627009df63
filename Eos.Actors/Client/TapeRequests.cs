using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Provides client extension methods for workflow and tape requests.</summary>
public static class TapeRequests
{
    private const int AtOnce = 16;

    /// <returns>The file as it is afterwards.</returns>
    internal static async Task<Entry> PrepareAsync(
        this EosClient client,
        string path,
        TapeStep step,
        string request,
        FsId? only,
        CancellationToken cancel
    ) =>
        (
            await client.AskAsync<Status>(
                head => new WorkflowProtocol.Prepare(head, path, step, request) { Fs = only },
                cancel
            )
        ).Entry;

    /// <returns>For each path why it failed; null: it has not.</returns>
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

    /// <returns>For each path its file, or why there is none.</returns>
    internal static Task<(FileRecord? File, string Problem)[]> LookAtEachAsync(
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

    /// <summary>Releases a file that is on tape. After the last who has staged it, its bytes leave the disks.</summary>
    /// <param name="atOnce">They leave whoever has staged it.</param>
    /// <param name="only">The only filesystem that they leave, at once; null: all.</param>
    /// <returns>The file as it is afterwards.</returns>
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

    /// <summary>Causes an event of a file, as `eos file workflow` does.</summary>
    /// <param name="detail">Of `archived` the version; of a failure the reason.</param>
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
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce };
        await Parallel.ForAsync(0, paths.Count, options, async (i, _) => answers[i] = await ask(paths[i]));
        return answers;
    }
}
