using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>Represents a Raft election term, which only increases.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct Term(ulong Value) : IComparable<Term>
{
    public Term Next => new(Value + 1);

    public int CompareTo(Term other) => Value.CompareTo(other.Value);

    public static bool operator <(Term left, Term right) => left.Value < right.Value;

    public static bool operator >(Term left, Term right) => left.Value > right.Value;

    public static bool operator <=(Term left, Term right) => left.Value <= right.Value;

    public static bool operator >=(Term left, Term right) => left.Value >= right.Value;

    public override string ToString() => Value.ToString();
}

/// <summary>Represents an index in the Raft log. The first entry has index 1, and 0 precedes it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct LogIndex(ulong Value) : IComparable<LogIndex>
{
    public static readonly LogIndex None = new(0);
    public LogIndex Next => new(Value + 1);
    public LogIndex Previous => new(Value - 1);

    public int CompareTo(LogIndex other) => Value.CompareTo(other.Value);

    public static bool operator <(LogIndex left, LogIndex right) => left.Value < right.Value;

    public static bool operator >(LogIndex left, LogIndex right) => left.Value > right.Value;

    public static bool operator <=(LogIndex left, LogIndex right) => left.Value <= right.Value;

    public static bool operator >=(LogIndex left, LogIndex right) => left.Value >= right.Value;

    public static LogIndex operator +(LogIndex left, ulong count) => new(left.Value + count);

    public static ulong operator -(LogIndex left, LogIndex right) => left.Value - right.Value;

    public static LogIndex Min(LogIndex a, LogIndex b) => a < b ? a : b;

    public static LogIndex Max(LogIndex a, LogIndex b) => a > b ? a : b;

    public override string ToString() => Value.ToString();
}

/// <summary>Identifies a Raft member by its "host:port" in the endpoint list.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("raft-member")]
public readonly partial record struct MemberId([Field(1)] string Value) : IComparable<MemberId>
{
    public int CompareTo(MemberId other) => string.CompareOrdinal(Value, other.Value);

    public override string ToString() => Value;
}

/// <summary>
/// Identifies a log entry by its index and the term that wrote it. The position with the later term, or with the higher
/// index in the same term, is newer (Raft paper, §5.4.1).
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("raft-position")]
public readonly partial record struct LogPosition([Field(1)] Term Term, [Field(2)] LogIndex Index)
    : IComparable<LogPosition>
{
    public static readonly LogPosition Start = default;

    public int CompareTo(LogPosition other)
    {
        var byTerm = Term.CompareTo(other.Term);
        return byTerm != 0 ? byTerm : Index.CompareTo(other.Index);
    }
}

/// <summary>The kind of a batch. The values are stored, so only add new ones.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum BatchKind
{
    /// <summary>Commands for the state machine.</summary>
    Commands = 0,

    /// <summary>A new leader's first entry. The leader starts serving once it is applied.</summary>
    Marker = 1,

    /// <summary>A new membership.</summary>
    Membership = 2,
}

/// <summary>
/// Represents entries that are proposed together and stored as one row of the log. A batch is never split, so batches
/// with the same first index and term are identical on all members.
/// </summary>
/// <param name="First">The index of the first entry.</param>
/// <param name="Count">The number of entries, which is at least 1.</param>
/// <param name="LogTime">The replicated time of the proposal, never earlier than the previous batch's.</param>
/// <param name="Payload">The commands. A marker has an empty payload.</param>
/// <param name="Membership">The membership, set only for <see cref="BatchKind.Membership"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("raft-batch")]
public sealed partial record LogBatch(
    [Field(1)] Term Term,
    [Field(2)] LogIndex First,
    [Field(3)] uint Count,
    [Field(4)] TimeSpan LogTime,
    [Field(5, Is32Bit = true)] BatchKind Kind,
    [Field(6)] ReadOnlyMemory<byte> Payload,
    [Field(7)] Membership? Membership
)
{
    public LogIndex Last => First + (Count - 1);

    public LogPosition Position => new(Term, Last);
}

/// <summary>
/// Lists the voters and non-voting observers of a Raft group. Each change affects one member and increments the epoch.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("raft-membership")]
public sealed partial record Membership(
    [Field(1)] ulong Epoch,
    [Field(2)] ImmutableSortedSet<MemberId> Voters,
    [Field(3)] ImmutableSortedSet<MemberId> Observers
)
{
    public static Membership FromVoters(IEnumerable<MemberId> voters) => new(0, [.. voters], []);

    public int Quorum => Voters.Count / 2 + 1;

    public bool Knows(MemberId member) => Voters.Contains(member) || Observers.Contains(member);

    /// <summary>
    /// Checks whether another member's epoch proves that a later membership is committed. A leader appends a membership
    /// only after the previous one is committed.
    /// </summary>
    internal bool IsSupersededAt(ulong epoch) => epoch > Epoch + 1;

    public IEnumerable<MemberId> All => Voters.Concat(Observers);
}
