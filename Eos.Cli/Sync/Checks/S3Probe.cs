using System.Globalization;
using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using System.Xml;
using System.Xml.Linq;
using Amazon.Runtime;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A request for a bucket, or for one of its objects.</summary>
/// <param name="Key">The object's key, or empty for the bucket.</param>
/// <param name="Query">The parameters. Those with a null value are not sent.</param>
internal sealed record ProbeRequest(string Bucket, string Key, params (string Name, string? Value)[] Query)
{
    public bool IsAnonymous { get; init; }

    public ProbeRequest With(string name, string? value = "") => this with { Query = [.. Query, (name, value)] };

    public override string ToString() => $"{S3Bucket.Scheme}{Bucket}/{Key}";
}

/// <summary>
/// Sends plain HTTP requests to an S3 server. A check uses it so that it sees what any client would see, whatever the
/// SDK and the import make of a response. It also reveals the extensions of MinIO, which the SDK drops.
/// </summary>
internal sealed class S3Probe(ExactKeyS3Client source, CancellationToken cancel) : IDisposable
{
    private const int MaxAttempts = 3;
    private const string Algorithm = "AWS4-HMAC-SHA256";

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly string EmptyDigest = Convert.ToHexStringLower(SHA256.HashData([]));

    private readonly HttpClient _http = source.Config.HttpClientFactory.CreateHttpClient(source.Config);

    /// <summary>The text that precedes the bucket in an error.</summary>
    public string Origin { get; init; } = S3Bucket.Scheme;

    /// <summary>Returns an object's headers by their lowercase names, with values that are UTF-8 decoded.</summary>
    public async Task<Dictionary<string, string>> HeadAsync(ProbeRequest request)
    {
        using var response = Require(request, await SendAsync(HttpMethod.Head, request));
        var headers = new Dictionary<string, string>();
        foreach (var (name, values) in response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated))
        {
            var bytes = Encoding.Latin1.GetBytes(string.Join(',', values));
            headers[name.ToLowerInvariant()] = (Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1).GetString(bytes);
        }

