using System.Text.Json;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Handles the console's file routes. Contents are proxied, as pages call only their own origin.</summary>
internal static class ConsoleFiles
{
    /// <summary>Browsers' PDF viewers embed the file and style their page, and do not run in a sandbox.</summary>
    private const string PdfPolicy =
        "default-src 'none'; object-src 'self'; style-src 'unsafe-inline'; frame-ancestors 'self'";

    public static async Task DownloadAsync(ConsoleCall call)
    {
        var names = call["path"].Split('/');
        SetDisposition(call.Http.Response, HiddenNames.FileOf(names[^2]) ?? names[^1]);
        var path = call["version"] == "" ? call["path"] : (await ConsoleObjectVersions.FindAsync(call)).Path;
        await call.Dependencies.Contents.GetAsync(TransferOf(call) with { Path = path }, sendsType: false);
    }

    /// <summary>
    /// Makes the browser save a file and never render it as a page. With <c>view=pdf</c>, a PDF file goes to its viewer
    /// instead. That type is never sniffed, so other contents under such a name only fail to open.
    /// </summary>
    public static void SetDisposition(HttpResponse response, string name)
    {
        var isViewed =
            response.HttpContext.Request.Query["view"] == "pdf"
            && name.EndsWith(".pdf", StringComparison.OrdinalIgnoreCase);
        var disposition = new ContentDispositionHeaderValue(isViewed ? "inline" : "attachment");
        disposition.SetHttpFileName(name);
        response.OnStarting(() =>
        {
            // A browser would save an error under the name of the file instead of showing it.
            if (response.StatusCode >= StatusCodes.Status400BadRequest)
                return Task.CompletedTask;
            response.Headers.ContentDisposition = disposition.ToString();
            response.Headers.ContentSecurityPolicy = isViewed ? PdfPolicy : "default-src 'none'; sandbox";
            if (isViewed && response.ContentType?.StartsWith("multipart/byteranges", StringComparison.Ordinal) != true)
                response.ContentType = "application/pdf";
            return Task.CompletedTask;
        });
    }

    public static Task UploadAsync(ConsoleCall call) =>
        call.Dependencies.Contents.PutAsync(TransferOf(call) with { MayBeRepeated = true });

    /// <summary>Responds with the first records and the count of each action. A large tree takes long.</summary>
    public static async Task PlanRevertAsync(ConsoleCall call)
    {
        const int maxListed = 100;
        var plan = (await call.ReadRecordsAsync(call.Cancel)).ToLookup(step => step.GetProperty("action").GetString()!);
        var listed = plan.SelectMany(steps =>
            steps.Where((step, index) => index < maxListed || Has(step, "shares") || Has(step, "gains"))
        );
        var counts = plan.ToDictionary(steps => steps.Key, steps => steps.Count());
        await call.Http.Response.WriteAsJsonAsync(new { Records = listed, Counts = counts }, call.Cancel);

        static bool Has(JsonElement step, string field) => step.GetProperty(field).GetString() != "";
    }

    /// <summary>Deletes a file and reports its restore key, which the command prints only for a tree.</summary>
    public static async Task RemoveAsync(ConsoleCall call)
    {
        if (await call.Client.InfoAsync(call["path"], call.Cancel) is not FileInformation)
        {
            await call.RunAsync();
            return;
        }

        var key = (await call.Client.RemoveTreeAsync(call["path"], cancel: call.Cancel)).RestoreKey;
        await call.SendMessageAsync(
            key.Length > 0 ? $"success: you can recycle this deletion using 'recycle restore {key}'" : ""
        );
    }

    /// <summary>Responds with a line for each harm. It is a POST, because many names do not fit into a URL.</summary>
    public static async Task PreviewMoveAsync(ConsoleCall call)
    {
        string[] arguments = [call["path"], call["to"], .. call["names"].Split('/')];
        var report = await call.Client.AdministerAsync("preview", "move", arguments, cancel: call.Cancel);
        await call.SendMessageAsync(string.Join('\n', report.Lines.Select(PlainText.OneLine)));
    }

    /// <summary>
    /// Copies a file or tree on the node, because the command would need a local disk. Like a download, it leaves out
    /// the private entries of others.
    /// </summary>
    public static async Task CopyAsync(ConsoleCall call)
    {
        const int maxNamed = 5;
        var to = NamespaceCall.TrimTrailingSlash(call["to"]);
        var omitted = new List<string>();
        call.Http.Request.Headers[DavReaders.PolicyHeader] = call["readers"];
        if (await DavTrees.CopyToNewAsync(TransferOf(call), to, IncludesAsync) is [var first, ..] failures)
            throw new EosException(
                first.Error.Why,
                $"the copy {to} is incomplete: {failures.Count} failed, first {first.Path}: {first.Error.Message}"
            );

        var rest = omitted.Count > maxNamed ? $" and {omitted.Count - maxNamed} more" : "";
        var names = PlainText.OneLine(string.Join(", ", omitted.Take(maxNamed)));
        var note = omitted.Count > 0 ? $"\nnote: the copy lacks what you cannot read: {names}{rest}" : "";
        await call.SendMessageAsync($"success: copied '{call["path"]}' to '{to}'{note}");

        async Task<bool> IncludesAsync(string path, Entry entry)
        {
            if (entry.Kind == EntryKind.Link || await ConsoleAccess.MayReadAsync(call.Client, path, entry, call.Cancel))
                return true;
            omitted.Add(entry.Name);
            return false;
        }
    }

    /// <summary>Creates a share link with the browser's origin, which is not available to the command.</summary>
    public static async Task ShareAsync(ConsoleCall call)
    {
        const string host = "console";
        var args = call.Route.ArgumentsFor(call.Values).Option("--http", host).All;
        var printed = await call.RunAsync(args, call.Cancel);
        var request = call.Http.Request;
        var origin = request.Headers.Origin.FirstOrDefault($"{request.Scheme}://{request.Host}");
        await call.SendMessageAsync(origin + printed.Split($"://{host}", 2)[^1]);
    }

    /// <summary>Describes an entry. Unlike the command, shows a hard link's target under the link's name.</summary>
    public static async Task DescribeAsync(ConsoleCall call)
    {
        if (await DescribeLinkedFileAsync(call) is not { } info)
        {
            await call.SendRecordsWithOwnersAsync(await call.ReadRecordsAsync());
            return;
        }

        info["path"] = call["path"];
        info["name"] = call["path"].Split('/')[^1];
        await call.SendRecordsWithOwnersAsync([JsonElement.Parse(info.ToJsonString())]);
    }

    /// <summary>Returns null unless the path is a hard link whose target directory the caller may enter.</summary>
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
