using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Layouts;

/// <summary>
/// Where the bytes of an erasure-coded file lie in its stripes. Pure.
/// <code>
///   file      a a a a b b b b c c c c d d d d │ e e f f g g h ·      K = 4, cells of 4 bytes, 23 bytes
///   stripe 0  a a a a │ e e                                          · is padding: parity covers it, no reader sees it
///   stripe 1  b b b b │ f f
///   stripe 2  c c c c │ g g
///   stripe 3  d d d d │ h ·
///   stripe 4  p p p p │ p p                                          parity lies in the last M stripes
/// </code>
/// A file is a row of groups, a group has one cell in each stripe. The cells of the last group are cut to what the file
/// needs, so a small file costs as much as its bytes and their parity. All stripes have one length.
/// </summary>
/// <param name="Data">K, the number of data stripes.</param>
/// <param name="Size">Bytes of the file.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StripeGeometry(int Data, long Size)
{
    /// <summary>
    /// The version of this stripe format. It is stored in each stripe's record, and readers reject unknown versions.
    /// </summary>
    public const int Format = 1;

    /// <summary>
    /// The cell size in bytes, fixed for format 1. It is large enough for disk I/O and small enough for a CPU cache.
    /// </summary>
    public const int CellSize = 64 << 10;

    public static StripeGeometry Of(LayoutId layout, ulong size) => new(layout.Needed, (long)size);

    /// <summary>The number of file bytes in a full group.</summary>
    public long GroupSize => (long)Data * CellSize;

    /// <summary>The stored length of each stripe, in bytes.</summary>
    public long StripeLength => Size / GroupSize * CellSize + CellOf(Size % GroupSize);

    /// <summary>Returns the cell size of a group that holds the given number of file bytes.</summary>
    public int CellOf(long groupBytes) => (int)((groupBytes + Data - 1) / Data);

    /// <summary>Returns the group that contains the given file offset.</summary>
    public StripeGroup GroupAt(long offset)
    {
        var number = offset / GroupSize;
        var start = number * GroupSize;
        var bytes = Math.Min(GroupSize, Size - start);
        return new StripeGroup(start, (int)bytes, number * CellSize, CellOf(bytes));
    }

    /// <summary>Returns a file offset's stripe, its offset there, and the file bytes left in its cell.</summary>
    internal (int Stripe, long At, int Left) Locate(long offset)
    {
        var group = GroupAt(offset);
        var (stripe, inCell) = Math.DivRem((int)(offset - group.Start), group.Cell);
        return (stripe, group.At + inCell, (int)Math.Min(group.Cell - inCell, group.End - offset));
    }

    /// <summary>Returns the data cells in a range of the stripes, in file order and without padding.</summary>
    /// <param name="at">The stripe offset of the range, a multiple of <see cref="CellSize"/>.</param>
    public IEnumerable<StripeCell> CellsIn(long at, int length)
    {
        for (var offset = 0; offset < length; )
        {
            var group = GroupAt((at + offset) / CellSize * GroupSize);
            var left = group.Length;
            for (var stripe = 0; left > 0; stripe++)
            {
                yield return new StripeCell(stripe, offset, Math.Min(group.Cell, left));
                left -= group.Cell;
            }
            offset += group.Cell;
        }
    }
}

/// <summary>A contiguous part of a file within one stripe.</summary>
/// <param name="Offset">The offset from the start of the requested range.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StripeCell(int Stripe, int Offset, int Length);

/// <summary>One group of an erasure-coded file, with one cell in each stripe.</summary>
/// <param name="Start">The group's offset in the file.</param>
/// <param name="Length">The number of file bytes in the group.</param>
/// <param name="At">The offset of the group's cells in the stripes.</param>
/// <param name="Cell">The cell size in bytes. Data cell i starts at byte i * Cell of the group.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StripeGroup(long Start, int Length, long At, int Cell)
{
    public long End => Start + Length;
}
