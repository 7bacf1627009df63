using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The parsed method, target and headers of an S3 request. Performs no I/O.</summary>
internal sealed class S3Request
{
    /// <summary>The query parameters that may repeat. Their values are joined by commas.</summary>
    private static readonly string[] Lists = ["events", "x-amz-object-attributes", "x-amz-optional-object-attributes"];

    private readonly Dictionary<string, string> _query = [];

    /// <param name="target">The raw request target.</param>
    /// <param name="headers">The headers, with repeated values joined by commas.</param>
    /// <exception cref="S3Error">The target is not valid.</exception>
    public S3Request(
        string method,
        string target,
        IEnumerable<(string Name, string Value)> headers,
        IEnumerable<string> domains
    )
    {
        Method = method;
        foreach (var (name, value) in headers)
            Headers[name.ToLowerInvariant()] = value;
        var halves = target.Split('?', 2);
        RawPath = RequestPath.PathOf(halves[0]);
        QueryParameters = halves is [_, var query]
            ? [.. query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(PairOf)]
            : [];
        foreach (var (name, value) in QueryParameters)
        {
            if (_query.TryAdd(name, value ?? ""))
                continue;
            if (!Lists.Contains(name, StringComparer.OrdinalIgnoreCase))
                throw S3Error.Argument($"the query parameter '{name}' occurs twice");
            _query[name] += $",{value}";
        }

        foreach (var (name, value) in _query)
        {
            if (
                name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                && Headers.TryAdd(name.ToLowerInvariant(), value)
            )
                HeadersOfQuery.Add(name.ToLowerInvariant());
        }

        Path = Decode(RawPath);
        BucketOfHost = BucketOf(Header("host") ?? "", domains);
        var names = BucketOfHost is null ? Path[1..].Split('/', 2) : [BucketOfHost, Path[1..]];
        (Bucket, Key) = (names[0], names is [_, var key] ? key : "");
    }

    public string Method { get; }

    public string RawPath { get; }

    public string Path { get; }

    /// <summary>The bucket in the host name, or null for a path-style request.</summary>
    public string? BucketOfHost { get; }

    /// <summary>The bucket name, or empty if there is none.</summary>
    public string Bucket { get; }

    /// <summary>The object key, or empty if there is none.</summary>
    public string Key { get; }

    /// <summary>The decoded query parameters. The value is null if there is no equals sign.</summary>
    public IReadOnlyList<(string Name, string? Value)> QueryParameters { get; }

    /// <summary>The headers by lowercase name, including <c>x-amz-</c> parameters of a presigned URL.</summary>
    public Dictionary<string, string> Headers { get; } = [];

    public HashSet<string> HeadersOfQuery { get; } = [];

    /// <summary>The requested version id, or empty for the latest version.</summary>
    public string Version =>
        Query("versionId") is "" ? throw S3Error.Argument("versionId is empty") : Query("versionId") ?? "";

    public string? Header(string name) => Headers.GetValueOrDefault(name);

    public bool IsSet(string header) => string.Equals(Header(header), "true", StringComparison.OrdinalIgnoreCase);

    public string? Query(string name) => _query.GetValueOrDefault(name);

    public bool Has(string name) => _query.ContainsKey(name);

    /// <summary>Returns a numeric query parameter capped at <c>max</c>, or <c>max</c> if it is missing.</summary>
    public int Limit(string name, int max) => (int)Math.Min(ParseNumber(Query(name), name) ?? max, max);

    /// <summary>Parses a non-negative integer. Returns null if the text is null.</summary>
    public static long? ParseNumber(string? text, string name)
    {
        if (text is null)
            return null;
        return Digits.TryParse(text, out long number)
            ? number
            : throw S3Error.Argument($"{name} is not a number: '{text}'");
    }

    public static string Decode(string text) =>
        HttpUrl.Unescape(text) ?? throw new S3Error(400, "InvalidURI", "the URL has bytes that are not UTF-8");

    private static (string, string?) PairOf(string text)
    {
        var halves = text.Replace('+', ' ').Split('=', 2);
        return (Decode(halves[0]), halves is [_, var value] ? Decode(value) : null);
    }

    private static string? BucketOf(string host, IEnumerable<string> domains)
    {
        var name = host.Split(':')[0];
        var domain = domains.FirstOrDefault(one => $".{name}".EndsWith($".{one}", StringComparison.OrdinalIgnoreCase));
        return domain is null || name.Length <= domain.Length + 1 ? null : name[..^(domain.Length + 1)];
    }
}
