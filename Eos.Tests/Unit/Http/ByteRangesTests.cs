using Eos.Host.Http;

namespace Eos.Tests.Unit.Http;

public class ByteRangesTests
{
    [Theory]
    [InlineData("bytes=0-0", "0+1")]
    [InlineData("bytes=0-", "0+1000")]
    [InlineData("bytes=999-", "999+1")]
    [InlineData("bytes=990-5000", "990+10")]
    [InlineData("bytes=-10", "990+10")]
    [InlineData("bytes=-5000", "0+1000")]
    [InlineData("bytes=0-9, 20-29,-1", "0+10 20+10 999+1")]
    [InlineData("BYTES=5-6", "5+2")]
    [InlineData("bytes=0-99999999999999999999999", "0+1000")]
    [InlineData("bytes=0-1,2000-3000", "0+2")]
    [InlineData("bytes=0-499,400-599,0-9", "0+500 400+200 0+10")]
    [InlineData("bytes=0-599,400-999", "0+1000")]
    [InlineData("bytes=900-,0-9,0-,-1", "0+1000")]
    [InlineData("bytes=500-999,0-499,5-6,499-499", "0+500 500+500")]
    [InlineData("bytes=1000-", "")]
    [InlineData("bytes=-0", "")]
    [InlineData("bytes=99999999999999999999999-", "")]
    [InlineData("bytes=5-4", null)]
    [InlineData("bytes=", null)]
    [InlineData("bytes=-", null)]
    [InlineData("bytes=a-b", null)]
    [InlineData("bytes=1 - 2", null)]
    [InlineData("bytes=+1-2", null)]
    [InlineData("lines=1-2", null)]
    [InlineData("1-2", null)]
    [InlineData(null, null)]
    public void A_Range_header_is_parsed_into_byte_spans(string? header, string? meant)
    {
        var spans = ByteRanges.Parse(header, 1000);
        Assert.Equal(
            meant,
            spans is null ? null : string.Join(' ', spans.Select(span => $"{span.First}+{span.Length}"))
        );
    }

    [Fact]
    public void An_empty_file_has_no_ranges()
    {
        Assert.Empty(ByteRanges.Parse("bytes=0-", 0)!);
        Assert.Empty(ByteRanges.Parse("bytes=-5", 0)!);
    }

    [Fact]
    public void The_number_of_ranges_is_limited()
    {
        Assert.False(ByteRanges.AreTooMany(Parts(ByteRanges.MaxParts)));
        Assert.True(ByteRanges.AreTooMany(Parts(ByteRanges.MaxParts + 1)));

        static string Parts(int count) =>
            "bytes=" + string.Join(',', Enumerable.Range(0, count).Select(i => $"{i}-{i}"));
    }
}
