using System.Text;
using Eos.Kernel;

namespace Eos.Tests.Unit.Fst;

public class ChecksumTests
{
    [Theory]
    [InlineData(ChecksumType.None, "")]
    [InlineData(ChecksumType.Adler32, "091e01de")]
    [InlineData(ChecksumType.Crc32, "cbf43926")]
    [InlineData(ChecksumType.Crc32C, "e3069283")]
    [InlineData(ChecksumType.Crc64, "6c40df5f0b497347")]
    [InlineData(ChecksumType.Md5, "25f9e794323b453885f5181f1b624d0b")]
    [InlineData(ChecksumType.Sha1, "f7c3bc1d808e04732adf679965ccc34ca7ae3441")]
    [InlineData(ChecksumType.Sha256, "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225")]
    [InlineData(ChecksumType.XxHash64, "8cb841db40e6ae83")]
    [InlineData(ChecksumType.Blake3, "b7d65b48420d1033cb2595293263b6f72eabee20d55e699d0df1973b3c9deed1")]
    public void Each_checksum_type_matches_its_published_check_value(ChecksumType type, string value)
    {
        Assert.Equal(value, Hex(type, "123456789"u8));
        Assert.Equal(value.Length, 2 * ChecksumStream.SizeOf(type));
    }

    [Theory]
    [InlineData(ChecksumType.Adler32, "00000001")]
    [InlineData(ChecksumType.Crc32, "00000000")]
    [InlineData(ChecksumType.Crc32C, "00000000")]
    [InlineData(ChecksumType.XxHash64, "ef46db3751d8e999")]
    [InlineData(ChecksumType.Blake3, "af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262")]
    [InlineData(ChecksumType.Md5, "d41d8cd98f00b204e9800998ecf8427e")]
    public void Empty_input_has_the_known_checksum(ChecksumType type, string value) =>
        Assert.Equal(value, Hex(type, []));

    [Fact]
    public void XxHash64_of_a_longer_text_matches_the_known_value()
    {
        var text = Encoding.ASCII.GetBytes("Nobody inspects the spammish repetition");
        Assert.Equal("fbcea83c8a378bf1", Hex(ChecksumType.XxHash64, text));
    }

    [Fact]
    public void An_unsupported_checksum_type_is_rejected()
    {
        Assert.False(ChecksumStream.Knows(ChecksumType.Hwh64));
        Assert.Throws<ArgumentOutOfRangeException>(() => ChecksumStream.Create(ChecksumType.Hwh64));
    }

    private static string Hex(ChecksumType type, ReadOnlySpan<byte> bytes) => ChecksumStream.Compute(type, bytes).Hex;
}
