using System.Globalization;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>What a request of S3 says before its body. Pure.</summary>
internal sealed class S3Request
{
    private readonly Dictionary<string, string> _query = [];

    /// <param name="target">As it was sent.</param>
    /// <param name="headers">With the values of one name joined by commas.</param>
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
        Pairs = halves is [_, var query]
            ? [.. query.Split('&', StringSplitOptions.RemoveEmptyEntries).Select(PairOf)]
            : [];
        foreach (var (name, value) in Pairs)
        {
            if (!_query.TryAdd(name, value ?? ""))
                throw S3Error.Argument($"the query has '{name}' twice");
            if (
                name.StartsWith("x-amz-", StringComparison.OrdinalIgnoreCase)
                && Headers.TryAdd(name.ToLowerInvariant(), value ?? "")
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

    /// <summary>Null: the path begins with the bucket.</summary>
    public string? BucketOfHost { get; }

    /// <summary>Empty: none.</summary>
    public string Bucket { get; }

    /// <summary>Empty: none.</summary>
    public string Key { get; }

    /// <summary>The query, decoded. A value is null where there is no equals sign.</summary>
    public IReadOnlyList<(string Name, string? Value)> Pairs { get; }

    /// <summary>By names in lower case. Presigned URLs have those of S3 in their query.</summary>
    public Dictionary<string, string> Headers { get; } = [];

    public HashSet<string> HeadersOfQuery { get; } = [];

    /// <summary>The version that is asked for; empty: the latest.</summary>
    public string Version =>
        Query("versionId") is "" ? throw S3Error.Argument("versionId is empty") : Query("versionId") ?? "";

    public string? Header(string name) => Headers.GetValueOrDefault(name);

    public bool IsSet(string header) => string.Equals(Header(header), "true", StringComparison.OrdinalIgnoreCase);

    public string? Query(string name) => _query.GetValueOrDefault(name);

    public bool Has(string name) => _query.ContainsKey(name);

    /// <summary>A number of the query, lowered to the limit, which is also what none means.</summary>
    public int Limit(string name, int max) => (int)Math.Min(Number(Query(name), name) ?? max, max);

    /// <summary>Null: there is no text.</summary>
    public static long? Number(string? text, string name)
    {
        if (text is null)
            return null;
        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw S3Error.Argument($"{name} is no number: '{text}'");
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
