using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Eos.Tests.Support;

/// <summary>A request received by a <see cref="WebServer"/>.</summary>
internal sealed record WebRequest(string Method, string Path, IReadOnlyDictionary<string, string> Headers);

/// <summary>A web server on loopback that stores PUT bodies and lets a test handle selected paths.</summary>
internal sealed class WebServer : IAsyncDisposable
{
    private readonly WebApplication _server;

    /// <param name="certificate">The server certificate, or null for plain HTTP.</param>
    private WebServer(X509Certificate2? certificate)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
                {
                    if (certificate is not null)
                        listen.UseHttps(
                            new Microsoft.AspNetCore.Server.Kestrel.Https.HttpsConnectionAdapterOptions
                            {
                                ServerCertificate = certificate,
                            }
                        );
                }));
        _server = builder.Build();
        _server.Run(AnswerAsync);
    }

    public string Url => _server.Urls.Single().Replace("127.0.0.1", "localhost");

    public ConcurrentDictionary<string, byte[]> Files { get; } = new();

    public ConcurrentDictionary<string, RequestDelegate> Pages { get; } = new();

    public ConcurrentQueue<WebRequest> Requests { get; } = new();

    public static async Task<WebServer> StartAsync(GridCertificate? certificate = null)
    {
        var server = new WebServer(certificate?.Certificate.CopyWithPrivateKey(certificate.Key));
        await server._server.StartAsync();
        return server;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        var path = http.Request.Path.ToString();
        var headers = http.Request.Headers.ToDictionary(one => one.Key, one => $"{one.Value}");
        Requests.Enqueue(new WebRequest(http.Request.Method, path, headers));
        if (Pages.TryGetValue(path, out var page))
        {
            await page(http);
        }
        else if (http.Request.Method == "PUT")
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            Files[path] = body.ToArray();
            http.Response.StatusCode = StatusCodes.Status201Created;
        }
        else if (Files.TryGetValue(path, out var bytes))
        {
            http.Response.ContentLength = bytes.Length;
            await http.Response.Body.WriteAsync(bytes);
        }
        else
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
        }
    }
}
