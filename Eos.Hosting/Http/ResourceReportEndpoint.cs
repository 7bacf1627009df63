using System.Xml.Linq;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves the output of <c>eos accounting report</c> to everyone, if an administrator enables it.</summary>
internal sealed class ResourceReportEndpoint(ResourceReport report)
{
    public const string Path = "/api/v1/srr";

    private const string EnabledKey = "srr.status";

    public async Task RunAsync(HttpContext http)
    {
        try
        {
            if (http.Request.Method is not ("GET" or "HEAD" or "PROPFIND"))
                throw new EosException(Errno.NotSupported, $"{Path} supports only GET, HEAD and PROPFIND");

            var spaces = await report.Root.SpacesAsync(http.RequestAborted);
            if (!spaces.Rows.Any(space => space.Name == "default" && space.Keys.GetValueOrDefault(EnabledKey) == "on"))
                throw new EosException(
                    Errno.NoEntry,
                    $"the report is not published: {EnabledKey} is not 'on' in the space default"
                );

            await (http.Request.Method == "PROPFIND" ? DescribeAsync(http) : report.SendAsync(http));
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

    /// <summary>Responds to PROPFIND, which gfal2 sends before it downloads a <c>davs://</c> URL.</summary>
    private async Task DescribeAsync(HttpContext http)
    {
        var json = await report.ReadAsync(http.RequestAborted);
        XElement[] properties =
        [
            new(DavXml.Dav + "resourcetype"),
            new(DavXml.Dav + "getcontentlength", json.Length),
            new(DavXml.Dav + "getlastmodified", FileHeaders.Date(SystemClock.Instance.Now)),
        ];
        XElement[] responses = [DavXml.Response(Path, properties.Select(one => (StatusCodes.Status200OK, one)))];
        await DavXml.SendXmlAsync(
            new NamespaceCall(http, report.Root, Path, IsDav: true),
            StatusCodes.Status207MultiStatus,
            "multistatus",
            responses.ToAsyncEnumerable()
        );
    }
}
