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
    /// The version of what is described here; it stands in the record of each stripe. A reader refuses those that it
    /// does not know.
    /// </summary>
    public const int Format = 1;

    /// <summary>
    /// Bytes of a cell, of format 1 for ever. Large enough for disks, small enough for a processor's cache.
    /// </summary>
    public const int CellSize = 64 << 10;

    public static StripeGeometry Of(LayoutId layout, ulong size) => new(layout.Needed, (long)size);

    /// <summary>Bytes of the file in a whole group.</summary>
    public long GroupSize => (long)Data * CellSize;

    /// <summary>Bytes that lie on the disk of each stripe.</summary>
    public long StripeLength => Size / GroupSize * CellSize + CellOf(Size % GroupSize);

    /// <summary>Bytes of each cell of a group with so many bytes of the file.</summary>
    public int CellOf(long groupBytes) => (int)((groupBytes + Data - 1) / Data);

    /// <summary>The group that has this byte of the file.</summary>
    public StripeGroup GroupAt(long offset)
    {
        var number = offset / GroupSize;
        var start = number * GroupSize;
        var bytes = Math.Min(GroupSize, Size - start);
        return new StripeGroup(start, (int)bytes, number * CellSize, CellOf(bytes));
    }

    /// <summary>The data cells in a part of the stripes, in the order of the file and without padding.</summary>
    /// <param name="at">Where the part begins: a multiple of <see cref="CellSize"/>.</param>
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

/// <summary>A piece of one stripe that is a piece of the file.</summary>
/// <param name="Offset">From the beginning of the part that was asked for.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StripeCell(int Stripe, int Offset, int Length);

/// <summary>One group of a file.</summary>
/// <param name="Start">Its first byte in the file.</param>
/// <param name="Length">Its bytes of the file.</param>
/// <param name="At">Where its cells begin in the stripes.</param>
/// <param name="Cell">Bytes of each cell. Data cell i has the bytes of the group from i * Cell on.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StripeGroup(long Start, int Length, long At, int Cell)
{
    public long End => Start + Length;
}
