using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Defines the log entries that the state machine applies, and their outcomes. Every input to an outcome is in the
/// entry, its index or its log time.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class KvProtocol
{
    /// <summary>Represents a log entry that the key-value state machine applies.</summary>
    public interface IEntry;

    /// <summary>A read-only query, which needs no log entry.</summary>
    public interface IQuestion;

    /// <summary>Read-only data commands.</summary>
    [Message("kv.question.user-reads")]
    public sealed partial record UserReads(
        [Field(1, 2, As = nameof(KvCodecs.Requests))] ImmutableArray<Request> Requests
    ) : IQuestion;

    /// <summary>Data commands that run without interleaving. A failed command does not undo the others.</summary>
    [Message("kv.entry.user-commands")]
    public sealed partial record UserCommands(
        [Field(1, 2, As = nameof(KvCodecs.Requests))] ImmutableArray<Request> Requests
    ) : IEntry;

    /// <summary>
    /// One step of a FLUSHALL, which removes keys in order from <c>From</c>. The reply is the key to resume at, or nil
    /// when done. The row and byte limits may be exceeded by rows tied to the last row.
    /// </summary>
    [Message("kv.entry.clear-keys")]
    public sealed partial record ClearKeys(
        [Field(1)] ReadOnlyMemory<byte> From,
        [Field(2)] ulong Rows,
        [Field(3)] ulong Bytes
    ) : IEntry;

    /// <summary>The replies to data commands, one per command, in order.</summary>
    public sealed record Replies(ImmutableArray<Reply> Values) : IAnswer;

    /// <summary>The result of applying an entry.</summary>
    /// <param name="Published">The messages for subscribers.</param>
    public sealed record Outcome(IAnswer Answer, ImmutableArray<Publication> Published)
    {
        /// <summary>The replies to data commands; empty for other entries.</summary>
        public ImmutableArray<Reply> Replies => Answer is Replies x ? x.Values : [];
    }
}
