using Akka.Actor;
using Akka.Event;
using Eos.Journal;
using Eos.Kernel;
using Eos.Master;
using Eos.Raft;
using Eos.Remoting;
using Eos.Roster;
using static Eos.Kv.SystemProtocol;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Converts an instance of an older format to the lowest format that this build writes. It runs before a node takes a
/// session or stores its node info, so no other code writes an older format.
/// <para>
/// Like <c>eos upgrade finish</c>, the conversion is one Raft entry that sets the format, so a crash leaves it either
/// done or not begun. Each node then marks its data folder (<see cref="NodeRoster"/>). Older data stays readable, and
/// these steps find what is left to do in the data itself, so they continue after a restart:
/// </para>
/// <list type="bullet">
/// <item><see cref="Kv.StateConversion"/> moves the large rows of format 1 into their own tables.</item>
/// <item><see cref="Kv.KvEngine"/> adds page checksums to <c>state.db</c>.</item>
/// <item><see cref="Kv.Indexes"/> shortens an index row when the row next changes.</item>
/// <item><see cref="NodeRoster"/> gives the store an id, which <see cref="Fst.DiskAdmission"/> adds to labels.</item>
/// <item><see cref="Fst.PackedDisk"/> adds checksums to the index of the packs.</item>
/// <item><see cref="Fst.BlockSumActor"/> adds block checksums to replicas.</item>
/// <item>The health service adds unfinished uploads, lifecycle rules and grantees to their indexes.</item>
/// <item>The worker of each tree indexes and counts what its snapshots have preserved.</item>
/// <item>The recycle service moves deleted entries into the bins of their teams and homes.</item>
/// </list>
/// </summary>
internal sealed class FormatConversion
{
    /// <summary>The max number of probes in flight, so that TLS handshakes don't delay each other too long.</summary>
    private const int MaxProbes = 16;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly ActorSystem _system;
    private readonly DataFolder _folder;
    private readonly KvGroup _group;
    private readonly ClusterLook _reader;
    private readonly string _self;

    /// <summary>The addresses of the Raft members that the settings or the data folder name.</summary>
    private readonly List<string> _members;

    private string _loggedWait = "";

    public FormatConversion(ActorSystem system, DataFolder folder)
    {
        _system = system;
        _folder = folder;
        _group = KvGroup.Get(system);
        _reader = new ClusterLook(_group.Client);
        var qdb = QdbSettings.From(new Settings(system.Settings.Config, "eos.qdb"));
        _self = QdbMember.Self(system, qdb).Value;
        _members = [.. qdb.Members.Select(member => member.Value).Union(NodeRecord.Read(folder.Path).Members)];
    }

    private static int Target => Levels.Current.Formats.Lowest;

    /// <summary>
    /// Returns the nodes that delay the conversion: the other voters if too few have upgraded, and any node whose
    /// session may still belong to a running older release.
    /// </summary>
    /// <param name="upgraded">The nodes that are known to run this release.</param>
    public static List<string> FindAwaited(List<string> voters, IEnumerable<string> sessions, List<string> upgraded)
    {
        var hasMajority = voters.Count(upgraded.Contains) > voters.Count / 2;
        return [.. sessions.Union(hasMajority ? [] : voters).Except(upgraded).Order(StringComparer.Ordinal)];
    }

    /// <summary>Stops the node beside an older member. Call before this node's member opens its files.</summary>
    /// <exception cref="EosException">ENOTSUP: the instance has an older format, and an older release runs.</exception>
    public async Task CheckMembersAsync(CancellationToken cancel)
    {
        var folderFormat = new FormatFile(_folder.Path).Read();
        if (folderFormat >= Target)
            return;
        var (older, _) = await ProbeAsync(_members, cancel);
        if (older.Count == 0)
            return;

        // The older nodes may have no quorum without this one. Then the folder is all that tells the format.
        _group.Serve(null, _members.Where(member => member != _self).Select(member => new MemberId(member)));
        if (await ReadRosterAsync() is { } roster ? NeedsConversion(roster) : folderFormat > 0)
            throw CreateOlderNodesError(older);
    }

