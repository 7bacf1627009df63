using System.Globalization;

namespace Eos.Api;

/// <summary>Encodes a sample of the namespace as the start position of a namespace check.</summary>
internal static class CheckSample
{
    public const string Suffix = "-sample";

    /// <summary>The number of hash slots in the namespace, fixed by the storage format.</summary>
    public const int Slots = 4096;

    /// <summary>Picks a range of at least that percentage of the slots. Hashing makes any range unbiased.</summary>
    /// <param name="random">Selects the range. Ranges are aligned so that edge slots are not rarely picked.</param>
    public static string Choose(double percent, uint random)
    {
        var count = Math.Max(1, (int)Math.Ceiling(Slots * percent / 100));
        var first = Math.Min((int)(random % Slots) / count * count, Slots - count);
        return string.Create(CultureInfo.InvariantCulture, $"{first}-{first + count - 1}{Suffix}");
    }
}
