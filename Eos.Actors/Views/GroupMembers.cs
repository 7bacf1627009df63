using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>
/// The placement data of a group's filesystems, sorted by fsid, and their totals. It is stored in short arrays, so that
/// an upload reads contiguous memory and a report copies only one array.
/// </summary>
internal sealed record GroupMembers(ImmutableList<ImmutableArray<PlacementEntry>> Rows, ulong Used, ulong Capacity)
{
    public static readonly GroupMembers None = new([], 0, 0);

    private const int MaxRowLength = 16;

    public IEnumerable<PlacementEntry> Entries => Rows.SelectMany(row => row);

    /// <summary>Returns the group after a filesystem changed. A null state means that it is not in the group.</summary>
    public GroupMembers Change(ViewState.Heard? before, ViewState.Heard? after)
    {
        var (was, now) = (before?.Report.Usage, after?.Report.Usage);
        return new GroupMembers(
            after is null ? Without(before!.Report.Identity.Id) : With(PlacementEntry.Of(after)),
            Used - (was?.Used ?? 0) + (now?.Used ?? 0),
            Capacity - (was?.Capacity ?? 0) + (now?.Capacity ?? 0)
        );
    }

    private ImmutableList<ImmutableArray<PlacementEntry>> With(PlacementEntry seat)
    {
        if (Rows.IsEmpty)
            return
            [
                [seat.WithInternedStrings(default)],
            ];

        var (number, at) = Find(seat.Fs);
        var row = Rows[number];
        if (at < row.Length && row[at].Fs == seat.Fs)
            return row[at] == seat ? Rows : Rows.SetItem(number, row.SetItem(at, seat.WithInternedStrings(row[at])));

        row = row.Insert(at, seat.WithInternedStrings(default));
        return row.Length <= MaxRowLength
            ? Rows.SetItem(number, row)
            : Rows.SetItem(number, row[..(MaxRowLength / 2)]).Insert(number + 1, row[(MaxRowLength / 2)..]);
    }

    private ImmutableList<ImmutableArray<PlacementEntry>> Without(FsId fs)
    {
        var (number, at) = Find(fs);
        return Rows[number].Length == 1 ? Rows.RemoveAt(number) : Rows.SetItem(number, Rows[number].RemoveAt(at));
    }

    /// <summary>Returns the position of a filesystem, or the position at which to insert it.</summary>
    private (int Row, int At) Find(FsId fs)
    {
        var (low, high) = (0, Rows.Count - 1);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Rows[middle][^1].Fs.Value < fs.Value)
                low = middle + 1;
            else
                high = middle;
        }

        var row = Rows[low];
        var at = 0;
        while (at < row.Length && row[at].Fs.Value < fs.Value)
            at++;
        return (low, at);
    }
}
