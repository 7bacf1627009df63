using System.Text;
using Eos.Client;
using Eos.Mount;

namespace Eos.Tests.Support;

/// <summary>A file that the code of a mount has open for writing, without a kernel, a supervisor or ticks.</summary>
internal sealed class MountedFile : IDisposable
{
    private readonly TemporaryFolder _spool = new();
    private readonly Microsoft.Win32.SafeHandles.SafeFileHandle _sink = File.OpenHandle(
        "/dev/null",
        access: FileAccess.Write,
        share: FileShare.ReadWrite
    );
    private readonly MountScheduler _scheduler = new();
    private EosClient _client = null!;

    /// <summary>The clock of the file's series, which therefore has no pause until a test makes one.</summary>
    public StoppedClock Clock { get; } = new();

    public OpenFile Open { get; private set; } = null!;

    public static async Task<MountedFile> OpenAsync(EosClient client, string folder, string name)
    {
        var mounted = new MountedFile();
        var top = await NodeLocator.StatAsync(client, folder);
        var file = await NodeLocator.StatAsync(client, $"{folder}/{name}");
        var mount = mounted.CreateContext(client, new NodeTable(top));
        var node = mount.Nodes.Add(mount.Nodes.Root, name, file.Entry, mount.Nodes.Tick());
        mounted._client = mount.Callers.ClientOf(new Login(0, 0, null, []));
        mounted.Open = node.Open = new OpenFile(node, mount);
        await mounted.RunAsync(open => open.Hold.OpenAsync(mounted._client, Api.MountProtocol.Rights.Write));
        return mounted;
    }

    /// <summary>Runs an action on the mount's scheduler.</summary>
    public Task RunAsync(Func<OpenFile, Task> action) =>
        _scheduler.Tasks.StartNew(() => action(Open)).Unwrap().WaitAsync(Eventually.Timeout);

    /// <param name="offset">The offset, or null for an append.</param>
    public Task WriteAsync(long? offset, string text) =>
        RunAsync(async file =>
        {
            await file.PrepareWriteAsync(_client, offset, text.Length);
            file.Write(_client, offset ?? 0, Encoding.ASCII.GetBytes(text), isAppend: offset is null);
        });

    public Task SyncAsync() => RunAsync(file => file.CommitAsync(isSync: true));

    public void Dispose()
    {
        Open.Dispose();
        _sink.Dispose();
        _spool.Dispose();
    }

    private MountContext CreateContext(EosClient client, NodeTable nodes)
    {
        const ulong id = 77;
        var spool = Directory.CreateDirectory(_spool.Of("spool")).FullName;
        var mount = new MountContext(
            id,
            new MountOptions(spool),
            client,
            new Callers(client, allowsOthers: false, isTrusted: false, logins: null, id),
            new FuseChannel(_sink),
            nodes,
            new Eos.Mount.RestartJournal(null, _ => { }),
            new Spools(spool, new SupervisorLink(_sink), []),
            _ => { }
        )
        {
            SeriesClock = Clock,
        };
        mount.Leases.HasOpenState = true;
        return mount;
    }
}
