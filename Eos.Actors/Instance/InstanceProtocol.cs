using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// Defines the messages that read and change the instance configuration on one node. A reader subscribes once and
/// receives the whole state immediately and after each change. A writer sends a function that is evaluated against the
/// latest state, possibly several times; a change retried with the same operation id is applied once. Nodes notify each
/// other of changes, and also poll because notifications may be lost.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class InstanceProtocol
{
    /// <summary>The name of the <c>InstanceActor</c> on each node.</summary>
    public const string Name = "instance";

    /// <summary>The publish/subscribe topic that each node's <c>InstanceActor</c> subscribes to.</summary>
    public const string Topic = "eos-instance";

    // Local messages, which never leave the process.

    /// <summary>Subscribes the sender to all future <see cref="Published"/> messages.</summary>
    public sealed record Subscribe
    {
        /// <summary>Whether the sender only needs messages with <see cref="Published.HasSettings"/>.</summary>
        internal bool SkipsAccounts { get; init; }
    }

    /// <summary>Carries the whole configuration to a subscriber.</summary>
    public sealed record Published(InstanceState State)
    {
        /// <summary>The edits since the previous state that was published. If empty, anything may differ.</summary>
        internal ImmutableArray<RowEdit> Edits { get; init; } = [];

        /// <summary>Whether anything but the <see cref="AccountSections"/> may have changed.</summary>
        internal bool HasSettings => Edits.IsEmpty || !Edits.All(edit => edit.IsOfAccount);
    }

    /// <summary>Makes the sender receive an <see cref="Acknowledgement"/> for every change on this node.</summary>
    internal sealed record HoldAcknowledgements;

    /// <summary>Carries a reply that the receiver must pass on to the sender.</summary>
    /// <param name="Edits">The edits of the change, or null if an earlier attempt may have made them.</param>
    internal sealed record Acknowledgement(IReply Reply, InstanceState State, ImmutableArray<RowEdit>? Edits);

    public interface IRequest;

    /// <summary>
    /// Requests a change. <paramref name="Revise"/> must be pure. The reply is <see cref="Changed"/>,
    /// <see cref="NotChanged"/> or <see cref="NotKnown"/>.
    /// </summary>
    public sealed record Change(OpId Op, Func<InstanceState, Revision> Revise) : IRequest
    {
        /// <summary>Whether the change may repeat a revocation, so that finding nothing to do confirms it.</summary>
        internal bool MayRevoke { get; init; }
    }

    /// <summary>
    /// Reads auxiliary rows under <see cref="InstanceRows.Log"/>, <see cref="InstanceRows.Saved"/> or
    /// <see cref="InstanceRows.Backup"/>. The reply is <see cref="Rows"/> or <see cref="NotKnown"/>.
    /// </summary>
    public sealed record ReadRows(string Prefix) : IRequest
    {
        /// <summary>An earlier reply for the same prefix, so that only changes are read, or null.</summary>
        internal Rows? Known { get; init; }
    }

    /// <summary>
    /// Writes auxiliary rows without an entry in the change log. The reply is <see cref="RowWritten"/> or
    /// <see cref="NotKnown"/>.
    /// </summary>
    internal sealed record WriteRows(ImmutableSortedDictionary<string, string?> Rows) : IRequest
    {
        public WriteRows(string key, string value)
            : this(Revision.None.AndRow(key, value).Rows) { }
    }

    public interface IReply;

    internal sealed record RowWritten : IReply;

    /// <summary>The change is in effect, or was not needed, and this node's subscribers were notified.</summary>
    public sealed record Changed(InstanceState State) : IReply;

    /// <summary>
    /// The change was rejected, and nothing was changed. The exception is EAGAIN for a revocation that is in effect,
    /// but that a restore could still undo.
    /// </summary>
    public sealed record NotChanged(Refusal Refusal) : IReply;

    /// <summary>The metadata store timed out. The change may have been applied, or may still be.</summary>
    public sealed record NotKnown(string Why) : IReply;

    public sealed record Rows(ImmutableSortedDictionary<string, string> Values) : IReply
    {
        internal ulong Version { get; init; }
    }

    // Messages between nodes.

    /// <summary>Notifies other nodes of a new configuration version, so that they read it.</summary>
    [Message("instance.wake")]
    public sealed partial record Wake([Field(1)] ulong Version);
}
