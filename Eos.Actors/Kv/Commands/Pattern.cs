using System.ComponentModel;

namespace Eos.Kv;

/// <summary>
/// Matches Redis glob patterns: <c>*</c>, <c>?</c>, <c>[abc]</c>, <c>[^a]</c>, <c>[a-z]</c> and backslash escapes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Pattern
{
    /// <summary>Returns the literal prefix that every match starts with.</summary>
    public static ReadOnlySpan<byte> Literal(ReadOnlySpan<byte> pattern) =>
        pattern.IndexOfAny("*?[\\"u8) is var special && special < 0 ? pattern : pattern[..special];

    /// <summary>
    /// Checks whether the whole key matches. It backtracks only to the last <c>*</c>, so the cost is at most the
    /// product of the lengths.
    /// </summary>
    public static bool Fits(ReadOnlySpan<byte> pattern, ReadOnlySpan<byte> key)
    {
        var at = 0;
        var p = 0;
        var starAt = -1;
        var starP = -1;
        while (at < key.Length)
        {
            if (p < pattern.Length && pattern[p] == '*')
            {
                starAt = at;
                starP = ++p;
                continue;
            }
            if (p < pattern.Length && MatchesByte(pattern[p..], key[at], out var used))
            {
                p += used;
                at++;
                continue;
            }
            if (starP < 0)
                return false;
            at = ++starAt;
            p = starP;
        }
        while (p < pattern.Length && pattern[p] == '*')
            p++;
        return p == pattern.Length;
    }

    private static bool MatchesByte(ReadOnlySpan<byte> pattern, byte b, out int used)
    {
        used = 1;
        switch (pattern[0])
        {
            case (byte)'?':
                return true;
            case (byte)'\\' when pattern.Length > 1:
                used = 2;
                return pattern[1] == b;
            case (byte)'[':
                return MatchesClass(pattern, b, out used);
            default:
                return pattern[0] == b;
        }
    }

    private static bool MatchesClass(ReadOnlySpan<byte> pattern, byte b, out int used)
    {
        var at = 1;
        var negated = at < pattern.Length && pattern[at] == '^';
        if (negated)
            at++;
        var holds = false;
        for (; at < pattern.Length && pattern[at] != ']'; at++)
        {
            if (pattern[at] == '\\' && at + 1 < pattern.Length)
                holds |= pattern[++at] == b;
            else if (at + 2 < pattern.Length && pattern[at + 1] == '-')
            {
                holds |= Math.Min(pattern[at], pattern[at + 2]) <= b && b <= Math.Max(pattern[at], pattern[at + 2]);
                at += 2;
            }
            else
                holds |= pattern[at] == b;
        }
        used = Math.Min(at + 1, pattern.Length);
        return holds != negated;
    }
}
