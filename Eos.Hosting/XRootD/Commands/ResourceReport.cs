using System.Text;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.XRootD.Commands;

/// <summary>Provides the output of <c>eos accounting report</c> to the endpoints that publish it.</summary>
/// <param name="commands">Null if the node runs no commands.</param>
internal sealed class ResourceReport(Func<EosClient> client, CommandRunner? commands, IClock clock)
{
    /// <summary>The report is cached because it reads every quota node as root, and callers may be anonymous.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<byte[]>? _report;
    private Instant _created;

    public EosClient Root => CallerResolver.RootClient(client(), "resource-report");

    public Task<byte[]> ReadAsync(CancellationToken cancel)
    {
        lock (_lock)
        {
            if (_report is not { IsFaulted: false } || clock.Now - _created >= CacheTime)
                (_created, _report) = (clock.Now, CreateAsync());
            return _report.WaitAsync(cancel);
        }
    }

    /// <summary>Gives a file that publishes the report its size. Returns any other entry unchanged.</summary>
    public async ValueTask<Entry> DescribeAsync(Entry entry, CancellationToken cancel)
    {
        if (!entry.IsReport)
            return entry;
        var json = await ReadAsync(cancel);
        return entry with { Size = (ulong)json.Length, Checksum = Checksum.None };
    }

    /// <summary>Responds to GET or HEAD.</summary>
    public async Task SendAsync(HttpContext http)
    {
        var json = await ReadAsync(http.RequestAborted);
        http.Response.ContentType = "application/json";
        http.Response.ContentLength = json.Length;
        await http.Response.Body.WriteAsync(json, http.RequestAborted);
    }

    private async Task<byte[]> CreateAsync()
    {
        if (commands is null)
            throw new EosException(Errno.NotSupported, "this node does not run commands");
        using var timeout = new CancellationTokenSource(CacheTime);
        await using var output = new StringWriter();
        var code = await commands(Root, ["accounting", "report"], "", output, TextWriter.Null, timeout.Token);
        return code == 0
            ? Encoding.UTF8.GetBytes(output.ToString())
            : throw new EosException(Errno.TryAgain, "the report is not available now");
    }
}
