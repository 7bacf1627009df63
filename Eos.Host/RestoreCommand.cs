using Akka.Configuration;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Eos.Roster;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Creates a single-member metadata store from a checkpoint while the node is stopped.</summary>
public static class RestoreCommand
{
    public const string Word = "restore";

    /// <summary>Restores the metadata store and returns a summary for the user.</summary>
    /// <exception cref="ConfigurationException">An argument or setting is invalid.</exception>
    /// <exception cref="EosException">The restore failed.</exception>
    public static async Task<string> RunAsync(IReadOnlyList<string> args)
    {
        var at = args.ToList().IndexOf("--from");
        if (at < 0 || at + 1 == args.Count)
            throw new ConfigurationException("--from is missing; specify the directory of a checkpoint or of a member");
        var from = Path.GetFullPath(args[at + 1]);
        var options = HostOptions.Parse([.. args.Take(at), .. args.Skip(at + 2)]);
        if (options.Members is not [var member])
            throw new ConfigurationException(
                "restore requires exactly one --member: the remoting address of the node that will use the data directory"
            );
        return await RunAsync(from, options, member, replaces: false);
    }

    /// <summary>Restores an existing node under its previous address, moving its Raft files aside.</summary>
    /// <param name="newHost">The node's new host name, or null to keep the current one.</param>
    /// <exception cref="EosException">The restore failed.</exception>
    internal static async Task<string> ReplaceAsync(string from, string data, string cluster, string? newHost)
    {
        var record = NodeRecord.Read(data);
        var member =
            record.Settings.GetValueOrDefault(NodeConfig.HostKey) is { } host
            && FolderFiles.ReadLastAddress(data) is null
                ? $"{host}:{record.Settings.GetValueOrDefault(NodeSetup.PortKey, "2552")}"
                : FolderFiles.ReadLastAddress(data)
                    ?? throw new EosException(Errno.Invalid, $"the node in {data} has no address yet");
        if (newHost is not null)
            member = (newHost = HostOptions.HostOf(newHost)) + member[member.LastIndexOf(':')..];
        var options = new HostOptions(data, "", [], [member], null, [$"{NodeSetup.ClusterKey}={cluster}"]);
        return await RunAsync(from, options with { Host = newHost }, member, replaces: true);
    }

    private static async Task<string> RunAsync(string from, HostOptions options, string member, bool replaces)
    {
        from = DiskBackups.FindNewest([from]) ?? from;
        var config = NodeConfig
            .Given(options)
            .SafeWithFallback(ConfigurationFactory.ParseString($"eos.qdb.members = [\"{member}\"]"))
            .SafeWithFallback(Settings.Reference);
        var settings = RaftNodeSettings.From(config);
        using var former = LockSource(from, options.Data);
        using var folder = DataFolder.Take(options.Data);
        var place = Path.Combine(folder.Qdb, settings.Qdb.Group);
        var beside = folder.Qdb + StableStorage.NewSuffix;
        if (replaces && Directory.Exists(beside))
            Directory.Delete(beside, recursive: true); // Left over from an interrupted restore.
        var order = new GroupRestore.Order(
            from,
            replaces ? Path.Combine(beside, settings.Qdb.Group) : place,
            $"{settings.Qdb.Cluster}/{settings.Qdb.Group}",
            settings.Qdb.Members[0]
        );
        var state = StateSettings.From(new Settings(config, "eos.qdb.state"));
        var restored = await GroupRestore.RunAsync(order, state, settings.Log);
        var enablesTls = InheritTls(folder.Path, order.Folder, state, replaces);
        var lacksEncryption = LacksEncryption(folder.Path, order.Folder, config, state);
        var isRemembered = replaces || NodeRecord.Read(folder.Path).Settings.ContainsKey(NodeSetup.ClusterKey);
        if (isRemembered)
            NodeRecord.Change(folder.Path, record =>
                record with
                {
                    Token = null,
                    Members = [],
                    Roles = record.Roles.IsEmpty ? [] : [.. record.Roles.Union([EosNode.Qdb])],
                    Settings = (
                        options.Host is { } host ? record.Settings.SetItem(NodeConfig.HostKey, host) : record.Settings
                    ).SetItem(NodeSetup.ClusterKey, settings.Qdb.Cluster),
                }
            );
        if (replaces)
        {
            FolderFiles.MoveMemberFilesAside(folder);
            Directory.Move(beside, folder.Qdb);
            StableStorage.FlushFolder(folder.Path);
        }
        var next = replaces
            ? "start this node, then rejoin each of the other nodes with 'eos server --rejoin'"
            : $"set eos.qdb.cluster = {settings.Qdb.Cluster} on every node of the new group";
        if (enablesTls)
            next = $"the instance had TLS, so this node has it too; {next}";
        if (lacksEncryption)
            next =
                $"warning: the instance requires encryption, so this node starts only if {folder.Path} is encrypted "
                + $"or declared\n{next}";
        return $"""
            restored the group {order.Cluster} of {order.Member} in {place}
            from {from}
            with {restored.Rows} rows, digest {restored.Digest}, as after entry {restored.At.Index} of term {restored.At.Term} of the group {restored.Cluster} ({string.Join(
                ", ",
                restored.Members.All
            )})
            {next}; no node of the former group may serve any more
            modes, ACLs and settings are those of the backup; repeat the later changes that closed access
            run 'eos ns salvage' when all nodes serve; automatic deletion is paused until 'eos service release'
            """;
    }

