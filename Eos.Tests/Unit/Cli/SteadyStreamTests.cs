using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

public sealed class SteadyStreamTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_file_that_grows_during_a_read_is_read_to_its_original_length()
    {
        await using var file = Open("12345");
        await using var source = new FixedLengthFileStream(file);
        await File.AppendAllTextAsync(_folder.Of("f"), "6789");
        using var read = new MemoryStream();
        await source.CopyToAsync(read);
        Assert.Equal("12345"u8.ToArray(), read.ToArray());
        source.Position = 0; // Simulates a retry on another server.
        Assert.Equal(5, await source.ReadAsync(new byte[100]));
    }

    [Fact]
    public async Task A_file_that_shrinks_during_a_read_causes_an_error()
    {
        await using var file = Open("12345");
        await using var source = new FixedLengthFileStream(file);
        file.SetLength(2);
        Assert.Equal(
            Errno.TryAgain,
            (await Assert.ThrowsAsync<EosException>(() => source.CopyToAsync(Stream.Null))).Why
        );
    }

    [Fact]
    public async Task A_local_file_of_a_sync_can_be_read_again_for_a_retry()
    {
        await File.WriteAllTextAsync(_folder.Of("f"), "12345");
        using var directory = LocalDirectory.Open(_folder.Path);
        await using var source = await directory.ReadAsync((await directory.DescribeAsync("f", default))!, default);
        await source.ReadExactlyAsync(new byte[3]);

        source.Position = 0;

        using var read = new MemoryStream();
        await source.CopyToAsync(read);
        Assert.Equal("12345"u8.ToArray(), read.ToArray());
    }

    private FileStream Open(string text)
    {
        File.WriteAllText(_folder.Of("f"), text);
        return new FileStream(_folder.Of("f"), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 1);
    }
}
