using System.Globalization;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Host.Http;

/// <summary>Parses the <c>Range</c> header (RFC 9110, section 14).</summary>
internal static class ByteRanges
{
    /// <summary>The max number of ranges, as in an XRootD vector read. More are rejected with 416.</summary>
    public const int MaxParts = 1024;

    private const string Unit = "bytes=";

    public static bool AreTooMany(string? header) => Split(header).Length > MaxParts;

    /// <summary>
    /// Returns null for the whole file if the header is absent, malformed or not in bytes, and an empty list if no
    /// range lies within the file (416).
    /// </summary>
    /// <remarks>
    /// Ranges are clipped to the file and kept in request order. If their total exceeds the file size, overlapping
    /// ranges are merged so that the response is never larger than the file.
    /// </remarks>
    public static IReadOnlyList<ByteSpan>? Parse(string? header, long length)
    {
        var parts = Split(header);
        if (parts.Length == 0)
            return null;
        var spans = new List<ByteSpan>();
        foreach (var part in parts)
        {
            var dash = part.IndexOf('-', StringComparison.Ordinal);
            if (dash < 0)
                return null;
            var first = part[..dash];
            var last = part[(dash + 1)..];
            if (
                !TryNumber(first, out var from)
                || !TryNumber(last, out var to)
                || (from is null && to is null)
                || from > to
            )
                return null;
            if (from is null)
            {
                from = Math.Max(0, length - to!.Value);
                to = to == 0 ? -1 : length - 1;
            }
            var end = Math.Min(to ?? long.MaxValue, length - 1);
            if (from <= end)
                spans.Add(new ByteSpan(from.Value, end - from.Value + 1));
        }

        return spans.Sum(span => span.Length) > length ? Merge(spans) : spans;
    }

    /// <summary>Formats the <c>Content-Range</c> header of a response.</summary>
    public static string ContentRange(ByteSpan span, long length) =>
        string.Create(CultureInfo.InvariantCulture, $"bytes {span.First}-{span.Last}/{length}");

    /// <summary>Splits a <c>bytes=</c> header into its ranges. Returns none for any other header.</summary>
    private static string[] Split(string? header)
    {
        if (header is null || !header.StartsWith(Unit, StringComparison.OrdinalIgnoreCase))
            return [];
        return header[Unit.Length..].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
    }

    private static List<ByteSpan> Merge(List<ByteSpan> spans)
    {
        var merged = new List<ByteSpan>();
        foreach (var span in spans.OrderBy(span => span.First))
        {
            if (merged is [.., var before] && span.First <= before.Last)
                merged[^1] = before with { Length = Math.Max(before.Last, span.Last) - before.First + 1 };
            else
                merged.Add(span);
        }

        return merged;
    }

    /// <summary>Parses decimal digits, or empty text as null. Returns false for anything else.</summary>
    private static bool TryNumber(string text, out long? number)
    {
        number = null;
        if (text.Length == 0)
            return true;
        if (!text.All(char.IsAsciiDigit))
            return false;
        number = Digits.TryParse(text, out long value) ? value : long.MaxValue;
        return true;
    }
}