    /// <summary>Returns when the instance is new or has a format that needs no conversion.</summary>
    /// <param name="member">Returns the status of this node's Raft member, or null if there is none.</param>
    /// <exception cref="EosException">ENOTSUP: the instance has an older format, and an older release runs.</exception>
    public async Task RunAsync(Func<RaftNodeProtocol.MemberStatus?> member, CancellationToken cancel)
    {
        while (true)
        {
            if (await ReadRosterAsync() is { } roster)
            {
                if (!NeedsConversion(roster))
                    return;
                if (await TryConvertAsync(roster, member()?.Membership, cancel))
                    return;
            }
            await Task.Delay(PollInterval, cancel);
        }
    }

    /// <summary>An instance that has keys but no format is not new: it predates formats.</summary>
    private static bool NeedsConversion(RosterState roster) =>
        roster.Format == 0 ? roster.SigningKeys is not null : roster.Format < Target;

    private async Task<RosterState?> ReadRosterAsync() =>
        await _reader.TakeAsync(Timeout) is { } picture ? RosterState.From(picture) : null;

    /// <param name="membership">Null on a node without a member, which leaves the conversion to the members.</param>
    private async Task<bool> TryConvertAsync(RosterState roster, Membership? membership, CancellationToken cancel)
    {
        List<string> voters = [.. membership?.Voters.Select(voter => voter.Value) ?? []];
        List<string> sessions = [.. roster.LiveIncarnations.Select(node => node.Place)];
        var nodes = voters.Union(sessions).Union(roster.NodeInfos.Select(info => info.Address));
        var (older, upgraded) = await ProbeAsync(voters.Count == 0 ? _members : _members.Union(nodes), cancel);
        if (older.Count > 0)
            throw CreateOlderNodesError(older);

        var awaited = voters.Count == 0 ? ["the voters"] : FindAwaited(voters, sessions, upgraded);
        if (awaited.Count > 0)
        {
            LogWait(string.Join(", ", awaited));
            return false;
        }

        // An older node that starts meanwhile stores its node info before it serves, which fails the version check.
        var entry = new SetConfiguration(roster.Version, RosterState.WriteFormat(Target), null);
        if (await _group.Client.DoAsync(entry, Timeout) is not ConfigurationSet)
            return false;
        _system.Log.Info("converted the instance to format {0}", Target);
        return true;
    }

    /// <summary>Sorts the running nodes by release. A node that does not respond is in neither list.</summary>
    private async Task<(List<string> Older, List<string> Upgraded)> ProbeAsync(
        IEnumerable<string> addresses,
        CancellationToken cancel
    )
    {
        var probe = new NodeProbe(_system.Settings.Config);
        List<NodeProbeResult> results = [];
        foreach (var batch in addresses.Where(address => address != _self).Chunk(MaxProbes))
            results.AddRange(await Task.WhenAll(batch.Select(address => probe.ProbeAsync(address, cancel))));

        var isUpgraded = results
            .Where(result => result.Name is not null)
            .ToLookup(result => result.Levels?.Formats.Lowest >= Target, result => result.Address);
        return ([.. isUpgraded[false]], [_self, .. isUpgraded[true]]);
    }

    private void LogWait(string awaited)
    {
        if (awaited != _loggedWait)
            _system.Log.Info("the conversion to format {0} is waiting for {1}", Target, awaited);
        _loggedWait = awaited;
    }

    private static EosException CreateOlderNodesError(List<string> older) =>
        new(
            Errno.NotSupported,
            $"the instance has an older format than {Target}, which can't be converted while an older release runs at "
                + $"{string.Join(", ", older)}. Nothing was stored. Put the old package back, finish that upgrade "
                + $"with 'eos upgrade finish' until the instance has format {Target}, and try again. Or stop all "
                + "nodes, and then start them with this release"
        );
}
