using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The slots from the first to the last, both included.</summary>
internal readonly record struct SlotRange(int First, int Last)
{
    public static readonly SlotRange All = new(0, Slots.Count - 1);

    /// <summary>The check leaves out the comparisons that read a whole index.</summary>
    public bool IsSample { get; init; }

    public static int SlotOf(DirectoryId directory) => Slots.ComputeSlot(DirectorySharding.PersistenceIdOf(directory));

    /// <summary>Null: the text is not `A-B` or `A-B-sample` of two slots in order.</summary>
    public static SlotRange? Parse(string text)
    {
        var isSample = text.EndsWith(CheckSample.Suffix, StringComparison.Ordinal);
        var slots = (isSample ? text[..^CheckSample.Suffix.Length] : text).Split('-');
        return slots is [var a, var b] && ParseSlot(a) is { } first && ParseSlot(b) is { } last && first <= last
            ? new SlotRange(first, last) { IsSample = isSample }
            : null;
    }

    public static int? ParseSlot(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var slot) && slot < Slots.Count
            ? slot
            : null;

    public bool Has(int slot) => slot >= First && slot <= Last;

    public bool Has(DirectoryId directory) => this == All || Has(SlotOf(directory));

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{First}-{Last}{(IsSample ? CheckSample.Suffix : "")}");
}

/// <summary>Where a check is. The text begins with `A-B@` unless the check covers all slots.</summary>
internal abstract record CheckPosition(SlotRange Range)
{
    /// <summary>Null: that is no position. Without more than a range, or empty, it is the beginning.</summary>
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
                when IndexCheck.Indexes.Contains(index) && key.Length % 2 == 0 && key.All(char.IsAsciiHexDigit) =>
                new InRows(range, index, Convert.FromHexString(key)),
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

    /// <summary>`slot:SLOT[:DIRECTORY[:NAME]]`.</summary>
    /// <param name="Directory">The last one that was begun; null: the slot was not begun.</param>
    /// <param name="Name">The last entry of it that was checked; null: the directory is done.</param>
    public sealed record InSlots(SlotRange Range, int Slot, DirectoryId? Directory = null, string? Name = null)
        : CheckPosition(Range)
    {
        protected override string Text =>
            string.Join(':', new object?[] { "slot", Slot, Directory, Name }.OfType<object>());
    }

    /// <summary>A walk through the tree has reached this path.</summary>
    public sealed record InTree(string Path) : CheckPosition(SlotRange.All)
    {
        protected override string Text => Path;
    }

    /// <summary>`INDEX:KEY`: all directories are done, and the rows up to this one.</summary>
    public sealed record InRows(SlotRange Range, string Index, byte[] After) : CheckPosition(Range)
    {
        protected override string Text => $"{Index}:{Convert.ToHexStringLower(After)}";
    }
}
