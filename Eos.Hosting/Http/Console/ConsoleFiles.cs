using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Contents of files. They pass through this port, because a page talks to its own origin only.</summary>
internal static class ConsoleFiles
{
    /// <summary>The browser saves the file, and never shows it.</summary>
    public static Task DownloadAsync(ConsoleCall call)
    {
        var response = call.Http.Response;
        var disposition = new ContentDispositionHeaderValue("attachment");
        disposition.SetHttpFileName(call["path"].Split('/')[^1]);
        response.OnStarting(() =>
        {
            response.Headers.ContentDisposition = disposition.ToString();
            response.Headers.ContentSecurityPolicy = "default-src 'none'; sandbox";
            return Task.CompletedTask;
        });
        return call.Parts.Contents.GetAsync(TransferOf(call));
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

    private static NamespaceCall TransferOf(ConsoleCall call) => new(call.Http, call.Client, call["path"], IsDav: true);
}
