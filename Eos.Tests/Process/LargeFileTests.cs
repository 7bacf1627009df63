using System.Net;
using System.Security.Cryptography;
using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Tests that a node streams a large file instead of buffering it in memory.</summary>
public sealed class LargeFileTests(ITestOutputHelper output)
{
    private const int Block = 1 << 20;
    private const long GrowthLimit = 100L << 20;
    private const int Blocks = 1024;

    [LinuxFact]
    public async Task Memory_use_does_not_grow_with_the_file_size()
    {
        await using var node = await EosProcess.StartedAsync();
        using var http = new HttpFiles();
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(
                HttpStatusCode.Created,
                (await http.PutAsync(node.Status.Http, "/eos/dev/warm", HttpFiles.Bytes(i, 1_000_000))).Status
            );
            await http.ReadAsync(node.Status.Http, "/eos/dev/warm");
        }

        var before = Peak(node.Pid);
        using var sent = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var answer = await http.PutAsync(node.Status.Http, "/eos/dev/large", () => new Generated(sent));
        Assert.Equal(HttpStatusCode.Created, answer.Status);
        using var received = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        using (var get = await http.GetAsync(node.Status.Http, "/eos/dev/large"))
        await using (var body = await get.Content.ReadAsStreamAsync())
        {
            var buffer = new byte[Block];
            for (int read; (read = await body.ReadAsync(buffer)) > 0; )
                received.AppendData(buffer, 0, read);
        }

        var after = Peak(node.Pid);
        Assert.Equal(sent.GetHashAndReset(), received.GetHashAndReset());
        output.WriteLine($"{Blocks} MiB in and out; peak memory {before >> 20} MiB before, {after >> 20} MiB after");
        Assert.InRange(after - before, 0, GrowthLimit);
    }

    /// <summary>Returns the peak resident memory of the process, in bytes.</summary>
    private static long Peak(int pid) =>
        long.Parse(
            File.ReadLines($"/proc/{pid}/status")
                .Single(l => l.StartsWith("VmHWM:", StringComparison.Ordinal))
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)[^2]
        ) << 10;

    private sealed class Generated(IncrementalHash sum) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            var block = HttpFiles.Bytes(7, Block);
            for (var i = 0; i < Blocks; i++)
            {
                BitConverter.TryWriteBytes(block, i);
                sum.AppendData(block);
                await stream.WriteAsync(block);
            }
        }

        protected override bool TryComputeLength(out long length)
        {
            length = (long)Blocks * Block;
            return true;
        }
    }
}
