using Eos.Kernel;
using Eos.Mount;
using Microsoft.Win32.SafeHandles;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// The product's file system with all its caches, in a simulated process. A pair of sockets takes the place of
/// <c>/dev/fuse</c>.
/// </summary>
internal sealed class SimulatedMount : IDisposable
{
    private const int ResponseHeaderSize = 16;

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly SimulatedCluster _cluster;
    private readonly SafeFileHandle _device;
    private readonly FileStream _kernelEnd;
    private readonly FuseChannel _channel;
    private readonly List<SafeFileHandle> _journals = [];
    private FileSystem _system = null!;

    public SimulatedMount(SimulatedCluster cluster)
    {
        _cluster = cluster;
        (_device, var kernelEnd) = Libc.SocketPair();
        _kernelEnd = new FileStream(Libc.Adopt(Detach(kernelEnd)), FileAccess.ReadWrite, bufferSize: 0);
        _channel = new FuseChannel(_device);
        Process = new(cluster.World) { AfterStep = PassOnResponses };
    }

    public SimulatedProcess Process { get; }

    /// <summary>Receives each response or notification: its request's id or 0, its code, and its body.</summary>
    public Action<ulong, int, byte[]> Responded { get; set; } = (_, _, _) => { };

    public Task StartAsync(int node) =>
        Process.RunAsync(async () =>
        {
            var client = new SimulatedTransport(_cluster, node, failsOver: true).Connect(SimulatedSite.User);
            var options = new MountOptions("/nonexistent") { Path = INameSite.Buckets };
            var id = _cluster.World.Random.Next();
            var nodes = new NodeTable(await NodeLocator.StatAsync(client, options.Path));
            var callers = new Callers(client, allowsOthers: false, isTrusted: true, logins: null, id);
            var journal = new RestartJournal(null, _journals.Add);

            // Files stay empty, so nothing is spooled.
            var mount = new MountContext(id, options, client, callers, _channel, nodes, journal, Spools: null!, Log);
            mount.Leases.HasOpenState = await LeaseRenewals.HasOpenStateAsync(client, options, id);
            _system = new FileSystem(mount);
            var renewals = new LeaseRenewals(mount, _system.Waits, _system.ReportOpensAsync, Log);
            mount.Leases.RequestRenewal = () => _ = renewals.RenewAsync();
            Process.Start(() => TickAsync(renewals));
        });

    /// <summary>Queues a request, which the mount reads when it next runs.</summary>
    public void Send(byte[] request) =>
        Process.Start(() =>
        {
            _kernelEnd.Write(request);
            _system.Dispatch(_channel.Receive(until: null)!);
            return Task.CompletedTask;
        });

    public void Dispose()
    {
        _device.Dispose();
        _kernelEnd.Dispose();
        _journals.ForEach(journal => journal.Dispose());
    }

    private static int Detach(SafeFileHandle handle)
    {
        var descriptor = (int)handle.DangerousGetHandle();
        handle.SetHandleAsInvalid();
        return descriptor;
    }

    /// <summary>The mount logs the stack trace only of an unexpected exception.</summary>
    private void Log(string text)
    {
        if (text.Contains("   at ", StringComparison.Ordinal))
            _cluster.World.Fail(new InvalidOperationException(text));
    }

    private async Task TickAsync(LeaseRenewals renewals)
    {
        while (true)
        {
            _system.Tick();
            _ = renewals.RenewIfDueAsync();
            await Ambient.DelayAsync(TickInterval);
        }
    }

    private void PassOnResponses()
    {
        while (Libc.AwaitReadable(_kernelEnd.SafeFileHandle, TimeSpan.Zero))
        {
            var header = new byte[ResponseHeaderSize];
            _kernelEnd.ReadExactly(header);
            var body = new byte[BitConverter.ToInt32(header) - ResponseHeaderSize];
            _kernelEnd.ReadExactly(body);
            Responded(BitConverter.ToUInt64(header, 8), BitConverter.ToInt32(header, 4), body);
        }
    }
}
