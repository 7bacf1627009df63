using System.Collections.Immutable;
using Akka.Configuration;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Roster;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>
/// Prepares a node for startup. Joins the instance if a token is given, and records the host, disks and instance in the
/// data folder, so that later starts need only <c>--data</c>.
/// </summary>
internal sealed class NodeSetup(HostOptions options, DataFolder folder)
{
    public const string PortKey = "akka.remote.dot-netty.tcp.port",
        ClusterKey = "eos.qdb.cluster",
        TlsKey = "eos.http.ssl.automatic";

    private const string FilesystemsKey = "eos.fst.filesystems",
        InstanceKey = "eos.instance";

    /// <summary>The keys of the settings that identify a node to other nodes.</summary>
    private static readonly string[] IdentityKeys = [NodeConfig.HostKey, PortKey, ClusterKey, InstanceKey];

    private readonly Config _explicitConfig = NodeConfig.Given(options);

    /// <summary>Checks whether a node has ever run in the data folder.</summary>
    public static bool HasRun(string data) =>
        Directory.Exists(Path.Combine(data, "qdb")) || File.Exists(DataFolder.JournalOf(data));

    /// <summary>
    /// Returns the disk paths, from the command line, settings or record, that are not registered yet.
    /// </summary>
    public static ImmutableArray<string> NewDisks(HostOptions options, NodeRecord record) =>
        [
            .. options
                .Disks.Union(
                    MachineSettings
                        .From(new Settings(NodeConfig.Given(options), "eos"))
                        .Disks.Select(DiskPaths.Normalize)
                )
                .Union(record.NewDisks)
                .Except(record.Disks.Select(disk => disk.Path)),
        ];

    /// <exception cref="ConfigurationException">The settings conflict with the node's recorded identity.</exception>
    public static void CheckIdentity(Config given, NodeRecord record, string data)
    {
        foreach (var key in IdentityKeys.Where(given.HasPath))
            if (
                record.Settings.GetValueOrDefault(key) is { } kept
                && given.GetString(key) is var other and not "0"
                && other != kept
            )
                throw new ConfigurationException(
                    $"{key} is '{other}', but the node in {data} has '{kept}', which cannot be changed"
                );
    }

    /// <returns>The options, with the node name and roles that are recorded in the data folder.</returns>
    public async Task<HostOptions> RunAsync(CancellationToken cancel)
    {
        var isNew = !HasRun(folder.Path);
        var record = NodeRecord.Read(folder.Path);
        var joins = options.Token is { } token && (options.Rejoins ? record.Token != token.Key.Id : !record.HasJoined);
        if (joins && !isNew && !options.Rejoins)
            throw new EosException(
                Errno.Exists,
                $"a node has already run in {folder.Path}: use --join with a new folder, or use --rejoin"
            );
        if (!joins)
            CheckIdentity(_explicitConfig, record, folder.Path);
        NodeConfig.Listening(NodeConfig.GivenOrSaved(options));

        var disks = NewDisks(options, record);
        if (!disks.IsEmpty && !options.Roles.Contains(EosNode.Fst))
            throw new ConfigurationException("only a node with the role fst can have disks");
        foreach (var disk in disks)
            DiskPaths.Check(
                disk,
                disks.Concat(record.Disks.Where(d => !d.IsRemoved).Select(d => d.Path)).Append(FstFolder),
                folder.Path
            );

        if (joins)
            await JoinAsync(options.Token!, disks, cancel);
        else if (isNew && options.Host is { } host && !record.HasJoined)
            SaveIdentity(host, CreateFounderSettings(record));
        else if (options.Host is { } other && !record.Settings.ContainsKey(NodeConfig.HostKey))
            CheckFormerHost(other);
        record = NodeRecord.Change(folder.Path, now =>
            WithDisks(now with { Settings = now.Settings.SetItems(options.Shorthands) }, disks, isNew)
        );
        if (options.OnlyInits)
            record = NodeRecord.Change(folder.Path, WithOverrides);
        NodeAuthority.Prepare(options, folder, record);
        return options with
        {
            Name = options.HasName ? options.Name : record.Name ?? options.Name,
            Roles = options.HasRoles || record.Roles.IsEmpty ? options.Roles : record.Roles,
            PrintsToken = options.PrintsToken && isNew && options.Members.Count == 0,
        };
    }

    /// <summary>Records the settings of <c>--set</c>. The node keeps its identity, such as its port.</summary>
    private NodeRecord WithOverrides(NodeRecord record)
    {
        var settings =
            from pair in options.Overrides.Select(text => text.Split('=', 2))
            let key = pair[0].Trim()
            where !IdentityKeys.Contains(key) || (pair[1] != "0" && !record.Settings.ContainsKey(key))
            select KeyValuePair.Create(key, pair[1]);
        return record with { Settings = record.Settings.SetItems(settings) };
    }

    private string FstFolder => Path.Combine(folder.Path, "fst");

    /// <summary>Rejects a change of host, because the node's Raft member is named after its address.</summary>
    private void CheckFormerHost(string host)
    {
        if (FolderFiles.ReadLastAddress(folder.Path) is { } place && NodeNames.HostOf(place) != host)
            throw new ConfigurationException(
                $"--host is '{host}', but the node in {folder.Path} is known as {place}, which cannot be changed: for a single node, run 'eos restore {folder.Qdb}/main --data {folder.Path} --cluster NEW-ID --host {host}'"
            );
    }

