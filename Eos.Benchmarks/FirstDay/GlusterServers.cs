using System.Net;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>A GlusterFS volume with two data bricks and an arbiter, in a private network.</summary>
internal sealed class GlusterServers : IAsyncDisposable
{
    private readonly ServerProcess _servers;
    private readonly string _folder;

    public GlusterServers(string folder)
    {
        if (!Environment.IsPrivilegedProcess)
            throw new EosException(Errno.NotPermitted, "GlusterFS needs root");
        ExternalCommand.Require("glusterd", "Debian package glusterfs-server");
        ExternalCommand.Require("ip", "Debian package iproute2");

        var script = Path.Combine(AppContext.BaseDirectory, "FirstDay", "gluster.sh");
        string[] isolation = ["--net", "--mount", "--pid", "--mount-proc", "--kill-child"];
        _folder = folder;
        _servers = ServerProcess.Start("unshare", folder, "server.log", [.. isolation, "sh", script, $"{Address}"]);
    }

    public static IPAddress Address { get; } = IPAddress.Parse("192.0.2.1");

    public NetworkNamespace Network => new(_servers);

    public Task WaitUntilReadyAsync() =>
        ServerProcess.UntilAsync(() => Task.FromResult(File.Exists(Path.Combine(_folder, "ready"))), "GlusterFS");

    public ValueTask DisposeAsync() => _servers.DisposeAsync();
}
