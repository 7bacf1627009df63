using Eos.Layouts;

namespace Eos.Tests.Unit.Layouts;

public class StripeGeometryTests
{
    private const int Cell = StripeGeometry.CellSize;

    public static TheoryData<int> Widths => [1, 2, 4, 5, 8, 12, 15];

    /// <summary>Returns file sizes around the boundaries of cells and groups.</summary>
    public static IEnumerable<long> SizesAround(int data)
    {
        long group = data * Cell;
        long[] limits = [0, data, Cell, group - Cell, group, 2 * group, 3 * group + Cell];
        return limits.SelectMany(limit => new[] { limit - 1, limit, limit + 1 }).Where(size => size >= 0).Distinct();
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public void Each_byte_of_a_file_maps_to_exactly_one_offset_in_one_stripe(int data)
    {
        foreach (var size in SizesAround(data))
        {
            var geometry = new StripeGeometry(data, size);
            var next = 0L;
            var places = new HashSet<(int, long)>();
            foreach (var cell in geometry.CellsIn(0, (int)geometry.StripeLength))
            {
                var group = geometry.GroupAt(next);
                Assert.Equal(group.Start + (long)cell.Stripe * group.Cell, next);
                Assert.InRange(cell.Offset + cell.Length, 1, geometry.StripeLength);
                Assert.InRange(cell.Stripe, 0, data - 1);
                Assert.True(places.Add((cell.Stripe, cell.Offset)));
                next += cell.Length;
            }
            Assert.Equal(size, next);
        }
    }

    [Theory]
    [MemberData(nameof(Widths))]
    public void The_padding_of_a_file_is_less_than_one_byte_per_data_stripe(int data)
    {
        foreach (var size in SizesAround(data))
            Assert.InRange(new StripeGeometry(data, size).StripeLength * data - size, 0, data - 1);
    }
}
