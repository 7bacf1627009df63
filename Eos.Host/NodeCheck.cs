using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Eos.Fst;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Roster;
using Microsoft.Extensions.Logging.Abstractions;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host;

/// <summary>Implements <c>--check</c>, which tests a node's setup without changes and prints each result.</summary>
internal sealed class NodeCheck(HostOptions options, TextWriter output)
{
    private const long MinOpenFiles = 16_384,
        MinMemory = 1L << 30,
        MinFreeSpace = 1L << 30;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3),
        ClockTolerance = TimeSpan.FromSeconds(2);

    private static readonly (string Role, string Key, string Bind)[] Ports =
    [
        ("", NodeSetup.PortKey, NodeConfig.RemotingBindKey),
        (EosNode.Mgm, "eos.http.mgm-port", "eos.http.bind"),
        (EosNode.Fst, "eos.http.fst-port", "eos.http.bind"),
        (EosNode.Mgm, "eos.root.port", "eos.http.bind"),
        (EosNode.Fst, "eos.root.fst-port", "eos.http.bind"),
        (EosNode.Mgm, "eos.dav.port", "eos.http.bind"),
        (EosNode.Mgm, "eos.s3.port", "eos.http.bind"),
        (EosNode.Qdb, "eos.resp.port", "eos.resp.bind"),
    ];

    private static readonly (string Role, string Key, string Bind)[] TlsPorts =
    [
        (EosNode.Mgm, "eos.http.ssl.port", "eos.http.bind"),
        (EosNode.Mgm, "eos.dav.ssl-port", "eos.http.bind"),
        (EosNode.Mgm, "eos.s3.ssl-port", "eos.http.bind"),
    ];

    private Errno _firstErrno;

    /// <summary>Runs all checks and returns the errno of the first error. Warnings are not errors.</summary>
    public async Task<int> RunAsync()
    {
        foreach (var (title, names) in NativeLibraries.All)
            RunCheck("library", () => NativeLibraries.Load(title, names));
        foreach (var mistake in SettingsCheck.FindErrors(options))
            Fail("settings", Errno.Invalid, mistake);
        if (_firstErrno != Errno.None)
            return (int)_firstErrno;

        var record = NodeRecord.Read(options.Data);
        var given = NodeConfig.GivenOrSaved(options);
        var config = given
            .SafeWithFallback(NodeConfig.Listening(given))
            .SafeWithFallback($"{NodeSetup.PortKey} = 2552")
            .SafeWithFallback(Settings.Reference);
        RunCheck("settings", () => CheckSettings(record, config));
        RunCheck("data", () => CheckData(config));
        await CheckPortsAsync(config, record);
        foreach (var disk in record.Disks.Where(disk => !disk.IsRemoved))
            RunCheck("disk", () => CheckKnownDisk(disk));
        var disks = NodeSetup.NewDisks(options, record);
        foreach (var disk in disks)
            RunCheck("disk", () =>
                CheckNewDisk(disk, [.. disks, .. record.Disks.Where(d => !d.IsRemoved).Select(d => d.Path)])
            );
        if (MachineSettings.From(new Settings(config, "eos")).Backup.Folder is { Length: > 0 } backups)
            RunCheck("backup", () => CheckWritable(backups));
        await CheckClockAsync(config);
        CheckLimits();
        return (int)_firstErrno;
    }

    private string CheckSettings(NodeRecord record, Config config)
    {
        if (options.Token is null)
            NodeSetup.CheckIdentity(NodeConfig.Given(options), record, options.Data);
        if (HttpSettings.From(new Settings(config, "eos.http")) is { Tls: not null } http)
        {
            HttpTls.CreateUsers(http, NullLogger.Instance);
            CheckCertificate(
                CertificateNames.Complete(http, config, Path.Combine(options.Data, InstanceAuthority.FileName))!
            );
        }
        return "all keys are known and all values are in range";
    }

    private void CheckCertificate(HttpTlsSettings tls)
    {
        var isAutomatic = tls is { CertificatePath: "", AuthorityPath.Length: > 0 };
        var permittedAtStart = new NameConstraints(tls.PermittedNames);
        if (isAutomatic && !InstanceAuthority.Exists(tls.AuthorityPath))
            return;

        var certificate = new ServerCertificate(tls, SystemClock.Instance, NullLogger.Instance);
        var advice = isAutomatic ? "add it to eos.http.ssl.permitted-names on all nodes" : "get one that does";
        foreach (var name in certificate.UncoveredNames.Where(name => !isAutomatic || !permittedAtStart.Permits(name)))
            Print("warning", "tls", $"the certificate does not cover {name}: {advice}");
    }

    private string CheckData(Config config)
    {
        new NodeEncryption(options.Data, EncryptionProbe.From(new Settings(config, "eos.node"))).CheckDataFolder();
        if (IsRunning)
            Print("warning", "data", $"a node is running in {options.Data}, so its ports are not tested");
        return CheckWritable(options.Data);
    }

    private bool IsRunning
    {
        get
        {
            try
            {
                var file = Path.Combine(options.Data, "lock");
                using var held = File.Exists(file) ? File.OpenHandle(file, share: FileShare.ReadWrite) : null;
                return false;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                return e is IOException;
            }
        }
    }

    private async Task CheckPortsAsync(Config config, NodeRecord record)
    {
        var roles = options.HasRoles || record.Roles.IsEmpty ? options.Roles : record.Roles;
        var hasTls =
            NodeAuthority.IsFounder(options) || HttpSettings.From(new Settings(config, "eos.http")).Tls is not null;
        var wanted = Ports
            .Concat(hasTls ? TlsPorts : [])
            .Where(port => !IsRunning && (port.Role.Length == 0 || roles.Contains(port.Role)));
        var listeners = new List<TcpListener>();
        foreach (var (_, key, bind) in wanted.Where(port => config.GetInt(port.Key) != 0))
        {
            var host = config.GetString(bind);
            var port = config.GetInt(key);
            try
            {
                var address = IPAddress.TryParse(host, out var plain)
                    ? plain
                    : (await Dns.GetHostAddressesAsync(host))[0];
                listeners.Add(new TcpListener(address, port));
                listeners[^1].Start();
                Print("ok", "port", $"{host}:{port} is free ({key})");
            }
            catch (SocketException e)
            {
                var why = e.SocketErrorCode == SocketError.AddressAlreadyInUse ? Errno.Busy : Errno.Invalid;
                Fail("port", why, $"{host}:{port} can't be used ({key}): {ErrorText.Of(e)}");
            }
        }
        listeners.ForEach(listener => listener.Dispose());
    }

    private string CheckKnownDisk(DiskRecord disk) =>
        StoreCheck.LabelOf(disk.Path)?.Uuid == disk.Uuid
            ? CheckWritable(disk.Path)
            : throw new EosException(
                Errno.NoDevice,
                $"{disk.Path} does not have the label of filesystem {disk.Id}; is it mounted?"
            );

    private string CheckNewDisk(string disk, IReadOnlyList<string> all)
    {
        DiskPaths.Check(disk, all, options.Data);
        var mount = MountOf(disk);
        if (mount == "/")
            Print("warning", "disk", $"{disk} is on the root filesystem; is its disk mounted?");
        else if (all.FirstOrDefault(other => other != disk && MountOf(other) == mount) is { } twin)
            Print("warning", "disk", $"{disk} and {twin} are on the same filesystem, so its space is counted twice");
        return CheckWritable(disk);
    }

    private static string? MountOf(string path) =>
        DriveInfo
            .GetDrives()
            .Select(drive => drive.Name)
            .Where(mount => $"{path}/".StartsWith(mount.TrimEnd('/') + "/", StringComparison.Ordinal))
            .MaxBy(mount => mount.Length);

    /// <summary>Checks that a directory, or its nearest existing ancestor, is writable and has free space.</summary>
    private string CheckWritable(string folder)
    {
        var there = folder;
        while (!Path.Exists(there))
            there = Path.GetDirectoryName(there)!;
        DiskPaths.CheckWritable(there);
        var free = new DriveInfo(there).AvailableFreeSpace;
        if (free < MinFreeSpace)
            Print("warning", "space", $"{folder} has less than 1 GiB free");
        return $"{folder} can be written and synced, and has {free >> 20} MiB free";
    }

    /// <summary>Compares the clock with the HTTP Date header of other nodes, which has whole seconds only.</summary>
    private async Task CheckClockAsync(Config config)
    {
        var members = options.Members.Union(new Settings(config, "eos.qdb").Texts("members"));
        var port = config.GetInt("eos.http.mgm-port");
        var others = options.Token is { } token ? [token.Place] : members.Select(m => $"{NodeNames.HostOf(m)}:{port}");
        using var http = DirectHttp.Client(Timeout);
        http.Timeout = Timeout;
        foreach (var other in others.Distinct().Where(_ => options.Token is not null || port != 0))
        {
            try
            {
                using var answer = await http.GetAsync(new Uri($"http://{other}/health"));
                var off = (DateTimeOffset.UtcNow - answer.Headers.Date?.AddSeconds(0.5))?.Duration();
                if (off > ClockTolerance + TimeSpan.FromSeconds(1))
                    Fail(
                        "clock",
                        Errno.Invalid,
                        $"the clock differs from {other} by {off.Value.TotalSeconds:0} s; run chrony or ntpd"
                    );
                else if (off is not null)
                    Print("ok", "clock", $"the clock agrees with {other}");
            }
            catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
            {
                Print("warning", "clock", $"{other} does not respond, so the clocks were not compared");
            }
        }
        var built = File.GetLastWriteTimeUtc(typeof(NodeCheck).Assembly.Location);
        if (DateTime.UtcNow < built.AddDays(-1))
            Fail("clock", Errno.Invalid, $"the time is {DateTime.UtcNow:u}, which is before this program was built");
        else
            Print("ok", "clock", $"the time is {DateTime.UtcNow:u}");
    }

    private void CheckLimits()
    {
        var (files, memory) = (ProcessLimits.OpenFiles, ProcessLimits.Memory);
        var more = files < MinOpenFiles ? $": raise ulimit -n to {MinOpenFiles} or more" : "";
        Print(more.Length > 0 ? "warning" : "ok", "limits", $"the open file limit is {files}{more}");
        Print(memory < MinMemory ? "warning" : "ok", "limits", $"{memory >> 20} MiB of memory");
    }

    private void RunCheck(string what, Func<string> check)
    {
        try
        {
            Print("ok", what, check());
        }
        catch (Exception e)
            when (e is EosException or ConfigurationException or IOException or UnauthorizedAccessException)
        {
            Fail(what, (e as EosException)?.Why ?? Errno.Invalid, ErrorText.Of(e));
        }
    }

    private void Fail(string what, Errno why, string text)
    {
        _firstErrno = _firstErrno == Errno.None ? why : _firstErrno;
        Print("error", what, text);
    }

    private void Print(string verdict, string what, string text) => output.WriteLine($"{verdict, -8}{what, -9}{text}");
}
