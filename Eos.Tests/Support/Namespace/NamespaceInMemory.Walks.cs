using Akka.Actor;
using Akka.Configuration;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support;

/// <summary>Support for tree walks, where several queries are in flight and replies come in any order.</summary>
public sealed partial class NamespaceInMemory
{
    private static readonly GatewaySettings DefaultSettings = SettingsOf("");

    private readonly Unanswered _unanswered = new();
    private OwnOperationIds _ownIds = new();
    private HeldReports? _heldReports;
    private readonly PollCache _polls = new();
    private readonly ShardLocations _locations = new(Shards);

    /// <summary>The number of shards, enough for twenty nodes.</summary>
    public static int Shards => 256;

    public GatewaySettings Settings { get; private set; } = DefaultSettings;

    /// <summary>The partial results that walks have sent.</summary>
    public List<TreePart> Parts { get; } = [];

    /// <summary>Chooses which of the given number of pending queries is answered next; by default the oldest.</summary>
    public Func<int, int> Next { get; set; } = _ => 0;

    /// <summary>Called before each response in a walk.</summary>
    public Action? Meanwhile { get; set; }

    /// <summary>Decides whether the next response in a walk is lost, so that the query is retried.</summary>
    public Func<bool> Loses { get; set; } = () => false;

    /// <summary>Simulates a gateway crash, after which another gateway takes over.</summary>
    public void ChangeGateway()
    {
        ClearPathCache();
        _ownIds = new OwnOperationIds();
        _heldReports = null;
    }

    /// <summary>The max number of queries that were in flight at once.</summary>
    public int MaxOpen { get; private set; }

    internal Eos.Instance.DeletionGate DeletionGate { get; } = new();

    /// <summary>False for an embedded instance.</summary>
    public bool HasRoster { get; set; }

    /// <summary>A configuration that operations see instead of the stored one, or null.</summary>
    public Eos.Instance.InstanceState? SeenInstance { get; set; }

    internal Eos.Traffic.TrafficMeter? Traffic { get; set; }

    public OperationFacts Facts =>
        new(Settings, Gateway, () => View, this, _ops.Next, c => SignedCapability.Sign(c, Key), 1)
        {
            SigningKeys = () => new CapabilityKeys(Key, null),
            OwnIds = _ownIds,
            Polls = _polls,
            HeldReports = _heldReports ??= new(this),
            IsLearning = IsLearning,
            Instance = () => SeenInstance ?? Instance.State,
            Users = () => Users.With(AccountTable.Of(Instance.State)),
            Vid = VidBook.Parse(Instance.State.Section(VidBook.Section)),
            Locations = _locations,
            Deletion = DeletionGate,
            Traffic = Traffic,
            Roster = () => HasRoster ? new(0, [], []) { Format = Levels.Current.Formats.Highest } : null,
        };

    /// <summary>Overrides the gateway's default settings with the given HOCON.</summary>
    public void Configure(string keys) => Settings = SettingsOf(keys);

    /// <summary>Makes the gateway record that the selected directories are hosted on the given node.</summary>
    public void LivesOn(int node, Func<DirectoryId, bool> which)
    {
        for (ulong id = 1; id < 5000; id++)
            if (which(new DirectoryId(id)))
                _locations.Learn(new DirectoryId(id), new Address("akka.tcp", "eos", $"node{node}", 2552));
    }

    private static GatewaySettings SettingsOf(string keys) =>
        GatewaySettings.From(
            new Settings(
                ConfigurationFactory
                    .ParseString($"eos.gateway {{ {keys} }}")
                    .WithFallback(Eos.Kernel.Settings.Reference),
                "eos.gateway"
            ),
            "dev",
            TimeSpan.FromSeconds(60)
        );
}
