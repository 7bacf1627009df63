using System.Globalization;

namespace Eos.Api;

/// <summary>
/// Tracks the unwritten ranges of a file as an ordered list, <c>START-END,…</c> in hexadecimal. Only the largest ranges
/// are kept, so other ranges may contain zeros too.
/// </summary>
internal static class Holes
{
    private const int MaxCount = 32,
        MaxTextLength = MaxCount * 34;

    private const long BlockSize = 4096;

    /// <summary>Normalizes the holes that a mount reports. Wrong ones affect only a file it may write anyway.</summary>
    public static string Accept(OpenHandle? handle) => AcceptText(handle?.Unwritten);

    /// <inheritdoc cref="Accept"/>
    public static string AcceptText(string? text) => text is { Length: <= MaxTextLength } ? Format(Parse(text)) : "";

    /// <returns>The ranges, or an empty list if the text is malformed.</returns>
    public static List<(long Start, long End)> Parse(string text)
    {
        var holes = new List<(long Start, long End)>();
        foreach (var range in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            if (
                range.Split('-') is not [var first, var last]
                || ToNumber(first) is not { } start
                || ToNumber(last) is not { } end
                || end <= start
                || start < holes.LastOrDefault().End
            )
                return [];
            holes.Add((start, end));
        }

        return holes;

        static long? ToNumber(string hex) =>
            long.TryParse(hex, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number)
                ? number
                : null;
    }

    /// <summary>Returns the holes outside the written ranges, which must be in order.</summary>
    public static string Between(IEnumerable<(long Start, long End)> written)
    {
        var gaps = new List<(long, long)>();
        var at = 0L;
        foreach (var (start, end) in written)
        {
            gaps.Add((at, start));
            at = end;
        }

        return Format(gaps.Append((at, long.MaxValue)));
    }

    /// <summary>Returns the holes that remain after an update that skipped the <c>unwritten</c> ranges.</summary>
    public static string After(string holes, ulong oldSize, string unwritten, ulong newSize)
    {
        if (unwritten.Length == 0)
            return "";

        var before = Parse(holes);
        var grown = before is [.., var last] && last.End >= (long)oldSize ? last.Start : (long)oldSize;
        return Format(
            from old in before.Where(hole => hole.End < (long)oldSize).Append((Start: grown, End: (long)newSize))
            from left in Parse(unwritten)
            select (Math.Max(old.Start, left.Start), Math.Min(Math.Min(old.End, left.End), (long)newSize))
        );
    }

    private static string Format(IEnumerable<(long Start, long End)> ranges) =>
        string.Join(
            ',',
            ranges
                .Where(range => range.End - range.Start >= BlockSize)
                .OrderByDescending(range => range.End - range.Start)
                .Take(MaxCount)
                .Order()
                .Select(range => $"{range.Start:x}-{range.End:x}")
        );
}