    /// <summary>A restore only warns, because it may not see the settings that declare the folder.</summary>
    private static bool LacksEncryption(string data, string memberFolder, Config config, StateSettings state)
    {
        var rows = StateMaintenance.ReadConfiguration(
            new MemberFolder(memberFolder).State,
            EncryptionRequirement.Row,
            state
        );
        var node = new NodeEncryption(data, EncryptionProbe.From(new Settings(config, "eos.node")));
        return rows.Exists(row => EncryptionRequirement.Parse(row).IsRequired) && !node.OfDataFolder.MayBeEncrypted();
    }

    /// <summary>Turns TLS on for a node that has never run, if the instance had its own authority.</summary>
    /// <param name="savesSettings">Whether the restore may change the settings in the data folder.</param>
    /// <returns>Whether TLS was turned on.</returns>
    private static bool InheritTls(string data, string memberFolder, StateSettings state, bool savesSettings)
    {
        if (
            FolderFiles.ReadLastAddress(data) is not null
            || NodeRecord.Read(data).Settings.ContainsKey(NodeSetup.TlsKey)
            || !Read(RosterState.InfoRowOf("")).Exists(row => NodeInfo.Parse(row) is { Authority.Length: > 0 })
        )
            return false;

        var allowsPlain =
            Read(SystemConfiguration.FormatKey).Exists(format => Digits.Parse<int>(format) < Levels.SafeDefaultsFormat)
            || Read(InstanceRows.PrefixOf(NetworkPolicy.Section) + NetworkPolicy.PlainKey).Contains(NetworkPolicy.On);
        if (!allowsPlain)
            NodeAuthority.CreateKey(data);
        else if (savesSettings) // The lost nodes may have kept file contents off the plain ports by this setting.
            NodeRecord.Change(data, now => now with { Settings = now.Settings.SetItem(NodeSetup.TlsKey, "on") });
        return !allowsPlain || savesSettings;

        List<string> Read(string prefix) =>
            StateMaintenance.ReadConfiguration(new MemberFolder(memberFolder).State, prefix, state);
    }

    /// <summary>Locks the source if it is in another node's data directory. A checkpoint needs no lock.</summary>
    private static DataFolder? LockSource(string from, string target)
    {
        var data = Path.GetDirectoryName(Path.GetDirectoryName(from));
        return data is not null && data != target && DataFolder.IsOne(data) ? DataFolder.Take(data) : null;
    }
}
