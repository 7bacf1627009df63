using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Operation ids of a gateway's own, for changes that it makes for a request beside the one that the client asked for.
/// Directories remember an outcome until they hear that its answer has arrived. The next operation of a lane says so,
/// and a lane is used again only when all questions of its operation were answered. An operation that ends with its
/// request or its gateway leaves its lane for ever.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnOperationIds
{
    internal OpSequence Lanes { get; init; } = new();

    /// <summary>
    /// Changes one directory or several under one operation id. All that is asked under it has to be answered when the
    /// task ends.
    /// </summary>
    public async Task<T> UseAsync<T>(Caller caller, Func<Call, Task<T>> change)
    {
        var lane = Lanes.Begin();
        var result = await change(CallOf(lane, caller));
        Lanes.End(lane);
        return result;
    }

    /// <summary>Asks for a change for each item, every one an operation of its own.</summary>
    /// <param name="width">So many at once.</param>
    /// <returns>The answers in the order of the items.</returns>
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
