using System.Collections.Immutable;
using System.Net;
using Eos.Api;
using Eos.Host.Callers;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The settings in <c>eos.s3</c>.</summary>
/// <param name="Domains">The server's domain names for virtual-hosted-style bucket addressing.</param>
internal sealed record S3Settings(int Port, int TlsPort, ImmutableArray<string> Domains)
{
    private static readonly Lazy<S3Settings> Default = new(() => From(new Settings(Settings.Reference, "eos.s3")));

    /// <summary>The origins whose pages may send any request, whatever the CORS rules of a bucket say.</summary>
    public ImmutableArray<string> CorsOrigins { get; private init; } = [];

    public string Instance { get; init; } = "";

    /// <summary>Returns the keys that all nodes share: the current one, and another during a rotation.</summary>
    public Func<byte[][]> SharedKeys { get; init; } = () => throw new InvalidOperationException("no key is set");

    /// <summary>The directory that contains the buckets.</summary>
    public string Buckets => ObjectNames.BucketsOf(Instance);

    public DefaultEndPoint GetEndPoint(IPAddress address) => new(address, Port, "eos.s3.port", Default.Value.Port);

    public DefaultEndPoint GetSecureEndPoint(IPAddress address) =>
        new(address, TlsPort, "eos.s3.ssl-port", Default.Value.TlsPort);

    public static S3Settings From(Settings s)
    {
        return new(s.Port("port"), s.Port("ssl-port"), [.. s.Texts("domains").OrderByDescending(name => name.Length)])
        {
            CorsOrigins = [.. s.Texts("cors-origins").Select(origin => ParseOrigin(s, origin))],
        };
    }

    private static string ParseOrigin(Settings s, string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "https" or "http", PathAndQuery: "/" }
            ? url.GetLeftPart(UriPartial.Authority)
            : throw s.Invalid("cors-origins", "URLs without a path, such as https://app.example.org", text);
}
