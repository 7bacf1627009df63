using System.Net;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

/// <summary>
/// Tests that the client's checksum and range of a partial upload are verified before the part is accepted.
/// </summary>
public sealed class PartialUploadTests : IAsyncLifetime
{
    private const string Last = "bytes 10-11/12";
    private readonly TemporaryFolder _folder = new();
    private DataPort _port = null!;

    public async Task InitializeAsync() => _port = await DataPort.StartAsync(_folder.Path);

    public async Task DisposeAsync()
    {
        await _port.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("Content-Digest", "XY", Last, true)]
    [InlineData("Content-Digest", "0123456789XY", Last, false)]
    [InlineData("Content-Digest", "other", "bytes 10-11/20", false)]
    [InlineData("Repr-Digest", "XY", Last, true)]
    [InlineData("Repr-Digest", "0123456789XY", Last, true)]
    [InlineData("Repr-Digest", "other", Last, false)]
    [InlineData("Repr-Digest", "other", "bytes 10-11/20", true)]
    [InlineData("eos.checksum", "0123456789XY", Last, true)]
    [InlineData("eos.checksum", "XY", Last, false)]
    [InlineData("eos.checksum", "other", "bytes 10-11/20", true)]
    public async Task A_part_is_accepted_only_if_its_checksum_matches(
        string name,
        string summed,
        string range,
        bool counts
    )
    {
        var stored = await _port.StoreAsync(5, "0123456789"u8.ToArray());
        var update = _port.ToWrite(5) with { Updates = stored.Open, Generation = 1 };
        var bytes = System.Text.Encoding.ASCII.GetBytes(summed);
        var isOption = name == "eos.checksum";
        var option = isOption ? $"&{name}={ChecksumStream.Compute(ChecksumType.Adler32, bytes).Hex}" : "";
        using var body = Part(range);
        if (!isOption)
            body.Headers.Add(name, DigestHeader.WriteField(ChecksumStream.Compute(ChecksumType.Sha256, bytes)));

        using var answer = await _port.Client.PutAsync(DataPort.Url(update, option), body);

        Assert.Equal(counts ? HttpStatusCode.NoContent : HttpStatusCode.BadRequest, answer.StatusCode);
        var path = ((FolderDisk)_port.Gate.Disk).PathOf(stored.File);
        Assert.Equal(counts ? "0123456789XY" : "0123456789", await File.ReadAllTextAsync(path));
    }

    [Theory]
    [InlineData("bytes 0-9/20", HttpStatusCode.BadRequest)]
    [InlineData("bytes 0-1/20", HttpStatusCode.Created)]
    public async Task The_first_part_must_be_as_long_as_its_range(string range, HttpStatusCode status)
    {
        using var body = Part(range);
        using var answer = await _port.Client.PutAsync(DataPort.Url(_port.ToWrite(6), "&eos.checksum=deadbeef"), body);
        Assert.Equal(status, answer.StatusCode);
    }

    private static ByteArrayContent Part(string range) =>
        new("XY"u8.ToArray()) { Headers = { { "Content-Range", range } } };
}
