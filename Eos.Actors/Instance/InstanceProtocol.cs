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
public static class InstanceProtocol
{
    /// <summary>The actor on every node.</summary>
    public const string Name = "instance";

    /// <summary>Every node's actor subscribes to it.</summary>
    public const string Topic = "eos-instance";

    // signals: never leave the process

    /// <summary>The sender wants every <see cref="Published"/> from now on.</summary>
    public sealed record Subscribe;

    /// <summary>The whole state. Immutable.</summary>
    public sealed record Published(InstanceState State);

    public interface IRequest;

    /// <summary>
    /// Make a change. <paramref name="Revise"/> is pure. Answered <see cref="Changed"/>, <see cref="NotChanged"/> or
    /// <see cref="NotKnown"/>.
    /// </summary>
    public sealed record Change(OpId Op, Func<InstanceState, Revision> Revise) : IRequest;

    /// <summary>
    /// Rows beside the configuration, below <see cref="InstanceRows.Log"/>, <see cref="InstanceRows.Saved"/> or
    /// <see cref="InstanceRows.Backup"/>. Answered <see cref="Rows"/> or <see cref="NotKnown"/>.
    /// </summary>
    public sealed record ReadRows(string Prefix) : IRequest;

    /// <summary>
    /// Sets rows beside the configuration, without an entry in the change log. Answered <see cref="RowWritten"/> or
    /// <see cref="NotKnown"/>.
    /// </summary>
    internal sealed record WriteRows(ImmutableSortedDictionary<string, string?> Rows) : IRequest
    {
        public WriteRows(string key, string value)
            : this(Revision.None.AndRow(key, value).Rows) { }
    }

    public interface IReply;

    internal sealed record RowWritten : IReply;

    /// <summary>It is so, also where nothing had to be changed, and this node's readers have been told.</summary>
    public sealed record Changed(InstanceState State) : IReply;

    /// <summary>The rule refused; nothing changed.</summary>
    public sealed record NotChanged(Refusal Refusal) : IReply;

    /// <summary>The group did not answer in time: it may have happened, and may still happen.</summary>
    public sealed record NotKnown(string Why) : IReply;

    public sealed record Rows(ImmutableSortedDictionary<string, string> Values) : IReply;

    // between nodes

    /// <summary>The configuration has this version now: look.</summary>
    public sealed record Wake(ulong Version);
}
