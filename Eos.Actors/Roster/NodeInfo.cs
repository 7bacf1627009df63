using System.Globalization;
using Eos.Kernel;
using Eos.Master;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Roster;

/// <summary>Describes a node to the other nodes. The Raft group keeps it while the node is offline.</summary>
/// <param name="Node">The incarnation that wrote this record.</param>
/// <param name="Version">The version of the node's program, for display.</param>
internal sealed record NodeInfo(Incarnation Node, string Name, string Version, Levels Levels)
{
    /// <summary>The name of the node in `eos node ls`: its data port. Empty: it has no filesystems.</summary>
    public string DataPlace { get; init; } = "";

    /// <summary>Where the node stands. Empty: it does not say.</summary>
    public string Geotag { get; init; } = "";

    /// <summary>Where browsers find its console. Empty: it serves none.</summary>
    public string ConsoleUrl { get; init; } = "";

    /// <summary>`host:port` of its `root://` endpoint, and after a comma the same by its alias.</summary>
    public string RootAddresses { get; init; } = "";

    /// <summary>The SHA-256 fingerprint of the instance's own certificate authority. Empty: it uses none.</summary>
    public string Authority { get; init; } = "";

    /// <summary>When its TLS certificate expires, in seconds since 1970. 0: it has none.</summary>
    public uint CertificateExpires { get; init; }

    /// <summary>The format that its data folder is marked with.</summary>
    public int Format { get; init; }

    /// <summary>The cluster keys in its keytab.</summary>
    public KeyPins ClusterKeys { get; init; } = new("");

    /// <summary>The number of the key that it signs with.</summary>
    public uint Signs { get; init; }

    /// <summary>The number of a second signing key that it accepts; 0: none.</summary>
    public uint AlsoAccepts { get; init; }

    /// <summary>Why it could not store a key or a format. Empty: it could.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Others reach the instance, and this node's Redis port serves somebody without a password.</summary>
    public bool IsRedisOpen { get; init; }

    /// <summary>Other users of its machine may enter its data folder.</summary>
    public bool IsFolderOpen { get; init; }

    /// <summary>It is no member of the cluster, and holds no session: the gateways know whether it runs.</summary>
    public bool HasUplink { get; init; }

    /// <summary>What is wrong with its member of the metadata store. Empty: nothing, or it has none.</summary>
    public string MemberTrouble { get; init; } = "";

    /// <summary>In the leader's node info: the addresses of the voters, with blanks between.</summary>
    public string Voters { get; init; } = "";

    /// <summary>Those of them that the leader does not reach, or that need a snapshot first.</summary>
    public string UnreachedVoters { get; init; } = "";

    public string Place => Node.Place;

    public string Site => Scheduling.Geotags.SiteOf(Geotag);

    /// <summary>Whether a word is the node's name, one of its addresses, or its host.</summary>
    public bool IsMeantBy(string text) =>
        text.Length > 0
        && (text == Name || text == Place || text == DataPlace || text == Place[..Place.LastIndexOf(':')]);

    public NodeInfo WithMember(MemberStatus member)
    {
        var voters = member.Leadership.Serves ? member.Membership.Voters : [];
        var unreached = member
            .Replicas.Where(other => other.Standing is ReplicaStanding.Offline or ReplicaStanding.Snapshot)
            .Select(other => other.Member);
        return this with
        {
            MemberTrouble = member.Health.Stopped.Length > 0 ? member.Health.Stopped : member.Health.Trouble,
            Voters = string.Join(' ', voters),
            UnreachedVoters = string.Join(' ', voters.Intersect(unreached)),
        };
    }

    /// <summary>`key=value` with blanks between, so that other versions can add keys and skip them.</summary>
    public override string ToString()
    {
        (string Key, object Value)[] fields =
        [
            ("node", Node),
            ("name", Name),
            ("version", Version),
            ("levels", Levels),
            ("data", DataPlace),
            ("format", Format),
            ("keys", ClusterKeys.Text),
            ("signs", Signs),
            ("accepts", AlsoAccepts),
            ("problem", Problem),
            ("redis", IsRedisOpen ? "open" : ""),
            ("folder", IsFolderOpen ? "open" : ""),
            ("console", ConsoleUrl),
            ("root", RootAddresses),
            ("authority", Authority),
            ("certificate", CertificateExpires),
            ("uplink", HasUplink ? "yes" : ""),
            ("member", MemberTrouble),
            ("voters", Voters),
            ("unreached", UnreachedVoters),
            ("geotag", Geotag),
        ];
        return string.Join(' ', fields.Select(field => $"{field.Key}={Uri.EscapeDataString($"{field.Value}")}"));
    }

    /// <summary>Null: the text is no node info.</summary>
    public static NodeInfo? Parse(string text)
    {
        var fields = text.Split(' ').Select(field => field.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]);
        if (Incarnation.Parse(Text("node")) is not { } node || Levels.Parse(Text("levels")) is not { } levels)
            return null;
        return new NodeInfo(node, Text("name"), Text("version"), levels)
        {
            DataPlace = Text("data"),
            Geotag = Text("geotag"),
            ConsoleUrl = Text("console"),
            RootAddresses = Text("root"),
            Format = (int)Number("format"),
            ClusterKeys = new KeyPins(Text("keys")),
            Signs = Number("signs"),
            AlsoAccepts = Number("accepts"),
            Problem = Text("problem"),
            IsRedisOpen = Text("redis") == "open",
            IsFolderOpen = Text("folder") == "open",
            Authority = Text("authority"),
            CertificateExpires = Number("certificate"),
            HasUplink = Text("uplink") == "yes",
            MemberTrouble = Text("member"),
            Voters = Text("voters"),
            UnreachedVoters = Text("unreached"),
        };

        string Text(string key) => Uri.UnescapeDataString(fields[key].FirstOrDefault(""));

        uint Number(string key) => uint.TryParse(Text(key), CultureInfo.InvariantCulture, out var number) ? number : 0;
    }
}
