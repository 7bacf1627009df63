using Eos.Kernel;

namespace Eos.Api;

/// <summary>How much snapshots or a bin may hold for a home or team before it counts against the quota.</summary>
/// <param name="Bytes">A physical size, like that of a quota.</param>
/// <param name="Percent">A share of the quota. At most one of the two values is above 0.</param>
internal sealed record HistoryAllowance(ulong Bytes, uint Percent)
{
    public const uint MaxPercent = 10_000;

    /// <summary>Parses a size or a percentage. Returns null for any other text.</summary>
    public static HistoryAllowance? Parse(string text)
    {
        if (!text.EndsWith('%'))
            return ByteCount.Parse(text) is { } bytes ? new(bytes, 0) : null;

        var isNumber = Digits.TryParse(text.AsSpan(..^1), out uint percent);
        return isNumber && percent <= MaxPercent ? new(0, percent) : null;
    }

    public ulong BytesFor(ulong quota) => ulong.CreateSaturating(Bytes + ((UInt128)quota * Percent / 100));

    public override string ToString() => Percent > 0 ? $"{Percent}%" : $"{Bytes}";
}