        return headers;
    }

    public async Task<bool> ExistsAsync(ProbeRequest request)
    {
        using var response = await SendAsync(HttpMethod.Head, request);
        return response.IsSuccessStatusCode;
    }

    /// <summary>Checks whether a caller without credentials can read an object, or list a bucket.</summary>
    public async Task<bool> IsPublicAsync(ProbeRequest request)
    {
        var method = request.Key.Length > 0 ? HttpMethod.Head : HttpMethod.Get;
        using var response = await SendAsync(method, request with { IsAnonymous = true });
        return response.StatusCode is not (HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized)
            && Require(request, response).IsSuccessStatusCode;
    }

    public async Task<Stream> OpenAsync(ProbeRequest request) =>
        await Require(request, await SendAsync(HttpMethod.Get, request)).Content.ReadAsStreamAsync(cancel);

    /// <summary>Returns a setting, or null if it is not set, or if the server has no such feature.</summary>
    public async Task<string?> FindTextAsync(ProbeRequest request)
    {
        using var response = await SendAsync(HttpMethod.Get, request);
        return response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.NotImplemented
            ? null
            : await ReadAsync(Require(request, response));
    }

    /// <inheritdoc cref="FindTextAsync"/>
    public async Task<XElement?> FindXmlAsync(ProbeRequest request) =>
        await FindTextAsync(request) is { Length: > 0 } text ? ParseXml(request, text) : null;

    /// <summary>Returns the pages of a listing.</summary>
    /// <param name="cursor">The parameters for the next page, each with the element that has its value.</param>
    public async IAsyncEnumerable<XElement> ListAsync(
        ProbeRequest request,
        (string Parameter, string Element)[] cursor,
        [EnumeratorCancellation] CancellationToken stop = default
    )
    {
        var seen = new HashSet<string>();
        for (var next = request; ; )
        {
            using var response = Require(request, await SendAsync(HttpMethod.Get, next));
            var page = ParseXml(request, await ReadAsync(response));
            yield return page;
            stop.ThrowIfCancellationRequested();

            var values = Array.ConvertAll(cursor, one => TextOf(page, one.Element, page));
            var isTruncated = (string?)page.Element("IsTruncated");
            if (isTruncated == "false" || (isTruncated is null && request.Bucket.Length == 0 && values[0] is null))
                yield break;
            if (values[0] is null || !seen.Add(string.Join('\n', values)))
                throw new EosException(Errno.BadMessage, $"{request}: the server's listing is incomplete");
            next = request with { Query = [.. request.Query, .. cursor.Select(one => one.Parameter).Zip(values)] };
        }
    }

    /// <summary>Returns the text of an element of a listing, or null if it is missing or empty.</summary>
    public static string? TextOf(XElement parent, string name, XElement page)
    {
        var text = (string?)parent.Element(name);
        var isEncoded = name is "Key" or "NextKeyMarker" && (string?)page.Element("EncodingType") == "url";
        if (string.IsNullOrEmpty(text))
            return null;
        return isEncoded ? WebUtility.UrlDecode(text) : text;
    }

    /// <summary>Recognizes MinIO by its name, or behind a proxy by the placeholder that it gives for an ACL.</summary>
    public async Task<bool> IsMinioAsync(string bucket)
    {
        var request = new ProbeRequest(bucket, "").With("acl");
        using var response = await SendAsync(HttpMethod.Get, request);
        if (
            response.Headers.NonValidated.TryGetValues("Server", out var server)
            && $"{server}".StartsWith("MinIO", StringComparison.Ordinal)
        )
            return true;
        return response.IsSuccessStatusCode
            && ParseXml(request, await ReadAsync(response)) is var acl
            && (string?)acl.Element("Owner")?.Element("ID") == ""
            && acl.Descendants("Grantee").Elements("Type").Any();
    }

    public void Dispose() => _http.Dispose();

    /// <summary>Parses a document, and removes its namespaces, in which servers differ.</summary>
    private static XElement ParseXml(ProbeRequest request, string text)
    {
        try
        {
            using var reader = XmlReader.Create(new StringReader(text), new() { CheckCharacters = false });
            var root = XElement.Load(reader);
            foreach (var element in root.DescendantsAndSelf())
                element.Name = element.Name.LocalName;
            return root;
        }
        catch (XmlException)
        {
            throw new EosException(Errno.BadMessage, $"{request}: the server's response is not valid");
        }
    }

    /// <summary>Returns the signature of version 4 for a canonical request.</summary>
    private static string Sign(string secret, string time, string scope, string canonical)
    {
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(canonical)));
        var key = scope.Split('/').Aggregate(Encoding.UTF8.GetBytes($"AWS4{secret}"), HashWith);
        return Convert.ToHexStringLower(HashWith(key, $"{Algorithm}\n{time}\n{scope}\n{digest}"));

        static byte[] HashWith(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));
    }

    private string UrlOf(ProbeRequest request) => $"{Origin}{request.Bucket}/{request.Key}";

    private HttpResponseMessage Require(ProbeRequest request, HttpResponseMessage response)
    {
        if (response.IsSuccessStatusCode)
            return response;

        response.Dispose();
        throw new EosException(
            response.StatusCode == HttpStatusCode.NotFound ? Errno.NoEntry : Errno.InputOutput,
            $"{UrlOf(request)}: the server answered {(int)response.StatusCode} {response.ReasonPhrase}"
        );
    }

    private async Task<string> ReadAsync(HttpResponseMessage response)
    {
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
        try
        {
            return await reader.ReadToEndAsync(cancel);
        }
        catch (IOException failure)
        {
            throw new EosException(Errno.InputOutput, $"{source.Config.ServiceURL}: {ErrorText.Of(failure)}");
        }
    }

    private async Task<HttpResponseMessage> SendAsync(HttpMethod method, ProbeRequest request)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                using var message = await CreateMessageAsync(method, request);
                var response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancel);
                if ((int)response.StatusCode is not (429 or 500 or 502 or 503 or 504) || attempt == MaxAttempts)
                    return response;
                response.Dispose();
            }
            catch (Exception failure)
                when (failure
                        is HttpRequestException
                            or IOException
                            or OperationCanceledException
                            or AmazonClientException
                    && !cancel.IsCancellationRequested
                )
            {
                if (attempt == MaxAttempts)
                    throw new EosException(Errno.InputOutput, $"{UrlOf(request)}: {ErrorText.Of(failure)}");
            }

            await Task.Delay(RetryDelay * attempt, cancel);
        }
    }

    private async Task<HttpRequestMessage> CreateMessageAsync(HttpMethod method, ProbeRequest request)
    {
        var endpoint = new Uri(source.Config.ServiceURL);
        var names = request.Key.Length > 0 ? $"{request.Bucket}/{request.Key}" : request.Bucket;
        var path =
            $"{endpoint.AbsolutePath.TrimEnd('/')}/{string.Join('/', names.Split('/').Select(Uri.EscapeDataString))}";
        var query = string.Join(
            '&',
            request
                .Query.Where(one => one.Value is not null)
                .OrderBy(one => one.Name, StringComparer.Ordinal)
                .Select(one => $"{one.Name}={Uri.EscapeDataString(one.Value!)}")
        );

        // A key may have segments such as "..".
        var exact = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        var url = $"{endpoint.GetLeftPart(UriPartial.Authority)}{path}{(query.Length > 0 ? "?" : "")}{query}";
        var message = new HttpRequestMessage(method, new Uri(url, exact));
        if (request.IsAnonymous || source.Identity is AnonymousAWSCredentials)
            return message;

        var (key, now) = (await source.Identity.GetCredentialsAsync(), Ambient.Time.GetUtcNow().UtcDateTime);
        var headers = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["host"] = endpoint.Authority,
            ["x-amz-content-sha256"] = EmptyDigest,
            ["x-amz-date"] = now.ToString("yyyyMMdd'T'HHmmss'Z'", CultureInfo.InvariantCulture),
        };
        if (method == HttpMethod.Head)
            headers["x-amz-checksum-mode"] = "ENABLED";
        if (key.UseToken)
            headers["x-amz-security-token"] = key.Token;

        var signed = string.Join(';', headers.Keys);
        var lines = string.Concat(headers.Select(one => $"{one.Key}:{one.Value}\n"));
        var canonical = $"{method}\n{path}\n{query}\n{lines}\n{signed}\n{EmptyDigest}";
        var time = headers["x-amz-date"];
        var scope = $"{time[..8]}/{source.Config.AuthenticationRegion}/s3/aws4_request";
        var signature = Sign(key.SecretKey, time, scope, canonical);
        headers["authorization"] =
            $"{Algorithm} Credential={key.AccessKey}/{scope}, SignedHeaders={signed}, Signature={signature}";
        foreach (var (name, value) in headers)
            message.Headers.TryAddWithoutValidation(name, value);
        return message;
    }
}
