using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>The range of a file that a request's body is written to.</summary>
/// <param name="First">The first offset; negative counts from the end, and null appends.</param>
/// <param name="Last">The last offset, or null if the body's length determines it.</param>
internal readonly record struct UpdateRange(long? First, long? Last)
{
    private const string Header = "X-Update-Range";

    /// <summary>The final length of the file, or null if the client does not declare it.</summary>
    public long? Total { get; private init; }

    /// <summary>The offset below which no stored byte changes, whatever the length of the file.</summary>
    public ulong MinOffset => (ulong)Math.Max(0, First ?? long.MaxValue);

    /// <summary>
    /// Parses <c>Content-Range</c> of a PUT or PATCH, or SabreDAV's <c>X-Update-Range</c>: <c>bytes=3-6</c>,
    /// <c>bytes=4-</c>, <c>bytes=-2</c> or <c>append</c>. Returns null if there is no range or it covers the whole
    /// file, which curl sends when resuming from an unknown offset.
    /// </summary>
    /// <exception cref="EosException">EINVAL: the header is malformed.</exception>
    public static UpdateRange? Find(HttpRequest request)
    {
        if (request.Headers[Header].ToString() is { Length: > 0 } update)
            return Parse(update) ?? throw Malformed(Header, update);
        if (request.Headers.ContentRange.ToString() is not { Length: > 0 } content)
            return null;
        if (!ContentRangeHeaderValue.TryParse(content, out var part) || part.From is null || part.Unit != "bytes")
            throw Malformed("Content-Range", content);
        var isAll = part.From == 0 && part.To + 1 == part.Length && part.Length == request.ContentLength;
        return isAll ? null : new UpdateRange(part.From, part.To) { Total = part.Length };
    }

    /// <summary>Returns the start offset in a file of the given length.</summary>
    public long OffsetIn(long length) =>
        First switch
        {
            null => length,
            < 0 => Math.Max(0, length + First.Value),
            _ => First.Value,
        };

    private static UpdateRange? Parse(string text)
    {
        if (text == "append")
            return new UpdateRange(null, null);
        if (
            !text.StartsWith("bytes=", StringComparison.Ordinal)
            || text["bytes=".Length..].Split('-') is not [var a, var b]
        )
            return null;
        var first = Digits.Parse<long>(a);
        var last = Digits.Parse<long>(b);
        return (first, last) switch
        {
            (null, > 0) when a.Length == 0 => new UpdateRange(-last, null),
            ({ } from, null) when b.Length == 0 => new UpdateRange(from, null),
            ({ } from, { } to) when to >= from => new UpdateRange(from, to),
            _ => null,
        };
    }

    private static EosException Malformed(string header, string value) =>
        new(Errno.Invalid, $"malformed {header} header '{value}'");
}
