using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Journal;

/// <summary>
/// Defines the messages between a metadata store client and a remote member's endpoint, <c>/user/kv-door</c>. Requests
/// and responses are batched independently. Any message may be lost: the client resends unanswered requests, and an
/// entry keeps its sequence number.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KvDoorProtocol
{
    /// <summary>A batch of requests, in order.</summary>
    public sealed record Requests(ImmutableArray<Item> Entries, ImmutableArray<Item> Questions);

    /// <summary>A batch of responses, sent to the sender of the requests.</summary>
    public sealed record Answers(ImmutableArray<Fate> Entries, ImmutableArray<Fate> Questions);

    /// <param name="Number">The client's sequence number, which the response echoes.</param>
    /// <param name="Bytes">The entry or query, encoded for the state machine.</param>
    public sealed record Item(ulong Number, ReadOnlyMemory<byte> Bytes);

    /// <param name="Answer">The encoded response, for <see cref="FateKind.Done"/>.</param>
    /// <param name="Leader">
    /// For <see cref="FateKind.Refused"/>, the member to try next, or empty if it is unknown.
    /// </param>
    public sealed record Fate(ulong Number, FateKind Kind, ReadOnlyMemory<byte> Answer, string Leader, string Why);

    /// <summary>Specifies the outcome of a request.</summary>
    public enum FateKind
    {
        Done = 0,

        /// <summary>The member cannot accept the request. Nothing was changed.</summary>
        Refused = 1,

        /// <summary>The request may or may not be applied.</summary>
        Unknown = 2,
    }
}
