using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Master;

/// <summary>The phases that a node passes through to join the cluster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FormationPhase
{
    /// <summary>The node is checking whether a cluster exists.</summary>
    Looking = 0,

    /// <summary>The node found no live member and has requested the lease for founding a cluster.</summary>
    Contending = 1,

    /// <summary>The node holds the lease and is registering as the founder.</summary>
    Founding = 2,

    /// <summary>The node has sent a join request.</summary>
    Joining = 3,

    /// <summary>The node is up and is registering as a member.</summary>
    Enrolling = 4,

    /// <summary>The node is a registered member.</summary>
    Member = 5,

    /// <summary>This incarnation must stop, and the next one starts over.</summary>
    Ended = 6,
}

/// <summary>Holds a node's progress in joining the cluster.</summary>
/// <param name="Cluster">The id of the cluster that the node is joining or has joined, or 0.</param>
/// <param name="Token">The token of the seed lease while the node is founding a cluster.</param>
/// <param name="Asked">The addresses to which the join request was sent.</param>
/// <param name="AskedAt">When the join request was sent.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FormationState(
    FormationPhase Phase,
    ulong Cluster,
    ulong Token,
    ClusterRoll Roll,
    ImmutableArray<string> Asked,
    TimeSpan AskedAt
)
{
    public static readonly FormationState Start = new(
        FormationPhase.Looking,
        0,
        0,
        ClusterRoll.Empty,
        [],
        TimeSpan.Zero
    );

    /// <summary>The broken links recorded in the member list.</summary>
    public ImmutableArray<Cut> Cuts { get; init; } = [];

    /// <summary>The number of polls for which the broken links have been unchanged.</summary>
    public int CutsStood { get; init; }
}

/// <summary>A node's admission status in the Akka cluster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Admission
{
    None = 0,

    /// <summary>The cluster has accepted the node's join request.</summary>
    Welcomed = 1,

    /// <summary>The node is a full member.</summary>
    Up = 2,
}

/// <summary>Describes which other nodes this node can reach.</summary>
/// <param name="Answering">The addresses that reply to probes.</param>
/// <param name="Silent">The nodes with valid sessions that neither the probes nor Akka can reach.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LinksSeen(ImmutableHashSet<string> Answering, ImmutableHashSet<Incarnation> Silent);

/// <summary>An input to the cluster formation state machine.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record FormationInput
{
    /// <summary>A poll result: the member list and the valid sessions, both read after the last step.</summary>
    /// <param name="Admission">This node's status in the Akka cluster.</param>
    /// <param name="Peers">The other members in this node's Akka cluster state.</param>
    /// <param name="Links">The nodes that this node can and cannot reach.</param>
    /// <param name="Master">The holder of the master role, if any.</param>
    public sealed record Looked(
        ClusterRoll Roll,
        ImmutableHashSet<Incarnation> Sessions,
        Admission Admission,
        ImmutableHashSet<Incarnation> Peers,
        LinksSeen Links,
        Incarnation? Master
    ) : FormationInput;

    /// <summary>The seed lease was granted to this node.</summary>
    public sealed record Granted(ulong Token) : FormationInput;

    /// <summary>Another node holds the seed lease.</summary>
    public sealed record Held : FormationInput;

    /// <summary>The configuration write succeeded.</summary>
    public sealed record Written : FormationInput;

    /// <summary>Nothing was written, because the configuration had changed or the lease had expired.</summary>
    public sealed record NotWritten : FormationInput;

    /// <summary>The outcome of the last request is unknown, or there was no response.</summary>
    public sealed record Unknown : FormationInput;
}

/// <summary>An action of the formation state machine. A step without a request is followed by a poll.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record FormationEffect
{
    /// <summary>Acquires the <c>cluster-seed</c> lease.</summary>
    public sealed record Contend : FormationEffect;

    /// <summary>Writes the changes if the version is unchanged, fenced by the seed lease if a token is given.</summary>
    public sealed record Write(ulong IfVersion, ImmutableSortedDictionary<string, string?> Changes, ulong? Token)
        : FormationEffect;

    public sealed record GiveBack(ulong Token) : FormationEffect;

    public sealed record JoinSelf : FormationEffect;

    /// <summary>Sends a join request to these other nodes, replacing any earlier request.</summary>
    public sealed record Join(ImmutableArray<string> Places) : FormationEffect;

    /// <summary>Waits for these members to reply.</summary>
    public sealed record Await(ImmutableArray<string> Places) : FormationEffect;

    /// <summary>Reports that the node has joined, so that dependent services can start.</summary>
    public sealed record Serve : FormationEffect;

    /// <summary>Stops this incarnation.</summary>
    public sealed record End(string Why) : FormationEffect;
}
