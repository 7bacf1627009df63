using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Master;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Roster;

/// <summary>Describes a node to the other nodes. The Raft group keeps it while the node is offline.</summary>
/// <param name="Node">The incarnation that wrote this record.</param>
/// <param name="Version">The version of the node's program, for display.</param>
internal sealed record NodeInfo(Incarnation Node, string Name, string Version, Levels Levels)
{
    /// <summary>The node's data endpoint and its name in <c>eos node ls</c>; empty without filesystems.</summary>
    public string DataAddress { get; init; } = "";

    /// <summary>The node's geotag, or empty if it has none.</summary>
    public string Geotag { get; init; } = "";

    /// <summary>The URL of the node's web console, or empty if it serves none.</summary>
    public string ConsoleUrl { get; init; } = "";

    /// <summary>The URLs of the node's S3 endpoints, comma-separated. The one with TLS comes first.</summary>
    public string S3Urls { get; init; } = "";

    /// <summary>The <c>host:port</c> of the <c>root://</c> endpoint and of its alias, comma-separated.</summary>
    public string RootAddresses { get; init; } = "";

    /// <summary>The SHA-256 fingerprint of the instance's own certificate authority, or empty if unused.</summary>
    public string Authority { get; init; } = "";

    /// <summary>The expiry time of the node's TLS certificate, in Unix seconds, or 0 if it has none.</summary>
    public uint CertificateExpires { get; init; }

    /// <summary>The node's names that its TLS certificate does not cover, separated by commas.</summary>
    public string UncoveredNames { get; init; } = "";

    /// <summary>The format recorded in the node's data folder.</summary>
    public int Format { get; init; }

    /// <summary>The fingerprints of the cluster keys in the node's keytab.</summary>
    public KeyPins ClusterKeys { get; init; } = new("");

    /// <summary>The id of the key that the node signs with.</summary>
    public uint SigningKeyId { get; init; }

    /// <summary>The id of a second signing key that the node accepts, or 0 if there is none.</summary>
    public uint SecondKeyId { get; init; }

    /// <summary>The reason why the node could not store a key or a format, or empty if there was no error.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Whether the instance is remotely reachable and this node's Redis port needs no password.</summary>
    public bool IsRedisOpen { get; init; }

    /// <summary>Whether the Redis port listens only on loopback, and needs no password.</summary>
    public bool IsRedisOpenOnLoopback { get; init; }

    /// <summary>Whether other users of the machine can enter the node's data folder.</summary>
    public bool IsFolderOpen { get; init; }

    /// <summary>Whether the node has an uplink instead of a cluster session. Gateways track its liveness.</summary>
    public bool HasUplink { get; init; }

    /// <summary>The problem of the node's Raft member, or empty if there is no problem or no member.</summary>
    public string MemberTrouble { get; init; } = "";

    /// <summary>The addresses of the voters, separated by spaces. Set only in the leader's node info.</summary>
    public string Voters { get; init; } = "";

    /// <summary>The voters that the leader can't reach, or that need a snapshot first.</summary>
    public string UnreachedVoters { get; init; } = "";

    /// <summary>Whether the group has two voters only on its way from one to three.</summary>
    public bool IsGroupGrowing { get; init; }

    /// <summary>Whether the node's session is repeatedly renewed late.</summary>
    public bool IsStarved { get; init; }

    /// <summary>The encryption of the node's data folder.</summary>
    public EncryptionKind Encryption { get; init; }

    /// <summary>The serial number of the <see cref="EncryptionRequirement"/> that the node has applied.</summary>
    public uint EncryptionSerial { get; init; }

    /// <summary>The folder of the node's scheduled backups, or empty if it has none.</summary>
    public string BackupFolder { get; init; } = "";

    public EncryptionKind BackupEncryption { get; init; }

    public string Address => Node.Place;

    public string Site => Scheduling.Geotags.SiteOf(Geotag);

    /// <summary>Checks whether a text is the node's name, one of its addresses, or its host.</summary>
    public bool Matches(string text) =>
        text.Length > 0
        && (text == Name || text == Address || text == DataAddress || text == Address[..Address.LastIndexOf(':')]);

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

    /// <summary>Returns space-separated <c>key=value</c> pairs, so that versions can add and skip keys.</summary>
    public override string ToString()
    {
        (string Key, object Value)[] fields =
        [
            ("node", Node),
            ("name", Name),
            ("version", Version),
            ("levels", Levels),
            ("data", DataAddress),
            ("format", Format),
            ("keys", ClusterKeys.Text),
            ("signs", SigningKeyId),
            ("accepts", SecondKeyId),
            ("problem", Problem),
            ("redis", IsRedisOpen ? "open" : ""),
            ("redis.loopback", IsRedisOpenOnLoopback ? "open" : ""),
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
        if (UncoveredNames.Length > 0)
            fields = [.. fields, ("uncovered", UncoveredNames)];
        if (S3Urls.Length > 0)
            fields = [.. fields, ("s3", S3Urls)];
        if (IsGroupGrowing)
            fields = [.. fields, ("growing", "yes")];
        if (IsStarved)
            fields = [.. fields, ("starved", "yes")];
        if (Encryption != EncryptionKind.Unknown)
            fields = [.. fields, ("encryption", Encryption.Name()), ("encryption-serial", EncryptionSerial)];
        if (BackupFolder.Length > 0)
            fields = [.. fields, ("backups", BackupFolder), ("backup-encryption", BackupEncryption.Name())];
        return string.Join(' ', fields.Select(field => $"{field.Key}={Uri.EscapeDataString($"{field.Value}")}"));
    }

    /// <summary>Parses the output of <see cref="ToString"/>. Returns null if the text is malformed.</summary>
    public static NodeInfo? Parse(string text)
    {
        var fields = text.Split(' ').Select(field => field.Split('=', 2)).ToLookup(pair => pair[0], pair => pair[^1]);
        if (Incarnation.Parse(Text("node")) is not { } node || Levels.Parse(Text("levels")) is not { } levels)
            return null;
        return new NodeInfo(node, Text("name"), Text("version"), levels)
        {
            DataAddress = Text("data"),
            Geotag = Text("geotag"),
            ConsoleUrl = Text("console"),
            S3Urls = Text("s3"),
            RootAddresses = Text("root"),
            Format = (int)Number("format"),
            ClusterKeys = new KeyPins(Text("keys")),
            SigningKeyId = Number("signs"),
            SecondKeyId = Number("accepts"),
            Problem = Text("problem"),
            IsRedisOpen = Text("redis") == "open",
            IsRedisOpenOnLoopback = Text("redis.loopback") == "open",
            IsFolderOpen = Text("folder") == "open",
            Authority = Text("authority"),
            CertificateExpires = Number("certificate"),
            UncoveredNames = Text("uncovered"),
            HasUplink = Text("uplink") == "yes",
            MemberTrouble = Text("member"),
            Voters = Text("voters"),
            UnreachedVoters = Text("unreached"),
            IsGroupGrowing = Text("growing") == "yes",
            IsStarved = Text("starved") == "yes",
            Encryption = EncryptionKinds.Parse(Text("encryption")),
            EncryptionSerial = Number("encryption-serial"),
            BackupFolder = Text("backups"),
            BackupEncryption = EncryptionKinds.Parse(Text("backup-encryption")),
        };

        string Text(string key) => Uri.UnescapeDataString(fields[key].FirstOrDefault(""));

        uint Number(string key) => uint.TryParse(Text(key), CultureInfo.InvariantCulture, out var number) ? number : 0;
    }
}
