using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Describes the move of a sub-directory: its current parent and name, and the new ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("directory-move")]
public sealed partial record DirectoryMove(
    [Field(1)] DirectoryId Source,
    [Field(2)] string Name,
    [Field(3)] DirectoryId Child,
    [Field(4)] DirectoryId Target,
    [Field(5)] string NewName
)
{
    /// <summary>The other entry of an exchange, or null. In an exchange, <see cref="Child"/> is 0 for a file.</summary>
    [Field(6)]
    internal DirectoryProtocol.Counterpart? Exchanges { get; init; }
}

/// <summary>
/// Defines the messages for moving a directory to another parent. One entity runs these moves serially, so they cannot
/// form a cycle; renames within a directory bypass it. A gateway retries until it gets a reply.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class MoverProtocol
{
    // Commands.

    [Message("mover.move")]
    public sealed partial record MoveDirectory([Field(1)] DirectoryProtocol.Call Call, [Field(2)] DirectoryMove Move);

    // Replies.

    public interface IReply
    {
        OpId Op { get; }
    }

    [Message("mover.moved")]
    public sealed partial record Moved([Field(1)] OpId Op) : IReply;

    [Message("mover.not-moved")]
    public sealed partial record NotMoved([Field(1)] OpId Op, [Field(2)] Errno Why, [Field(3)] string Text) : IReply;

    // Events.

    public interface IEvent;

    /// <summary>
    /// Records the start of a move. A recovered mover reruns an unfinished move, whose steps are idempotent.
    /// </summary>
    /// <param name="Number">The sequence number of the move.</param>
    [Message("mover.e.begun")]
    [Wire("mover-begun")]
    public sealed partial record MoveBegun(
        [Field(1)] DirectoryProtocol.Call Call,
        [Field(2)] DirectoryMove Move,
        [Field(3)] ulong Number
    ) : IEvent;

    /// <param name="Why">The error, or <c>None</c> if the move succeeded.</param>
    [Message("mover.e.ended")]
    [Wire("mover-ended")]
    public sealed partial record MoveEnded([Field(1)] OpId Op, [Field(2)] Errno Why, [Field(3)] string Text) : IEvent;

    // State.

    /// <summary>The mover's state and snapshot: the current move and the most recent results.</summary>
    /// <param name="Begun">The number of moves started so far.</param>
    [Message("mover.snapshot")]
    public sealed partial record MoverState(
        [Field(1)] MoveBegun? Current,
        [Field(2)] ImmutableArray<MoveEnded> Ended,
        [Field(3)] ulong Begun
    )
    {
        /// <summary>The max number of results kept for gateways that retry.</summary>
        public const int MaxEnded = 1000;

        public static readonly MoverState Idle = new(null, [], 0);

        public MoverState Apply(IEvent e) =>
            e switch
            {
                MoveBegun x => this with { Current = x, Begun = x.Number },
                MoveEnded x => this with
                {
                    Current = null,
                    Ended = (Ended.Length < MaxEnded ? Ended : Ended.RemoveAt(0)).Add(x),
                },
                _ => throw new InvalidOperationException($"unhandled event {e.GetType().Name}"),
            };

        /// <summary>Returns the event that starts a request as the next move.</summary>
        public MoveBegun Next(MoveDirectory order) => new(order.Call, order.Move, Begun + 1);

        /// <summary>Returns the reply to a recently finished move, or null if none is remembered.</summary>
        public IReply? AnswerTo(OpId op) => Ended.LastOrDefault(e => e.Op == op) is not { } end ? null : ReplyOf(end);

        public static IReply ReplyOf(MoveEnded end) =>
            end.Why == Errno.None ? new Moved(end.Op) : new NotMoved(end.Op, end.Why, end.Text);
    }
}
