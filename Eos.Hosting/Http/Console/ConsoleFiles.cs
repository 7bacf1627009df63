using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Contents of files. They pass through this port, because a page talks to its own origin only.</summary>
internal static class ConsoleFiles
{
    /// <summary>The browser saves the file, and never shows it.</summary>
    public static Task DownloadAsync(ConsoleCall call)
    {
        SendAsAttachment(call.Http.Response, call["path"].Split('/')[^1]);
        return call.Parts.Contents.GetAsync(TransferOf(call), sendsType: false);
    }

    public static void SendAsAttachment(HttpResponse response, string name)
    {
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName(name);
        response.OnStarting(() =>
        {
            response.Headers.ContentDisposition = disposition.ToString();
            response.Headers.ContentSecurityPolicy = "default-src 'none'; sandbox";
            return Task.CompletedTask;
        });
    }

    public static Task UploadAsync(ConsoleCall call) => call.Parts.Contents.PutAsync(TransferOf(call));

    /// <summary>The command knows neither the scheme nor the name by which the browser has come.</summary>
    public static async Task ShareAsync(ConsoleCall call)
    {
        const string host = "console";
        var args = call.Route.ArgumentsFor(call.Values).Option("--http", host).All;
        var printed = await call.RunAsync(args, call.Cancel);
        var request = call.Http.Request;
        var origin = request.Headers.Origin.FirstOrDefault($"{request.Scheme}://{request.Host}");
        await call.TellAsync(origin + printed.Split($"http://{host}", 2)[^1]);
    }

    /// <summary>The command describes a hard link itself. The console shows its file, under the link's name.</summary>
    public static async Task DescribeAsync(ConsoleCall call)
    {
        if (await DescribeLinkedFileAsync(call) is not { } info)
        {
            await call.ListWithOwnersAsync(await call.ReadRecordsAsync());
            return;
        }

        info["path"] = call["path"];
        info["name"] = call["path"].Split('/')[^1];
        await call.ListWithOwnersAsync([JsonElement.Parse(info.ToJsonString())]);
    }

    /// <summary>Null: the path is not a hard link, or the caller may not enter the directory of its file.</summary>
    private static async Task<JsonNode?> DescribeLinkedFileAsync(ConsoleCall call)
    {
        try
        {
            if (await call.Client.InfoAsync(call["path"], call.Cancel) is not FileInformation { File.IsHardLink: true })
                return null;

            var file = await call.Client.StatAsync(call["path"], call.Cancel);
            return JsonNode.Parse(await call.RunAsync(["--json", "fileinfo", $"fid:{file.Id}"], call.Cancel));
        }
        catch (EosException denied) when (denied.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            return null;
        }
    }

    private static NamespaceCall TransferOf(ConsoleCall call) => new(call.Http, call.Client, call["path"], IsDav: true);
}
