using System.Globalization;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Where the bytes of a request belong in a file.</summary>
/// <param name="First">The offset of the first one; below zero: so many bytes before the end; null: at the end.</param>
/// <param name="Last">The offset of the last one; null: as many as come.</param>
internal readonly record struct UpdateRange(long? First, long? Last)
{
    private const string Header = "X-Update-Range";

    /// <summary>The length of the file when all its parts have come; null: the client does not say.</summary>
    public long? Total { get; private init; }

    /// <summary>
    /// Reads <c>Content-Range</c> of a PUT or PATCH, or <c>X-Update-Range</c>, which SabreDAV has made known:
    /// <c>bytes=3-6</c>, <c>bytes=4-</c>, <c>bytes=-2</c> or <c>append</c>. Null: there is none, or it is the whole
    /// file (curl announces that when it is to resume and does not know where).
    /// </summary>
    /// <exception cref="EosException">EINVAL: it is malformed.</exception>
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

    /// <summary>The offset in a file of that length.</summary>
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
        var first = Number(a);
        var last = Number(b);
        return (first, last) switch
        {
            (null, > 0) when a.Length == 0 => new UpdateRange(-last, null),
            ({ } from, null) when b.Length == 0 => new UpdateRange(from, null),
            ({ } from, { } to) when to >= from => new UpdateRange(from, to),
            _ => null,
        };
    }

    private static long? Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    private static EosException Malformed(string header, string value) =>
        new(Errno.Invalid, $"malformed {header} header '{value}'");
}
