using System.Globalization;
using Eos.Client;
using Eos.Kernel;
using Eos.Mount;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// Three simulated nodes, each with a mount and the other protocols. No data is stored: a file's modification time
/// stands for its contents.
/// </summary>
internal sealed class SimulatedSite : INameSite, IDisposable
{
    public const uint User = 1001;

    /// <summary>Thread ids that no real process can have, because the mount looks them up in <c>/proc</c>.</summary>
    private const uint FirstThread = 5_000_000;

    private const int RoundsAtATime = 10;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    private readonly SimulatedCluster _cluster;
    private readonly SimulatedProcess _programs;
    private readonly List<(SimulatedMount Mount, SimulatedDentries Kernel)> _mounts = [];
    private readonly Dictionary<SimulatedNode, SimulatedEndpoint> _endpoints = [];
    private readonly Dictionary<string, DirectoryId> _buckets = [];
    private readonly HashSet<uint> _busyThreads = [];

    private SimulatedSite(SimulatedWorld world)
    {
        _cluster = new(world);
        _programs = new(world);
    }

    public TimeSpan MountCache { get; } = new MountOptions("").Cache;

    public TimeSpan Now => _cluster.World.Now;

    public static NameReport Run(ulong seed, TimeSpan time, Action<string> progress)
    {
        var world = new SimulatedWorld(seed);
        using var site = new SimulatedSite(world);
        var workload = new NameWorkload(site, seed, progress);
        world.Run(site._programs, async () =>
        {
            await site.StartAsync();
            await workload.RunAsync(time, RoundsAtATime);
        });
        return new(workload.Rounds);
    }

    public static Instant TimeOf(string contents) =>
        Instant.Epoch + TimeSpan.FromSeconds(long.Parse(contents, CultureInfo.InvariantCulture));

    /// <summary>A file that nobody has written to has the time of its creation, which has more digits.</summary>
    public static string ContentsOf(Instant modified) =>
        $"{modified.Seconds}" is { Length: 8 } contents ? contents : "";

    public Task PauseAsync(TimeSpan time) => Ambient.DelayAsync(time);

    public async Task<CallResult> CallAsync(NameClient client, NameRequest request)
    {
        var calling =
            client.Protocol == NameProtocol.Mount ? CallMountAsync(client, request) : CallNodeAsync(client, request);
        try
        {
            return new(CallOutcome.Done, await calling.WaitAsync(CallTimeout, Ambient.Time));
        }
        catch (TimeoutException)
        {
            return new(CallOutcome.Unknown, "no answer");
        }
        catch (EosException error)
        {
            return error.Why switch
            {
                Errno.NoEntry => new(CallOutcome.NotFound),
                Errno.Exists => new(CallOutcome.Exists),
                Errno.NotEmpty => new(CallOutcome.NotEmpty),
                Errno.AccessDenied or Errno.NotPermitted => new(CallOutcome.Denied),
                _ => new(CallOutcome.Unknown, error.Why == Errno.InputOutput ? error.Message : $"{error.Why}"),
            };
        }
    }

    public async Task InjectAsync(NameFault fault)
    {
        var (kind, node, time) = fault;
        if (kind == NameFaultKind.PowerLoss)
            _cluster.Restart(node);
        await (
            kind switch
            {
                NameFaultKind.PausedNode => _cluster[node].Process.PauseAsync(time),
                NameFaultKind.PausedMount => _mounts[node - 1].Mount.Process.PauseAsync(time),
                NameFaultKind.CutLink => _cluster.CutAsync(node, fault.NextNode, time),
                _ => _cluster.CutAsync(node, peer: null, time),
            }
        );
        while (!_cluster.Nodes.All(one => _cluster.Store.IsMember(one) && !one.Process.IsDead))
            await PauseAsync(TimeSpan.FromMilliseconds(100));
    }

    public void Dispose() => _mounts.ForEach(one => one.Mount.Dispose());

    private async Task StartAsync()
    {
        _cluster.Start();
        await PauseAsync(TimeSpan.FromSeconds(1));
        var root = new SimulatedTransport(_cluster, node: 1, failsOver: false).Connect(uid: 0);
        await CreateBucketAsync(root, INameSite.PlainBucket);
        var recycled = await CreateBucketAsync(root, INameSite.BucketWithBin);
        await root.SetAttributesAsync(recycled, NoOptions.Add(RecycleBin.Key, $"{RecycleBin.Root("dev")}"));

        for (var node = 1; node <= INameSite.Nodes; node++)
        {
            var mount = new SimulatedMount(_cluster);
            _mounts.Add((mount, new(mount, _programs)));
            await mount.StartAsync(node);
        }
    }

    private async Task<string> CreateBucketAsync(EosClient root, string name)
    {
        var path = $"{INameSite.Buckets}/{name}";
        await root.MakeDirectoryAsync(path, parents: true, Modes.Parse("755"));
        await root.ChangeOwnerAsync(path, $"{User}", $"{User}");
        _buckets[name] = new((await root.StatAsync(path)).Id);
        return path;
    }

    /// <summary>Threads are used again, as in a real program, because the mount remembers their retries.</summary>
    private async Task<string> CallMountAsync(NameClient client, NameRequest request)
    {
        var thread = FirstThread;
        while (!_busyThreads.Add(thread))
            thread++;
        try
        {
            return await new SimulatedSystemCall(_mounts[client.Node - 1].Kernel, thread, request).RunAsync();
        }
        finally
        {
            _busyThreads.Remove(thread);
        }
    }

    private async Task<string> CallNodeAsync(NameClient client, NameRequest request)
    {
        var node = _cluster[client.Node];
        var calling = node.Process.RunAsync(() =>
            (_endpoints.GetValueOrDefault(node) ?? (_endpoints[node] = new(node, _buckets))).CallAsync(
                client.Protocol,
                request
            )
        );
        while (await Task.WhenAny(calling, PauseAsync(TimeSpan.FromSeconds(1))) != calling)
            if (node.Process.IsDead)
                throw new EosException(Errno.NoNetwork, "the node has died");
        return await calling;
    }
}
