using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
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

    /// <summary>Operation ids for changes that the gateway makes on its own behalf.</summary>
    public OwnOperationIds OwnIds { get; init; } = new();

    /// <summary>Whether the gateway has just started, so that its view may still be incomplete.</summary>
    public bool IsLearning { get; init; }

    /// <summary>The latest instance configuration that this node has received.</summary>
    public Func<InstanceState> Instance { get; init; } = () => InstanceState.Empty;

    /// <summary>This node's copy of the users and groups.</summary>
    public Func<UserBook> Users { get; init; } = () => UserBook.Empty;

    /// <summary>The secret that signs tokens.</summary>
    public Func<byte[]> TokenKey { get; init; } = () => [];

    /// <summary>A second token secret that is also accepted during key rotation, or null.</summary>
    internal Func<byte[]?> OtherTokenKey { get; init; } = () => null;

    /// <summary>The keys whose capabilities are accepted, or null if there are none.</summary>
    internal Func<Fst.CapabilityKeys?> SigningKeys { get; init; } = () => null;

    /// <summary>The time at which this node's gateway has started.</summary>
    internal Instant StartedAt { get; init; }

    /// <summary>A recent copy of the node roster, or null if the instance keeps no roster.</summary>
    internal Func<RosterState?> Roster { get; init; } = () => null;

    /// <summary>The instance's format level. Every node supports the features that it enables.</summary>
    internal int Format => Roster()?.Format ?? Levels.Current.Formats.Highest;

    internal TreeSnapshotTable Snapshots => TreeSnapshotTable.Of(Instance());

    /// <summary>Returns <see cref="Content.FirstEpoch"/> for a new file in a directory.</summary>
    internal ulong FirstEpochIn(DirectoryRecord directory) =>
        Snapshots[directory.Snapshots] is { } tree ? tree.LastEpoch + 1 : 0;

    internal FileCensus Census { get; init; } = new();

    internal ShareLocations ShareLocations { get; init; } = new();

    internal PollCache Polls { get; init; } = new();

    internal DeletionGate Deletion { get; init; } = new();

    internal DeletionPause DeletionPause => Deletion.PauseAt(Now);

    /// <inheritdoc cref="DeletionPause.ExpiryTime"/>
    internal Instant ExpiryTime => Deletion.ExpiryTime(Now);

    /// <summary>The active directories that can be read without sending a message, or null.</summary>
    internal AwakeDirectories? Awake { get; init; }

    internal BucketUsage BucketUsage { get; init; } = new();

    internal HeldReports HeldReports { get; init; } = new(Clock);

    internal SmallUploadTurns SmallTurns { get; init; } = new();

    internal InlineFilesystems Inline { get; init; } = new(Clock);

    /// <summary>The meter that counts inline uploads, or null if they are not counted.</summary>
    internal Traffic.TrafficMeter? Traffic { get; init; }

    /// <summary>The public key fingerprints of the data ports that use TLS.</summary>
    internal Func<KeyPins> ServerKeys { get; init; } = () => default;

    /// <summary>Returns the redirect that the access rules define for an error code, or null.</summary>
    public Func<Errno, AccessRedirect?> Elsewhere { get; init; } = _ => null;

    /// <summary>The path depth at and below which the user <c>nobody</c> has no access.</summary>
    public int PublicAccessLevel { get; init; } = VidBook.UsualPublicAccessLevel;

    /// <summary>The gateway's recent clients. Only the gateway actor may call this, not operations.</summary>
    public Func<ImmutableArray<SessionView>> Sessions { get; init; } = () => [];

    /// <summary>The status of the route endpoints.</summary>
    public Func<EndpointStandings> Endpoints { get; init; } = () => EndpointStandings.None;

    internal VidBook Vid { get; init; } = VidBook.Usual;

    internal AccessBook Access { get; init; } = AccessBook.Empty;

    /// <summary>The geotag of the node that forwarded the request, or null if the client sent it directly.</summary>
    internal string? ForwardedFrom { get; init; }

    /// <summary>Whether the audit log is enabled, so that completed writes must be reported.</summary>
    internal bool IsAudited { get; init; }

    /// <summary>Writes a line about a change of access to the node's log.</summary>
    internal Action<string> LogAccess { get; init; } = _ => { };

    public ShardLocations Locations { get; init; } = new(ShardLocations.UsualShards);

    public PlacementFacts Placement { get; init; } = new(Settings.OfflineAfter);

    /// <summary>The filesystems that are currently candidates for new files.</summary>
    public ImmutableArray<Candidate> Candidates => Placement.Candidates(View(), Now);

    /// <summary>Returns the placement candidates among the given filesystems.</summary>
    internal IEnumerable<Candidate> CandidatesAmong(IEnumerable<FsId> filesystems) =>
        ViewRules.Candidates(View(), filesystems, Now, Settings.OfflineAfter);

    /// <inheritdoc cref="UploadPlacement.Choose"/>
    internal (ImmutableArray<FsId> Chosen, Refusal? Refusal) PlaceUpload(
        PlacementRequest request,
        IReadOnlyCollection<FsId> unreachable
    ) => Placement.ChooseForUpload(View(), Now, request, unreachable);

    /// <summary>The current state of file locations. Only the master tracks expired grace periods.</summary>
    internal LocationEvaluator Places => new(View(), Now, Settings.OfflineAfter, ImmutableHashSet<FsId>.Empty);

    /// <summary>Returns the keys that authenticate a location's data port, or none if it is unencrypted.</summary>
    internal KeyPins KeysOf(Fst.ReplicaPlace place) => place.IsEncrypted ? ServerKeys() : new KeyPins("");

    /// <summary>
    /// Checks permissions and locks, but not credential scopes, the public access level or a bucket's deny statements.
    /// The caller must have checked those for the path. Returns null if the action is allowed.
    /// </summary>
    internal Refusal? AuthorizeWithoutPath(
        Caller caller,
        EntryAction action,
        DirectoryRecord directory,
        DirectoryEntry? entry = null
    ) => Authorization.Authorize(new(caller, action, directory, entry) { Now = Now, ExpiryTime = ExpiryTime }).Denial;

    /// <summary>Returns an error if a user other than the caller is disabled, banned or not allowed, or null.</summary>
    internal Refusal? CheckAccount(VirtualIdentity user) =>
        Authorization.Admit(Access, new(user, "", false, 0, 0, default, Users(), 0)) switch
        {
            _ when Users().Accounts.IsDisabled(user.Uid) => new(Errno.NotPermitted, "the account is disabled"),
            AccessVerdict.No no => no.Why,
            AccessVerdict.Stall { Why: not Errno.None } ban => new(ban.Why, "the user is banned"),
            _ => null,
        };

    /// <summary>Verifies a token's signature and validity, and returns its contents.</summary>
    internal TokenCheck OpenToken(string text)
    {
        var generation = TokenRules.GenerationOf(View().Configuration);
        var check = SignedToken.Open(text, TokenKey(), generation, Now);
        return check.Refusal?.Why == Errno.NotPermitted && OtherTokenKey() is { } other
            ? SignedToken.Open(text, other, generation, Now)
            : check;
    }

    /// <summary>Verifies a macaroon's signature and validity, and returns its contents.</summary>
    internal MacaroonCheck OpenMacaroon(string text) =>
        SigningKeys() is { } keys
            ? MacaroonRules.Open(text, keys, TokenRules.GenerationOf(View().Configuration), Now)
            : new MacaroonCheck(null, new Refusal(Errno.NotPermitted, "this node has no key to verify macaroons"));

    /// <summary>Builds the layout query for a file without client options, given its directory's attributes.</summary>
    public LayoutQuestion QuestionOf(IReadOnlyDictionary<string, string> attributes) =>
        new(Settings.UsualIn(View()), RequestOptions.None, attributes, Placement.Spaces(View(), Now), MayPass: false);
}
