using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Journal;

/// <summary>
/// Defines the messages between a metadata store client and a remote member's endpoint, <c>/user/kv-door</c>. Requests
/// and responses are batched independently. Any message may be lost: the client resends unanswered requests, and an
/// entry keeps its sequence number.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class KvDoorProtocol
{
    /// <summary>A batch of requests, in order.</summary>
    [Message("kv.requests")]
    public sealed partial record Requests(
        [Field(1)] ImmutableArray<Item> Entries,
        [Field(2)] ImmutableArray<Item> Questions
    );

    /// <summary>A batch of responses, sent to the sender of the requests.</summary>
    [Message("kv.answers")]
    public sealed partial record Answers(
        [Field(1)] ImmutableArray<Fate> Entries,
        [Field(2)] ImmutableArray<Fate> Questions
    );

    /// <param name="Number">The client's sequence number, which the response echoes.</param>
    /// <param name="Bytes">The entry or query, encoded for the state machine.</param>
    [Wire("kv-request")]
    public sealed partial record Item([Field(1)] ulong Number, [Field(2)] ReadOnlyMemory<byte> Bytes);

    /// <param name="Answer">The encoded response, for <see cref="FateKind.Done"/>.</param>
    /// <param name="Leader">
    /// For <see cref="FateKind.Refused"/>, the member to try next, or empty if it is unknown.
    /// </param>
    [Wire("kv-fate")]
    public sealed partial record Fate(
        [Field(1)] ulong Number,
        [Field(2, Is32Bit = true)] FateKind Kind,
        [Field(3)] ReadOnlyMemory<byte> Answer,
        [Field(4)] string Leader,
        [Field(5)] string Why
    );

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
