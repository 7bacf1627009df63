using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>An inclusive range of slots.</summary>
internal readonly record struct SlotRange(int First, int Last)
{
    public static readonly SlotRange All = new(0, Slots.Count - 1);

    /// <summary>Whether the check skips the comparisons that read a whole index.</summary>
    public bool IsSample { get; init; }

    public static int SlotOf(DirectoryId directory) => Slots.ComputeSlot(DirectorySharding.PersistenceIdOf(directory));

    /// <summary>Parses <c>A-B</c> or <c>A-B-sample</c>. Returns null unless A and B are slots in order.</summary>
    public static SlotRange? Parse(string text)
    {
        var isSample = text.EndsWith(CheckSample.Suffix, StringComparison.Ordinal);
        var slots = (isSample ? text[..^CheckSample.Suffix.Length] : text).Split('-');
        return slots is [var a, var b] && ParseSlot(a) is { } first && ParseSlot(b) is { } last && first <= last
            ? new SlotRange(first, last) { IsSample = isSample }
            : null;
    }

    public static int? ParseSlot(string text) =>
        Digits.TryParse(text, out int slot) && slot < Slots.Count ? slot : null;

    public bool Has(int slot) => slot >= First && slot <= Last;

    public bool Has(DirectoryId directory) => this == All || Has(SlotOf(directory));

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{First}-{Last}{(IsSample ? CheckSample.Suffix : "")}");
}

/// <summary>A check's resume position. Its text starts with <c>A-B@</c> unless it covers all slots.</summary>
internal abstract record CheckPosition(SlotRange Range)
{
    /// <summary>Parses a position; null if it is invalid. Empty text or a bare range means the start.</summary>
    public static CheckPosition? Parse(string text) =>
        text switch
        {
            ['/', ..] => new InTree(text),
            _ when text.Split('@', 2) is [var slots, var rest] && SlotRange.Parse(slots) is { } range => Parse(
                range,
                rest
            ),
            _ => Parse(SlotRange.All, text),
        };

    public sealed override string ToString() => Range == SlotRange.All ? Text : $"{Range}@{Text}";

    protected abstract string Text { get; }

    private static CheckPosition? Parse(SlotRange range, string text) =>
        text.Split(':', 4) switch
        {
            [""] => new InSlots(range, range.First),
            ["slot", var slot, .. var rest] => ParseInSlots(range, slot, rest),
            [var index, var key]
                when (index == UndoRows.Index || IndexCheck.Indexes.Contains(index))
                    && key.Length % 2 == 0
                    && key.All(char.IsAsciiHexDigit) => new InRows(range, index, Convert.FromHexString(key)),
            _ => null,
        };

    private static InSlots? ParseInSlots(SlotRange range, string number, string[] rest)
    {
        if (SlotRange.ParseSlot(number) is not { } slot || !range.Has(slot))
            return null;
        if (rest.Length == 0)
            return new InSlots(range, slot);

        return
            ulong.TryParse(rest[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id)
            && SlotRange.SlotOf(new DirectoryId(id)) == slot
            ? new InSlots(range, slot, new DirectoryId(id), rest.ElementAtOrDefault(1))
            : null;
    }

    /// <summary>A position in the slot walk: <c>slot:SLOT[:DIRECTORY[:NAME]]</c>.</summary>
    /// <param name="Directory">The last directory started, or null at the start of the slot.</param>
    /// <param name="Name">The last entry checked in the directory, or null if the directory is done.</param>
    public sealed record InSlots(SlotRange Range, int Slot, DirectoryId? Directory = null, string? Name = null)
        : CheckPosition(Range)
    {
        protected override string Text =>
            string.Join(':', new object?[] { "slot", Slot, Directory, Name }.OfType<object>());
    }

    /// <summary>A position in the tree walk: the last path reached.</summary>
    public sealed record InTree(string Path) : CheckPosition(SlotRange.All)
    {
        protected override string Text => Path;
    }

    /// <summary>A position in the index scan, after all directories: the last row's <c>INDEX:KEY</c>.</summary>
    public sealed record InRows(SlotRange Range, string Index, byte[] After) : CheckPosition(Range)
    {
        protected override string Text => $"{Index}:{Convert.ToHexStringLower(After)}";
    }
}
