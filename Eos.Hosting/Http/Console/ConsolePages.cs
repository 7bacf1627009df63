using System.Text;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Serves the embedded files of the <c>Pages</c> directory, and the OpenAPI document.</summary>
internal static class ConsolePages
{
    public const string OpenApiDocument = "openapi.json";

    private static readonly Dictionary<string, string> ContentTypes = new()
    {
        [".html"] = "text/html; charset=utf-8",
        [".js"] = "text/javascript; charset=utf-8",
        [".css"] = "text/css; charset=utf-8",
        [".svg"] = "image/svg+xml",
        [".json"] = "application/json",
        [".txt"] = "text/plain; charset=utf-8",
    };

    /// <summary>Sends the file at a path relative to <c>/console</c>.</summary>
    /// <exception cref="EosException">ENOENT: no such file.</exception>
    public static async Task ServeAsync(HttpContext http, string path)
    {
        var response = http.Response;
        if (http.Request.Method is not ("GET" or "HEAD"))
            throw new HttpStatusException(
                StatusCodes.Status405MethodNotAllowed,
                Errno.NotSupported,
                "console pages accept only GET and HEAD"
            );
        if (path.Length == 0)
        {
            response.Redirect($"{ConsoleEndpoint.Path}/");
            return;
        }

        var name = path == "/" ? "index.html" : path[1..];
        await using var file = Open(name) ?? throw new EosException(Errno.NoEntry, $"the console has no page '{name}'");
        response.ContentType = ContentTypes[Path.GetExtension(name)];
        response.ContentLength = file.Length;
        await file.CopyToAsync(response.Body, http.RequestAborted);
    }

    private static Stream? Open(string name) =>
        name == OpenApiDocument
            ? new MemoryStream(Encoding.UTF8.GetBytes(ConsoleOpenApi.Write().ToJsonString()))
            : typeof(ConsolePages).Assembly.GetManifestResourceStream($"console/{name}");
}
