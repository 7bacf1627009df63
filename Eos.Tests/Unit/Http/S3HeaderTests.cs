using Eos.Host.Http;
using Eos.Kernel;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests how the S3 endpoint parses and formats individual headers and dates.</summary>
public sealed class S3HeaderTests
{
    [Theory]
    [InlineData("attachment; filename=\"a b.pdf\"", "attachment; filename=\"a b.pdf\"")]
    [InlineData("inline; filename=\"ä;\\\"\"", "inline; filename=\"%C3%A4;\\\"\"; filename*=UTF-8''%C3%A4%3B%22")]
    [InlineData("attachment; filename=März;", "attachment; filename=M%C3%A4rz; filename*=UTF-8''M%C3%A4rz")]
    [InlineData("attachment; filename=a; filename*=UTF-8''ä", "attachment; filename=a; filename*=UTF-8''%C3%A4")]
    [InlineData("attachment\r\nX: y", "attachment%0D%0AX: y")]
    public void A_download_file_name_is_encoded_for_browsers(string stored, string sent) =>
        Assert.Equal(sent, ObjectHeaders.Encode("content-disposition", stored));

    [Fact]
    public void Dates_in_listings_are_truncated_to_whole_seconds() =>
        Assert.Equal("1970-01-01T00:00:01.000Z", S3Xml.Date("LastModified", new Instant(1_999_000_000)).Value);
}
