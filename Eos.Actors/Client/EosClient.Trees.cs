using System.Runtime.CompilerServices;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Operations on whole trees have no timeout: they run until they finish or are canceled.</remarks>
public sealed partial class EosClient
{
    /// <summary>
    /// Finds the matching entries below <paramref name="path"/>, traversing in name order. The traversal waits for the
    /// consumer of its parts, and resumes where it stopped if a gateway is lost. The counts in each part cover the
    /// whole traversal.
    /// </summary>
    public Task<TreeDone> FindAsync(
        string path,
        FindQuery query,
        Func<TreePart, ValueTask> take,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .NotNull(query)
            .NotNull(take)
            .WalkAsync((head, after) => new Find(head, path, after, query), "", take, cancel);

    /// <summary>
    /// Removes <paramref name="path"/> and everything below it. An entry that cannot be removed remains, together with
    /// its ancestors. Failures are passed to <paramref name="take"/>; if it is null, they cause an exception at the
    /// end.
    /// </summary>
    public Task<TreeDone> RemoveTreeAsync(
        string path,
        Action<TreePart>? take = null,
        bool forced = false,
        CancellationToken cancel = default
    ) =>
        NotNull(path)
            .ChangeAsync(
                head => new RemoveTree(head, path) { IsForced = forced, SkipsWorkflows = SkipsWorkflows },
                take,
                cancel
            );

    /// <summary>Removes a tree but keeps S3 versions, for a client whose protocol does not show them.</summary>
    /// <param name="originalName">See <see cref="RemoveTree.OriginalName"/>.</param>
    internal Task<TreeDone> RemoveVisibleTreeAsync(
        string path,
        Action<TreePart> take,
        CancellationToken cancel,
        string originalName = ""
    ) =>
        ChangeAsync(
            head => new RemoveTree(head, path) { KeepsHistory = true, OriginalName = originalName },
            take,
            cancel
        );

    /// <summary>
    /// Cross-checks all records of the namespace and passes each inconsistency to <paramref name="take"/>.
    /// </summary>
    public Task<TreeDone> CheckNamespaceAsync(Action<TreePart> take, CancellationToken cancel = default) =>
        ResumeNamespaceCheckAsync("", take, cancel);

    /// <summary>
    /// Resumes a namespace check after the <see cref="TreePart.At"/> position of an earlier one. The rows of its parts
    /// are directories whose totals are still propagating. The position `A-B@` starts a check of slots A to B.
    /// </summary>
    public Task<TreeDone> ResumeNamespaceCheckAsync(
        string after,
        Action<TreePart> take,
        CancellationToken cancel = default
    ) =>
        NotNull(after)
            .NotNull(take)
            .WalkAsync(
                (head, at) => new CheckNamespace(head) { After = at },
                after,
                part =>
                {
                    take(part);
                    return ValueTask.CompletedTask;
                },
                cancel
            );

    /// <summary>Runs a tree walk. If the walk is interrupted, resumes it after the last part received.</summary>
    private async Task<TreeDone> WalkAsync(
        Func<Head, string, IRequest> request,
        string after,
        Func<TreePart, ValueTask> take,
        CancellationToken cancel
    )
    {
        CallerContext.Leave();
        var files = 0ul;
        var directories = 0ul;
        var faults = 0ul;
        var first = Errno.None;
        while (true)
        {
            TreePart? last = null;
            var begin = after;
            var isCut = false;
            await foreach (var reply in StreamRepliesAsync(head => request(head, begin), cancel))
            {
                switch (reply)
                {
                    case TreePart part when last is not null && part.Run != last.Run:
                        isCut = true;
                        break;
                    case TreePart part:
                        last = part;
                        faults += (ulong)part.Faults.Length;
                        if (first == Errno.None && part.Faults.Length > 0)
                            first = part.Faults[0].Why;
                        await take(
                            part with
                            {
                                Files = files + part.Files,
                                Directories = directories + part.Directories,
                            }
                        );
                        break;
                    case TreeDone done:
                        return new TreeDone(done.Op, files + done.Files, directories + done.Directories, faults, first);
                }
                if (isCut)
                    break;
            }
            if (last is null || !isCut)
                throw new EosException(Errno.NoNetwork, "the connection to the gateway was closed");
            after = last.At;
            files = files + last.Files;
            directories = directories + last.Directories;
        }
    }

    private async Task<TreeDone> ChangeAsync(
        Func<Head, IRequest> request,
        Action<TreePart>? take,
        CancellationToken cancel
    )
    {
        CallerContext.Leave();
        await foreach (var reply in StreamRepliesAsync(request, cancel))
        {
            if (reply is TreeDone done)
                return take is not null || done.Faults == 0
                    ? done
                    : throw new EosException(done.First, $"{done.Faults} entries could not be changed");
            if (reply is TreePart part)
                take?.Invoke(part);
        }
        throw new EosException(Errno.NoNetwork, "the connection to the gateway was closed");
    }

    /// <summary>Streams all replies. The timeout applies to each wait, not to the caller's processing.</summary>
    private async IAsyncEnumerable<IReply> StreamRepliesAsync(
        Func<Head, IRequest> request,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var lane = Operations.Begin();
        var op = lane.Op;
        using var silence = new CancellationTokenSource();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, silence.Token);
        var proved = await ProveAsync(either.Token);
        await using var replies = RequestRetries
            .SendAsync(this, request(new Head(op, op.Number, proved)), request, either.Token)
            .GetAsyncEnumerator(either.Token);
        while (true)
        {
            silence.CancelAfter(timeout ?? Timeout.InfiniteTimeSpan);
            try
            {
                if (!await replies.MoveNextAsync())
                    yield break;
            }
            catch (OperationCanceledException) when (silence.IsCancellationRequested && !cancel.IsCancellationRequested)
            {
                throw new EosException(Errno.NoNetwork, "no gateway responded in time");
            }
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            if (replies.Current is IFinal)
                Operations.End(lane);
            if (replies.Current is Refused refused)
                throw refused.Refusal.ToException();
            if (replies.Current is Elsewhere elsewhere)
                throw new RoutedException(elsewhere);
            yield return replies.Current;
        }
    }
}
