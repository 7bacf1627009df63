using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>Orders names by their UTF-8 bytes, that is by code point, without encoding them.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NameOrder : IComparer<string>
{
    public static readonly NameOrder Instance = new();

    public int Compare(string? x, string? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        var same = x.AsSpan().CommonPrefixLength(y);
        return same == x.Length || same == y.Length
            ? x.Length.CompareTo(y.Length)
            : Rank(x[same]).CompareTo(Rank(y[same]));
    }

    /// <summary>Sorts surrogates after U+E000 to U+FFFF, as they encode code points above U+FFFF.</summary>
    private static int Rank(char c) => char.IsSurrogate(c) ? c + 0x10000 : c;
}
