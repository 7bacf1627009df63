using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>What operations know without asking anybody. The moment is that of the request's arrival.</summary>
/// <param name="NewOp">A fresh operation id of this gateway, for queries.</param>
/// <param name="Sign">Makes the text of a capability.</param>
public sealed record OperationFacts(
    GatewaySettings Settings,
    PathCache Cache,
    Func<ViewState> View,
    IClock Clock,
    Func<OpId> NewOp,
    Func<Fst.Capability, string> Sign,
    ulong Turn
)
{
    public Instant Now => Clock.Now;

    /// <summary>For changes of the gateway's own.</summary>
    public OwnOperationIds OwnIds { get; init; } = new();

    /// <summary>The gateway has just started: what it does not know may be there.</summary>
    public bool IsLearning { get; init; }

    /// <summary>The configuration of the instance, the newest that this node knows.</summary>
    public Func<InstanceState> Instance { get; init; } = () => InstanceState.Empty;

    /// <summary>Users and groups as this node has them.</summary>
    public Func<UserBook> Users { get; init; } = () => UserBook.Empty;

    /// <summary>The secret that signs tokens.</summary>
    public Func<byte[]> TokenKey { get; init; } = () => [];

    /// <summary>Where the caller is sent with what is refused here, by the rules of access; null: nowhere.</summary>
    public Func<Errno, AccessRedirect?> Elsewhere { get; init; } = _ => null;

    /// <summary>Nobody sees nothing that lies so deep or deeper.</summary>
    public int PublicAccessLevel { get; init; } = VidBook.UsualPublicAccessLevel;

    /// <summary>Who has asked this gateway lately. For the gateway's own turn, not for operations.</summary>
    public Func<ImmutableArray<SessionView>> Sessions { get; init; } = () => [];

    /// <summary>How the endpoints of routes are.</summary>
    public Func<EndpointStandings> Endpoints { get; init; } = () => EndpointStandings.None;

    /// <summary>The audit log wants to hear of files that were written.</summary>
    internal bool IsAudited { get; init; }

    public ShardLocations Locations { get; init; } = new(ShardLocations.UsualShards);

    public PlacementFacts Placement { get; init; } = new(Settings.OfflineAfter);

    /// <summary>Filesystems for new files, as they are now.</summary>
    public ImmutableArray<Candidate> Candidates => Placement.Candidates(View(), Now);

    /// <summary>The filesystems of files, as they are now. Only the master knows whose grace time is over.</summary>
    internal Places Places => new(View(), Now, Settings.OfflineAfter, ImmutableHashSet<FsId>.Empty);

    /// <summary>How a file is stored of which its client says nothing, in a directory with these attributes.</summary>
    public LayoutQuestion QuestionOf(IReadOnlyDictionary<string, string> attributes) =>
        new(Settings.UsualIn(View()), RequestOptions.None, attributes, Placement.Spaces(View(), Now), MayPass: false);
}
