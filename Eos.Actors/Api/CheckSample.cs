using System.Globalization;

namespace Eos.Api;

/// <summary>How a client names a sample of the namespace in the position of a check.</summary>
internal static class CheckSample
{
    public const string Suffix = "-sample";

    /// <summary>The stored format fixes this number.</summary>
    public const int Slots = 4096;

    /// <summary>A range with at least that share of the slots. Slots are hashes, so any range is fair.</summary>
    /// <param name="random">Selects the range. Ranges are aligned, so that those at the ends are not rare.</param>
    public static string Choose(double percent, uint random)
    {
        var count = Math.Max(1, (int)Math.Ceiling(Slots * percent / 100));
        var first = Math.Min((int)(random % Slots) / count * count, Slots - count);
        return string.Create(CultureInfo.InvariantCulture, $"{first}-{first + count - 1}{Suffix}");
    }
}
