using System.Globalization;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A first-day instance and its rivals in a temporary folder. Each part starts on first use.</summary>
internal sealed class Testbed : IAsyncDisposable
{
    private static readonly TimeSpan SlowRoundTrip = TimeSpan.FromMilliseconds(50);

    private readonly Stack<IAsyncDisposable> _started = new();
    private FirstDayNodes? _nodes;
    private TlsBucket[]? _buckets;
    private (MountedFolder, MountedFolder)? _mounts;
    private MountedFolder? _home;
    private MountedFolder? _releasedHome;
    private MountedFolder? _gluster;
    private GlusterServers? _glusterServers;

    public string Folder { get; } = Directory.CreateTempSubdirectory("eos-bench-").FullName;

    public static int ParseRounds(string text) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out var rounds) && rounds > 0
            ? rounds
            : throw new EosException(Errno.Invalid, $"the number of rounds must be at least 1, but is '{text}'");

    public async Task<FirstDayNodes> GetNodesAsync()
    {
        if (_nodes is null)
        {
            _nodes = Own(new FirstDayNodes(Path.Combine(Folder, "nodes")));
            await _nodes.StartAsync();
        }
        return _nodes;
    }

    /// <summary>Returns a bucket of Eos and one of MinIO, in that order.</summary>
    public async Task<TlsBucket[]> GetBucketsAsync() => _buckets ??= await CreateBucketsAsync();

    public async Task<(MountedFolder Eos, MountedFolder Seaweed)> GetMountsAsync() => _mounts ??= await MountAsync();

    public async Task<MountedFolder> GetHomeAsync() => _home ??= await MountHomeAsync("eos", await GetNodesAsync());

    /// <summary>Returns the mounted home of a second instance, whose nodes and mount run the last release.</summary>
    public async Task<MountedFolder> GetReleasedHomeAsync()
    {
        if (_releasedHome is not null)
            return _releasedHome;

        var program = Environment.GetEnvironmentVariable("EOS_RELEASE");
        if (!File.Exists(program))
            throw new EosException(Errno.NoEntry, $"EOS_RELEASE must name a release's eos program, but is '{program}'");
        var nodes = Own(
            new FirstDayNodes(Path.Combine(Folder, "old-nodes"))
            {
                Program = Path.GetFullPath(program),
                FounderOptions = ["--tls", "--posix"],
                SetupCommands = ["vid anonymous off", "snapshot schedule /eos/dev hourly=24 daily=30"],
            }
        );
        await nodes.StartAsync();
        return _releasedHome = await MountHomeAsync("release", nodes);
    }

    public async Task<MountedFolder> GetGlusterAsync()
    {
        if (_gluster is not null)
            return _gluster;

        var servers = await GetGlusterServersAsync();
        _gluster = Own(new MountedFolder("glusterfs", Folder));
        await _gluster.MountGlusterAsync(servers.Network);
        return _gluster;
    }

    public async Task<GlusterServers> GetGlusterServersAsync()
    {
        _glusterServers ??= Own(new GlusterServers(Path.Combine(Folder, "bricks")));
        await _glusterServers.WaitUntilReadyAsync();
        return _glusterServers;
    }

    /// <summary>Starts an XRootD server, and returns the URL of its folder.</summary>
    public async Task<string> StartXRootDAsync()
    {
        ExternalCommand.Require("xrootd", "Debian package xrootd-server");
        await ServerProcess.RunAsync("chmod", "711", Folder); // The server may run as nobody.
        var port = ServerProcess.FreePorts(1)[0];
        Own((await RootBench.StartXRootDAsync(Folder, port))!);
        await new ExternalCommand("xrdfs", "XRD_CONNECTIONRETRY=1").RetryAsync(
            $"127.0.0.1:{port}",
            "stat",
            RootBench.XRootDPath
        );
        return $"root://127.0.0.1:{port}/{RootBench.XRootDPath}";
    }

    /// <summary>Stops a part with the testbed, before those that were started earlier.</summary>
    public T Own<T>(T part)
        where T : IAsyncDisposable
    {
        _started.Push(part);
        return part;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in _started)
            await part.DisposeAsync();
        Directory.Delete(Folder, recursive: true);
    }

    private async Task<TlsBucket[]> CreateBucketsAsync()
    {
        ExternalCommand.Require("minio", "conda-forge package minio-server");
        var folder = Path.Combine(Folder, "minio");
        var certificate = MinioNodes.CreateCertificate(folder);
        var minio = Own(MinioNodes.Start(folder, nodes: 3, drives: 3, scheme: "https")!);
        string[] key = [$"AWS_ACCESS_KEY_ID={S3Client.KeyId}", $"AWS_SECRET_ACCESS_KEY={S3Client.Secret}"];

        var nodes = await GetNodesAsync();
        return
        [
            await nodes.CreateBucketAsync(),
            await TlsBucket.CreateAsync(minio.Port, certificate, key, minio.Processes),
        ];
    }

    private async Task<(MountedFolder, MountedFolder)> MountAsync()
    {
        ExternalCommand.Require("weed", "conda-forge package seaweedfs");
        var nodes = await GetNodesAsync();
        var eos = await GetHomeAsync();
        var seaweed = Own(new MountedFolder("seaweedfs", Folder) { SlowRoundTrip = SlowRoundTrip });
        await Task.WhenAll(eos.MountSlowHomeAsync(nodes), seaweed.MountSeaweedAsync());
        return (eos, seaweed);
    }

    private async Task<MountedFolder> MountHomeAsync(string name, FirstDayNodes nodes)
    {
        var mount = Own(new MountedFolder(name, Folder) { SlowRoundTrip = SlowRoundTrip });
        await mount.MountHomeAsync(nodes);
        return mount;
    }
}
