using Eos.Api;
using Eos.Mount;

namespace Eos.Tests.Unit;

public sealed class HoleProperties
{
    private const int Block = 4096;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void No_hole_covers_a_written_byte_and_all_holes_are_tracked_if_there_are_few(int seed)
    {
        var random = new Random(seed);
        for (var file = 0; file < 300; file++)
        {
            var (holes, isData, maxWrites) = ("", new List<bool>(), file % 2 == 0 ? 3 : 80);
            for (var commit = 0; commit < 5; commit++)
            {
                var (before, written) = (isData.Count, new Extents());
                var length = random.Next(1, 400);
                isData = [.. isData.Concat(Enumerable.Repeat(false, length)).Take(length)];
                foreach (var at in Enumerable.Range(0, random.Next(maxWrites)).Select(_ => random.Next(length)))
                {
                    written.Add(at * Block, (at + 1) * Block);
                    isData[at] = true;
                }

                holes = Holes.After(holes, (ulong)before * Block, Holes.Between(written.All), (ulong)length * Block);

                var empty = Holes
                    .Parse(holes)
                    .SelectMany(hole =>
                        Enumerable.Range((int)(hole.Start / Block), (int)((hole.End - hole.Start) / Block))
                    )
                    .ToList();
                Assert.DoesNotContain(empty, at => isData[at]);
                Assert.True(maxWrites > 3 || empty.Count == isData.Count(data => !data), holes);
            }
        }
    }

    [Theory]
    [InlineData("0-2000,1000-3000")]
    [InlineData("2000-0")]
    [InlineData("ffffffffffff0000-2000")]
    [InlineData("0-2000-3000")]
    [InlineData("x-y")]
    public void A_malformed_hole_list_is_treated_as_empty(string text) =>
        Assert.Equal("", Holes.Accept(new OpenHandle("", default) { Unwritten = text }));

    [Fact]
    public void An_update_through_another_protocol_clears_the_known_holes() =>
        Assert.Equal("", Holes.After("0-2000", 0x3000, "", 0x3000));
}
