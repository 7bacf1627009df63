using System.ComponentModel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>The result of an entry or query that was submitted to a member.</summary>
/// <param name="Outcome">The state machine's result, for <see cref="KvFateKind.Done"/>.</param>
/// <param name="Leader">The leader, if known, for <see cref="KvFateKind.Refused"/>.</param>
/// <param name="Why">The reason, unless the request is done.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct KvFate(KvFateKind Kind, object? Outcome, MemberId? Leader, string? Why);

/// <summary>The possible results of a request. A query's result is never unknown.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum KvFateKind
{
    /// <summary>The entry was applied, or the query answered.</summary>
    Done = 0,

    /// <summary>The request was rejected and had no effect.</summary>
    Refused = 1,

    /// <summary>The entry may or may not be applied.</summary>
    Unknown = 2,
}
