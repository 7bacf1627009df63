using System.Globalization;
using System.Numerics;

namespace Eos.Kernel;

/// <summary>Parses whole numbers that consist of decimal digits only, without a sign, spaces or separators.</summary>
internal static class Digits
{
    public static bool TryParse<T>(ReadOnlySpan<char> text, out T number)
        where T : struct, IBinaryInteger<T> =>
        T.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    /// <summary>Returns null if the text is not such a number, or if the number does not fit the type.</summary>
    public static T? Parse<T>(ReadOnlySpan<char> text)
        where T : struct, IBinaryInteger<T> => TryParse(text, out T number) ? number : null;
}
