using Akka.Actor;
using Akka.Configuration;
using Eos.Fst;
using Eos.Identity;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support;

/// <summary>Walks: several questions are under way, and directories answer in any order.</summary>
public sealed partial class NamespaceInMemory
{
    private readonly Unanswered _unanswered = new();
    private OwnOperationIds _ownIds = new();
    private readonly ShardLocations _locations = new(Shards);

    /// <summary>Enough for twenty nodes.</summary>
    public static int Shards => 256;

    public GatewaySettings Settings { get; private set; } = SettingsOf("");

    /// <summary>What walks told.</summary>
    public List<TreePart> Parts { get; } = [];

    /// <summary>Chooses whose answer comes next of so many; by default who was asked first.</summary>
    public Func<int, int> Next { get; set; } = _ => 0;

    /// <summary>Happens before each answer in a walk.</summary>
    public Action? Meanwhile { get; set; }

    /// <summary>Whether the answer that comes next in a walk is lost: then the question is asked again.</summary>
    public Func<bool> Loses { get; set; } = () => false;

    /// <summary>The gateway has died, and another one takes its place.</summary>
    public void ChangeGateway()
    {
        ForgetWays();
        _ownIds = new OwnOperationIds();
    }

    /// <summary>The most questions that were under way at once.</summary>
    public int MaxOpen { get; private set; }

    internal Eos.Instance.DeletionGate DeletionGate { get; } = new();

    public OperationFacts Facts =>
        new(Settings, _cache, () => View, this, _ops.Next, c => SignedCapability.Sign(c, Key), 1)
        {
            SigningKeys = () => new CapabilityKeys(Key, null),
            OwnIds = _ownIds,
            IsLearning = IsLearning,
            Instance = () => Instance.State,
            Users = () => Users.With(AccountTable.Of(Instance.State)),
            Locations = _locations,
            Deletion = DeletionGate,
        };

    /// <summary>Other settings of the gateway than usual.</summary>
    public void Configure(string keys) => Settings = SettingsOf(keys);

    /// <summary>Directories are heard from a node.</summary>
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
