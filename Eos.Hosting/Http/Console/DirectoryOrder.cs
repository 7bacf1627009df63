using System.Globalization;
using System.Text;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>The place of an entry in a sorted listing.</summary>
/// <param name="Value">The size or the modification time, or 0 in a listing by name.</param>
internal sealed record SortPosition(bool IsDirectory, long Value, string Name)
{
    public string NaturalKey { get; } = DirectoryOrder.NaturalKeyOf(Name);

    /// <summary>The value of <c>after</c> for the following entries. It stays valid if its entry is removed.</summary>
    public string Cursor => string.Create(CultureInfo.InvariantCulture, $"{(IsDirectory ? 'd' : 'f')}/{Value}/{Name}");

    /// <summary>Returns null for a plain name, which is the cursor of a listing that is not sorted.</summary>
    /// <exception cref="EosException">EINVAL: the text is neither kind of cursor.</exception>
    public static SortPosition? Parse(string cursor) =>
        cursor.Split('/') switch
        {
            [_] => null,
            [var kind and ("d" or "f"), var text, var name]
                when long.TryParse(text, CultureInfo.InvariantCulture, out var value) => new(kind == "d", value, name),
            _ => throw new EosException(Errno.Invalid, $"'after' must be the value of 'next', not '{cursor}'"),
        };
}

/// <summary>Orders the entries of a directory for people. Directories come first in every order.</summary>
/// <param name="Column">"name", "size" or "modified".</param>
internal sealed record DirectoryOrder(string Column, bool IsDescending) : IComparer<SortPosition>
{
    private const char FirstAccented = '\u00c0';

    /// <summary>The base letters from <see cref="FirstAccented"/> on. A node has no culture data.</summary>
    private const string BaseLetters =
        "aaaaaaaceeeeiiiidnooooo×ouuuuytsaaaaaaaceeeeiiiidnooooo÷ouuuuytyaaaaaaccccccccddddeeeeeeeeeegggg"
        + "gggghhhhiiiiiiiiiiiijjkkkllllllllllnnnnnnnnnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs";

    public bool IsByName => Column == "name";

    /// <summary>Returns a text whose ordinal order ignores case and accents, and compares numbers by value.</summary>
    public static string NaturalKeyOf(string name)
    {
        var key = new StringBuilder(name.Length + 4);
        for (var rest = name.AsSpan(); !rest.IsEmpty; )
        {
            if (!char.IsAsciiDigit(rest[0]))
            {
                if (char.GetUnicodeCategory(rest[0]) != UnicodeCategory.NonSpacingMark)
                    key.Append(Fold(rest[0]));
                rest = rest[1..];
                continue;
            }

            // The number of digits comes first, so that a longer number is greater.
            var length = rest.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end : rest.Length;
            var digits = rest[..length].TrimStart('0');
            key.Append('0').Append((char)digits.Length).Append(digits);
            rest = rest[length..];
        }

        return key.ToString();
    }

    /// <summary>Returns a name without case and accents.</summary>
    public static string FoldedOf(string name) =>
        string.Concat(name.Where(one => char.GetUnicodeCategory(one) != UnicodeCategory.NonSpacingMark).Select(Fold));

    public SortPosition PositionOf(Entry entry)
    {
        var value = Column switch
        {
            "size" => long.CreateSaturating(entry.Size),
            "modified" => entry.Attributes.Times.Modified.Nanoseconds,
            _ => 0,
        };
        return new(entry.Kind == EntryKind.Directory, value, entry.Name);
    }

    public int Compare(SortPosition? x, SortPosition? y)
    {
        ArgumentNullException.ThrowIfNull(x);
        ArgumentNullException.ThrowIfNull(y);
        if (x.IsDirectory != y.IsDirectory)
            return x.IsDirectory ? -1 : 1;

        var order = x.Value.CompareTo(y.Value);
        if (order == 0)
            order = string.CompareOrdinal(x.NaturalKey, y.NaturalKey);
        if (order == 0)
            order = string.CompareOrdinal(x.Name, y.Name);
        return IsDescending ? -order : order;
    }

    private static char Fold(char letter) =>
        letter >= FirstAccented && letter < FirstAccented + BaseLetters.Length
            ? BaseLetters[letter - FirstAccented]
            : char.ToLowerInvariant(letter);
}
