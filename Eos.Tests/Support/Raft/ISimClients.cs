using Eos.Raft;

namespace Eos.Tests.Support.Raft;

/// <summary>The state machine that a simulated group replicates.</summary>
internal interface ISimState
{
    /// <summary>Applies a batch that holds one proposal, and returns its tag and outcome.</summary>
    (ulong Tag, object? Outcome) Apply(LogBatch batch);

    /// <summary>Serializes the whole state as a snapshot.</summary>
    byte[] Encode();
}

/// <summary>The clients of a simulated group, which record the responses that they receive.</summary>
internal interface ISimClients
{
    /// <summary>A tag that belongs to no operation.</summary>
    public const ulong NoTag = 0;

    int Answered { get; }

    /// <summary>Creates a member's state machine from a snapshot, or an empty one for null.</summary>
    ISimState Machine(byte[]? snapshot);

    void Start(TimeSpan until);

    /// <summary>Evaluates the query with the given tag on a state machine.</summary>
    object Query(ISimState machine, ulong tag);

    void Written(ulong tag, object? outcome);

    void Read(ulong tag, object value);

    void NotTaken(ulong tag, MemberId? leader);

    /// <summary>Reports an unknown outcome: the operation may have taken effect or may do so later.</summary>
    void Unknown(ulong tag);

    void MemberDied(MemberId member);

    /// <summary>Checks at the end of the run that all responses are consistent.</summary>
    void Check();
}
