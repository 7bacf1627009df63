using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>A named erasure-coded layout: one of the five in EOS, or <c>rs:K+M</c>.</summary>
/// <param name="Parities">The number of stripes that may be lost.</param>
/// <param name="Stripes">The default total number of stripes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CodedLayout(string Name, LayoutType Type, int Parities, int Stripes)
{
    public const int MaxStripes = 16;

    /// <summary>The max number of parity stripes. A layout id stores the number in three bits.</summary>
    public const int MaxParities = 7;

    /// <summary>The min number of stripes that EOS requires for its five layouts.</summary>
    private const int MinStripes = 5;

    private const string CustomPrefix = "rs:";

    /// <summary>The layouts that EOS defines.</summary>
    public static ImmutableArray<CodedLayout> Named { get; } =
    [
        new("raid5", LayoutType.Raid5, 1, 5),
        new("raiddp", LayoutType.RaidDp, 2, 6),
        new("raid6", LayoutType.Raid6, 2, 6),
        new("archive", LayoutType.Archive, 3, 8),
        new("qrain", LayoutType.Qrain, 4, 12),
    ];

    /// <summary>The list of layout names, for use in messages.</summary>
    public static string Names { get; } = string.Join(", ", Named.Select(layout => layout.Name)) + " and rs:K+M";

    /// <summary>
    /// Parses a layout name. Returns null if it is unknown, or if K or M in <c>rs:K+M</c> is out of range.
    /// </summary>
    public static CodedLayout? Parse(string name) =>
        name.StartsWith(CustomPrefix, StringComparison.Ordinal)
            ? ParseCustom(name)
            : Named.FirstOrDefault(layout => layout.Name == name);

    /// <summary>Validates an erasure-coded layout id. Returns null if it is valid or not erasure-coded.</summary>
    public static Refusal? Against(LayoutId layout)
    {
        if (layout.Type < LayoutType.Archive)
            return null;
        var known = layout.Type == LayoutType.Rs || Named.Any(named => Matches(named, layout));
        var least = layout.Type == LayoutType.Rs ? layout.Parities + 1 : MinStripes;
        if (!known || layout.Parities == 0)
            return new Refusal(
                Errno.NotSupported,
                $"layout {layout} is not supported; the erasure-coded layouts are {Names}"
            );
        return layout.Stripes >= least && layout.Stripes <= MaxStripes
            ? null
            : new Refusal(
                Errno.Invalid,
                $"{layout.Stripes} stripes requested, but {NameOf(layout)} needs {least} to {MaxStripes}, {layout.Parities} of them parity"
            );
    }

    private static bool Matches(CodedLayout named, LayoutId layout) =>
        named.Type == layout.Type && named.Parities == layout.Parities;

    private static string NameOf(LayoutId layout) => layout.Type == LayoutType.Rs ? "rs" : layout.TypeName;

    private static CodedLayout? ParseCustom(string name)
    {
        var numbers = name[CustomPrefix.Length..].Split('+');
        if (
            numbers.Length != 2
            || !Digits.TryParse(numbers[0], out int data)
            || !Digits.TryParse(numbers[1], out int parities)
            || data is < 1 or > MaxStripes
            || parities is < 1 or > MaxParities
            || data + parities > MaxStripes
        )
            return null;
        return new CodedLayout(name, LayoutType.Rs, parities, data + parities);
    }
}