    /// <summary>
    /// Records the new disks. A new node with disks gets no filesystem in its data folder. A new node without disks
    /// gets a disk there if its filesystem id cannot be derived from its name.
    /// </summary>
    private NodeRecord WithDisks(NodeRecord record, ImmutableArray<string> disks, bool isNew)
    {
        var isNumbered = record.HasJoined || record.Settings.ContainsKey(NodeConfig.HostKey);
        var hasCount =
            _explicitConfig.HasPath(FilesystemsKey) || record.Settings.GetValueOrDefault(FilesystemsKey, "0") != "0";
        if (!isNew || (disks.IsEmpty && !isNumbered) || hasCount)
            return record with { NewDisks = disks };
        var inFolder = Path.Combine(folder.Path, "disk");
        var stores = (record.Roles.IsEmpty ? options.Roles : record.Roles).Contains(EosNode.Fst);
        return record with
        {
            NewDisks = disks.Remove(inFolder) is [] && stores ? [inFolder] : disks.Remove(inFolder),
            Settings = record.Settings.SetItem(FilesystemsKey, "0"),
        };
    }

    /// <summary>Returns a new instance's identity settings. A sole founder also generates the cluster id.</summary>
    private Dictionary<string, string> CreateFounderSettings(NodeRecord record)
    {
        var settings = IdentityKeys
            .Where(_explicitConfig.HasPath)
            .ToDictionary(key => key, key => _explicitConfig.GetString(key));
        if (
            options.Members.Count == 0
            && !_explicitConfig.HasPath("eos.qdb.members")
            && !record.Settings.ContainsKey(ClusterKey)
        )
            settings.TryAdd(ClusterKey, $"eos-{Guid.NewGuid().ToString("n")[..8]}");
        return settings;
    }

    private void SaveIdentity(
        string host,
        IEnumerable<KeyValuePair<string, string>> settings,
        Func<NodeRecord, NodeRecord>? more = null
    ) => NodeRecord.Change(folder.Path, record =>
        {
            // A node with a host setting accepts connections from other machines.
            var isNamed = options.Host is not null || !HostSettings.IsLoopback(host);
            var all = record.Settings.SetItems(settings);
            var next = record with
            {
                Name = options.HasName ? options.Name : record.Name ?? NameOf(host),
                Roles = options.HasRoles ? [.. options.Roles] : record.Roles,
                Settings = isNamed ? all.SetItem(NodeConfig.HostKey, host) : all,
            };
            return more?.Invoke(next) ?? next;
        });

    private string NameOf(string host) =>
        HostSettings.IsLoopback(host) ? options.Name
        : Uri.CheckHostName(host) == UriHostNameType.Dns ? host.Split('.')[0]
        : host;

    /// <summary>Returns the data folder and the empty disks, as far as they are not encrypted.</summary>
    private List<string> FindUnencrypted(Config config, ImmutableArray<string> disks)
    {
        var probe = EncryptionProbe.From(new Settings(config, "eos.node"));
        var paths = disks.Where(disk => StoreCheck.LabelOf(disk) is null && !probe.Detect(disk).IsEncrypted()).ToList();
        if (!new NodeEncryption(folder.Path, probe).OfDataFolder.IsEncrypted())
            paths.Insert(0, folder.Path);
        return paths;
    }

    /// <summary>Joins the instance. Safe to retry after any failure: the token is bound to the attempt id.</summary>
    private async Task JoinAsync(JoinToken token, ImmutableArray<string> disks, CancellationToken cancel)
    {
        var known = NodeConfig.GivenOrSaved(options);
        var record = NodeRecord.Change(folder.Path, now =>
            now.Attempt.Length > 0 ? now : now with { Attempt = $"{Guid.NewGuid():n}" }
        );
        var host = known.GetString(NodeConfig.HostKey)
            ?? NodeAddresses.Bracketed(await JoinClient.OwnAddressAsync(token, cancel));
        var port = await RemotingPort.TakeAsync(
            known.SafeWithFallback(NodeConfig.Listening(known)).SafeWithFallback($"{PortKey} = 2552"),
            folder,
            TimeSpan.Zero
        );
        var roles = options.HasRoles ? [.. options.Roles] : record.Roles;
        var grant = await JoinClient.RequestJoinAsync(
            token,
            new JoinRequest($"{host}:{port}", roles, record.Attempt)
            {
                Geotag = known.GetString("eos.node.geotag", ""),
                UnencryptedPaths = FindUnencrypted(known, disks),
                HasOwnCertificate = known.GetString("eos.http.ssl.certificate.path", "").Length > 0,
            },
            cancel
        );
        foreach (var key in IdentityKeys.Where(key => _explicitConfig.HasPath(key) && grant.Settings.ContainsKey(key)))
            if (_explicitConfig.GetString(key) != grant.Settings[key])
                throw new ConfigurationException(
                    $"{key} is '{_explicitConfig.GetString(key)}' on this node, but '{grant.Settings[key]}' in the instance: remove that setting, and use the same token again"
                );

        FolderFiles.MoveMemberFilesAside(folder);
        KeyFile.Write(folder.Keytab, grant.Keytab, overwrite: true);
        if (grant.Authority is { } authority)
            KeyFile.Write(folder.Authority, authority, overwrite: true);
        else if (!known.HasPath(TlsKey))
            File.Delete(folder.Authority); // The folder may have begun as an instance of its own.
        var needsTls = grant.Authority is not null && !grant.Settings.ContainsKey(JoinGrant.OptionalTlsKey);
        var shared = needsTls ? grant.Settings.Add(TlsKey, "on") : grant.Settings.Remove(JoinGrant.OptionalTlsKey);
        SaveIdentity(host, shared.Add(PortKey, $"{port}"), now =>
            now with
            {
                Members = grant.Members,
                Roles = grant.Roles,
                Token = token.Key.Id,
            }
        );
    }
}
