using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Issues operation ids for the extra changes that a gateway makes while serving a request. Directories keep an outcome
/// until the lane's next operation acknowledges it, so a lane is reused only after all of its queries were answered. If
/// an operation is abandoned with its request or gateway, its lane is never reused.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnOperationIds
{
    internal OpSequence Lanes { get; init; } = new();

    /// <summary>
    /// Changes one or more directories under one operation id. All messages sent under that id must have been answered
    /// when the task completes.
    /// </summary>
    public async Task<T> UseAsync<T>(Caller caller, Func<Call, Task<T>> change)
    {
        var lane = Lanes.Begin();
        var result = await change(CallOf(lane, caller));
        Lanes.End(lane);
        return result;
    }

    /// <summary>Sends one change per item, each under its own operation id.</summary>
    /// <param name="width">The max number of concurrent changes.</param>
    /// <returns>The replies, in the order of the items.</returns>
    public async Task<ImmutableArray<IReply?>> ChangeEachAsync<T>(
        IOperationContext context,
        Caller caller,
        int width,
        IEnumerable<T> items,
        Func<T, Call, ICommand> change
    )
    {
        var replies = ImmutableArray.CreateBuilder<IReply?>();
        foreach (var some in items.Chunk(width))
            replies.AddRange(
                await Task.WhenAll(
                    some.Select(item => UseAsync(caller, call => context.AskDirectoryAsync(change(item, call))))
                )
            );
        return replies.ToImmutable();
    }

    private static Call CallOf(OpSequence.Lane lane, Caller caller) => new(lane.Op, lane.Op.Number, caller);
}
