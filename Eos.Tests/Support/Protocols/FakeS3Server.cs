using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Tests.Support;

/// <summary>How an object was stored, which decides what its ETag means.</summary>
internal enum ObjectKind
{
    Plain,
    Multipart,

    /// <summary>A multipart object on a server that ignores <c>partNumber</c>.</summary>
    MultipartWithoutSizes,
    Encrypted,
    EncryptedByKms,
}

/// <summary>What goes wrong when an object is read or a folder is listed.</summary>
internal enum S3Fault
{
    None,
    Denied,

    /// <summary>A download has wrong bytes, or a listing is not XML.</summary>
    Damaged,

    /// <summary>A download has extra bytes, or a listing repeats its continuation token.</summary>
    Longer,

    /// <summary>A download breaks off, or a truncated listing has no continuation token.</summary>
    Shorter,
}

internal sealed record FakeObject(string Text, ObjectKind Kind, DateTimeOffset Modified);

/// <summary>An S3 server on loopback with one bucket. It has the quirks of real servers, and fails on demand.</summary>
internal sealed class FakeS3Server : IAsyncDisposable
{
    private const int PageSize = 3;

    private readonly WebApplication _server;
    private readonly ConcurrentDictionary<string, int> _downloads = new();

    private FakeS3Server()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _server = builder.Build();
        _server.Run(RespondAsync);
    }

    public string Url => _server.Urls.Single();

    public ConcurrentDictionary<string, FakeObject> Objects { get; } = new();

    /// <summary>The keys that have only a delete marker. Their folders are still listed.</summary>
    public ConcurrentBag<string> Deleted { get; } = [];

    public ConcurrentDictionary<string, S3Fault> ReadFaults { get; } = new();

    public ConcurrentDictionary<string, S3Fault> ListFaults { get; } = new();

    /// <summary>Whether objects of the kind <c>Encrypted</c> lack the header that explains their ETag.</summary>
    public bool HidesEncryption { get; set; }

    /// <summary>Whether requests for bucket settings are denied.</summary>
    public bool HidesSettings { get; set; }

    /// <summary>A callback that runs before each response.</summary>
    public Action<HttpRequest> OnRequest { get; set; } = _ => { };

    public static async Task<FakeS3Server> StartAsync()
    {
        var server = new FakeS3Server();
        await server._server.StartAsync();
        return server;
    }

    public void Put(string key, string text, ObjectKind kind = ObjectKind.Plain) =>
        Objects[key] = new(
            text,
            kind,
            (Objects.GetValueOrDefault(key)?.Modified ?? DateTimeOffset.UnixEpoch).AddDays(1)
        );

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private static byte[][] PartsOf(FakeObject one) =>
        [.. Encoding.UTF8.GetBytes(one.Text).Chunk(Math.Max(1, one.Text.Length * 2 / 5))];

    private string ETagOf(FakeObject one, bool isListed) =>
        one.Kind switch
        {
            ObjectKind.Encrypted or ObjectKind.EncryptedByKms => Md5(
                Encoding.UTF8.GetBytes($"{isListed && !HidesEncryption}{one.Text}")
            ),
            not ObjectKind.Plain when PartsOf(one) is [_, ..] parts =>
                $"{Md5([.. parts.SelectMany(MD5.HashData)])}-{parts.Length}",
            _ => Md5(Encoding.UTF8.GetBytes(one.Text)),
        };

    private static string Md5(byte[] bytes) => Convert.ToHexStringLower(MD5.HashData(bytes));

    private Task RespondAsync(HttpContext http)
    {
        OnRequest(http.Request);
        var path = http.Features.Get<IHttpRequestFeature>()!.RawTarget.Split('?')[0].Split('/', 3);
        var key = Uri.UnescapeDataString(path.ElementAtOrDefault(2) ?? "");
        var isListing = http.Request.Query.ContainsKey("list-type");
        if (!isListing && key.Length == 0) // The server has no bucket settings, or hides them.
        {
            http.Response.StatusCode = HidesSettings ? 403 : 404;
            return http.Response.WriteAsync("<Error><Code>NoSetting</Code><Message>refused</Message></Error>");
        }

        var fault = isListing
            ? ListFaults.GetValueOrDefault($"{http.Request.Query["prefix"]}")
            : ReadFaults.GetValueOrDefault(key);
        if (fault != S3Fault.Denied && (isListing || Objects.ContainsKey(key)))
            return isListing ? ListAsync(http, fault) : SendAsync(http, Objects[key], fault);

        http.Response.StatusCode = fault == S3Fault.Denied ? 403 : 404;
        return http.Response.WriteAsync("<Error><Code>AccessDenied</Code><Message>refused</Message></Error>");
    }

    private Task ListAsync(HttpContext http, S3Fault fault)
    {
        var (prefix, after) = ($"{http.Request.Query["prefix"]}", http.Request.Query["continuation-token"]);
        var rows = Objects
            .Keys.Concat(Deleted)
            .Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => key.IndexOf('/', prefix.Length) is >= 0 and var at ? key[..(at + 1)] : key)
            .Where(name => IsFolder(name) || Objects.ContainsKey(name))
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Where(name => after.Count == 0 || string.CompareOrdinal(name, after[0]![1..]) > 0)
            .ToList();
        var page = rows.Take(PageSize).ToList();
        var token = fault == S3Fault.Longer ? "t" : $"t{page.LastOrDefault()}";
        var result = new XElement(
            "ListBucketResult",
            new XElement("EncodingType", "url"),
            new XElement("IsTruncated", rows.Count > PageSize || fault != S3Fault.None),
            fault == S3Fault.Shorter ? null : new XElement("NextContinuationToken", token),
            page.Select(name =>
                IsFolder(name)
                    ? new XElement("CommonPrefixes", new XElement("Prefix", WebUtility.UrlEncode(name)))
                    : new XElement(
                        "Contents",
                        new XElement("Key", WebUtility.UrlEncode(name)),
                        new XElement("LastModified", Objects[name].Modified.UtcDateTime),
                        new XElement("ETag", $"\"{ETagOf(Objects[name], isListed: true)}\""),
                        new XElement("Size", Objects[name].Text.Length)
                    )
            )
        );
        return http.Response.WriteAsync(fault == S3Fault.Damaged ? "<html>Please log in</html>" : $"{result}");

        bool IsFolder(string name) => name.EndsWith('/') && name != prefix;
    }

    private async Task SendAsync(HttpContext http, FakeObject one, S3Fault fault)
    {
        var (bytes, response) = (Encoding.UTF8.GetBytes(one.Text), http.Response);
        response.Headers.ETag = $"\"{ETagOf(one, isListed: false)}\"";
        if (!HidesEncryption && one.Kind is ObjectKind.Encrypted or ObjectKind.EncryptedByKms)
            response.Headers["x-amz-server-side-encryption"] = one.Kind == ObjectKind.Encrypted ? "AES256" : "aws:kms";
        if (one.Kind == ObjectKind.Multipart && int.TryParse(http.Request.Query["partNumber"], out var number))
        {
            response.Headers["x-amz-mp-parts-count"] = $"{PartsOf(one).Length}";
            bytes = PartsOf(one)[number - 1];
        }

        var download = _downloads.AddOrUpdate(http.Request.Path.ToString(), 1, (_, count) => count + 1);
        response.ContentLength = bytes.Length;
        if (HttpMethods.IsHead(http.Request.Method))
            return;
        if (one.Text.Length % 3 == 0)
            response.ContentLength = null;

        // Without a usable ETag, only damage that differs between two downloads can be detected.
        if (fault == S3Fault.Damaged && bytes.Length > 0)
            bytes[bytes.Length / 2] = one.Kind is ObjectKind.Plain or ObjectKind.Multipart
                ? (byte)0
                : (byte)(128 + (download % 127));
        if (fault == S3Fault.Longer)
            (bytes, response.ContentLength) = ([.. bytes, 0], response.ContentLength + 1);
        await response.Body.WriteAsync(fault == S3Fault.Shorter ? bytes[..(bytes.Length / 2)] : bytes);
    }
}
