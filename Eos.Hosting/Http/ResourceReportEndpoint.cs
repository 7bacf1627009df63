using Eos.Client;
using Eos.Host.Callers;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves the output of <c>eos accounting report</c> to everyone, if an administrator enables it.</summary>
internal sealed class ResourceReportEndpoint(Func<EosClient> client, CommandRunner commands, IClock clock)
{
    public const string Path = "/api/v1/srr";

    private const string EnabledKey = "srr.status";

    /// <summary>The report is cached because it reads every quota node as root, and callers are anonymous.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<string>? _report;
    private Instant _created;

    public async Task RunAsync(HttpContext http)
    {
        try
        {
            if (http.Request.Method is not ("GET" or "HEAD"))
                throw new EosException(Errno.NotSupported, $"{Path} supports only GET and HEAD");

            var root = CallerResolver.RootClient(client(), "resource-report");
            var spaces = await root.SpacesAsync(http.RequestAborted);
            if (!spaces.Rows.Any(space => space.Name == "default" && space.Keys.GetValueOrDefault(EnabledKey) == "on"))
                throw new EosException(
                    Errno.NoEntry,
                    $"the report is not published: {EnabledKey} is not 'on' in the space default"
                );

            var json = await GetReportAsync(root).WaitAsync(http.RequestAborted);
            http.Response.ContentType = "application/json";
            await http.Response.WriteAsync(json, http.RequestAborted);
        }
        catch (EosException error)
        {
            await HttpFailure.WriteErrorAsync(http, error.Why, error.Message);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort();
        }
    }

    private Task<string> GetReportAsync(EosClient root)
    {
        lock (_lock)
        {
            if (_report is { IsFaulted: false } && clock.Now - _created < CacheTime)
                return _report;

            _created = clock.Now;
            return _report = CreateReportAsync(root);
        }
    }

    private async Task<string> CreateReportAsync(EosClient root)
    {
        using var timeout = new CancellationTokenSource(CacheTime);
        await using var output = new StringWriter();
        var code = await commands(root, ["accounting", "report"], "", output, TextWriter.Null, timeout.Token);
        return code == 0
            ? output.ToString()
            : throw new EosException(Errno.TryAgain, "the report is not available now");
    }
}
