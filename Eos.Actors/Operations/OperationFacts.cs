using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Operations;

/// <summary>Holds the context that is available to operations without a query, as of the request's arrival.</summary>
/// <param name="NewOp">A function that returns a new operation id of this gateway, for queries.</param>
/// <param name="Sign">A function that returns the signed text of a capability.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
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

    /// <summary>The secret of tokens that count too while keys are changed; null: there is none.</summary>
    internal Func<byte[]?> OtherTokenKey { get; init; } = () => null;

    /// <summary>The keys whose capabilities count; null: none does.</summary>
    internal Func<Fst.CapabilityKeys?> SigningKeys { get; init; } = () => null;

    /// <summary>The nodes of the instance, some moments ago; null: it keeps no roster.</summary>
    internal Func<RosterState?> Roster { get; init; } = () => null;

    /// <summary>The format of the instance: every node knows what it allows.</summary>
    internal int Format => Roster()?.Format ?? Levels.OfThisBuild.Formats.Highest;

    internal FileCensus Census { get; init; } = new();

    internal DeletionGate Deletion { get; init; } = new();

    internal DeletionPause DeletionPause => Deletion.PauseAt(Now);

    /// <inheritdoc cref="DeletionPause.ExpiryTime"/>
    internal Instant ExpiryTime => Deletion.ExpiryTime(Now);

    /// <summary>The directories that can be read without a message; null: none can.</summary>
    internal Namespace.AwakeDirectories? Awake { get; init; }

    internal SmallUploadTurns SmallTurns { get; init; } = new();

    /// <summary>The keys that data ports with TLS show.</summary>
    internal Func<KeyPins> ServerKeys { get; init; } = () => default;

    /// <summary>Where the caller is sent with what is refused here, by the rules of access; null: nowhere.</summary>
    public Func<Errno, AccessRedirect?> Elsewhere { get; init; } = _ => null;

    /// <summary>Nobody sees nothing that lies so deep or deeper.</summary>
    public int PublicAccessLevel { get; init; } = VidBook.UsualPublicAccessLevel;

    /// <summary>Who has asked this gateway lately. For the gateway's own turn, not for operations.</summary>
    public Func<ImmutableArray<SessionView>> Sessions { get; init; } = () => [];

    /// <summary>How the endpoints of routes are.</summary>
    public Func<EndpointStandings> Endpoints { get; init; } = () => EndpointStandings.None;

    internal VidBook Vid { get; init; } = VidBook.Usual;

    internal AccessBook Access { get; init; } = AccessBook.Empty;

    /// <summary>The geotag of the node that has forwarded the request. Null: the client has asked this node.</summary>
    internal string? ForwardedFrom { get; init; }

    /// <summary>The audit log wants to hear of files that were written.</summary>
    internal bool IsAudited { get; init; }

    public ShardLocations Locations { get; init; } = new(ShardLocations.UsualShards);

    public PlacementFacts Placement { get; init; } = new(Settings.OfflineAfter);

    /// <summary>Filesystems for new files, as they are now.</summary>
    public ImmutableArray<Candidate> Candidates => Placement.Candidates(View(), Now);

    /// <summary>The same of only these.</summary>
    internal IEnumerable<Candidate> CandidatesAmong(IEnumerable<FsId> filesystems) =>
        ViewRules.Candidates(View(), filesystems, Now, Settings.OfflineAfter);

    /// <inheritdoc cref="UploadPlacement.Choose"/>
    internal (ImmutableArray<FsId> Chosen, Refusal? Refusal) PlaceUpload(
        PlacementRequest request,
        IReadOnlyCollection<FsId> unreachable
    ) => Placement.ChooseForUpload(View(), Now, request, unreachable);

    /// <summary>The filesystems of files, as they are now. Only the master knows whose grace time is over.</summary>
    internal Places Places => new(View(), Now, Settings.OfflineAfter, ImmutableHashSet<FsId>.Empty);

    /// <summary>By which keys a client knows the data port of a place. None: it is reached in the clear.</summary>
    internal KeyPins KeysOf(Fst.ReplicaPlace place) => place.IsEncrypted ? ServerKeys() : new KeyPins("");

    /// <summary>What a token says, if it is genuine and counts now.</summary>
    internal TokenCheck OpenToken(string text)
    {
        var generation = TokenRules.GenerationOf(View().Configuration);
        var check = SignedToken.Open(text, TokenKey(), generation, Now);
        return check.Refusal?.Why == Errno.NotPermitted && OtherTokenKey() is { } other
            ? SignedToken.Open(text, other, generation, Now)
            : check;
    }

    /// <summary>The same for a macaroon.</summary>
    internal MacaroonCheck OpenMacaroon(string text) =>
        SigningKeys() is { } keys
            ? MacaroonRules.Open(text, keys, TokenRules.GenerationOf(View().Configuration), Now)
            : new MacaroonCheck(null, new Refusal(Errno.NotPermitted, "no key signs macaroons here"));

    /// <summary>How a file is stored of which its client says nothing, in a directory with these attributes.</summary>
    public LayoutQuestion QuestionOf(IReadOnlyDictionary<string, string> attributes) =>
        new(Settings.UsualIn(View()), RequestOptions.None, attributes, Placement.Spaces(View(), Now), MayPass: false);
}
