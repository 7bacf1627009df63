using System.Runtime.CompilerServices;
using Eos.Api;

namespace Eos.Client;

/// <summary>Reads the change feed of a tree, as root or with a token for the whole tree.</summary>
public static class ChangeRequests
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Reads the next changes below a directory. ESTALE means that the feed no longer has them all.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The top of a tree, or a directory in it.</param>
    /// <param name="since">A cursor, <c>oldest</c>, or an empty string to get only the newest cursor.</param>
    /// <param name="cancel">Cancels the request.</param>
    public static async Task<ChangePage> ReadChangesAsync(
        this EosClient client,
        string path,
        string since,
        CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(path);
        ArgumentNullException.ThrowIfNull(since);
        return (
            await client.AskAsync<FeedProtocol.Changes>(head => new FeedProtocol.ReadChanges(head, path, since), cancel)
        ).Page;
    }

    /// <summary>Reads the next changes of a bucket that a <see cref="FeedProtocol.ReadChanges.Viewer"/> sees.</summary>
    internal static async Task<ChangePage> ReadBucketChangesAsync(
        this EosClient client,
        string path,
        string since,
        uint viewer,
        CancellationToken cancel
    ) =>
        (
            await client.AskAsync<FeedProtocol.Changes>(
                head => new FeedProtocol.ReadChanges(head, path, since) { Viewer = viewer },
                cancel
            )
        ).Page;

    /// <summary>Reads the changes below a directory as they are committed, without end.</summary>
    /// <inheritdoc cref="ReadChangesAsync" path="/param"/>
    public static async IAsyncEnumerable<TreeChange> FollowChangesAsync(
        this EosClient client,
        string path,
        string since,
        [EnumeratorCancellation] CancellationToken cancel = default
    )
    {
        CallerContext.Leave();
        while (true)
        {
            var page = await client.ReadChangesAsync(path, since, cancel);
            foreach (var change in page.Changes)
            {
                yield return change;
                CallerContext.Leave();
            }
            since = page.Cursor;
            if (!page.HasMore)
                await Task.Delay(PollInterval, cancel);
        }
    }
}
