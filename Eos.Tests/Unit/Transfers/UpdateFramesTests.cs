using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Unit;

public class UpdateFramesTests
{
    private const int Block = BlockTable.UsualBlockSize;

    private readonly List<(long At, byte[] Bytes)> _writes = [];

    [Fact]
    public async Task A_frame_that_arrives_in_small_pieces_is_written_in_whole_blocks()
    {
        var data = Enumerable.Range(0, (2 * Block) + 5).Select(index => (byte)(index % 251)).ToArray();

        await ApplyAsync([.. UpdateFrames.Header(7, data.Length), .. data, .. UpdateFrames.Header(0, 1), 9]);

        (long, int)[] expected = [(7, Block), (7 + Block, Block), (7 + (2 * Block), 5), (0, 1)];
        Assert.Equal(expected, _writes.Select(write => (write.At, write.Bytes.Length)));
        Assert.Equal(data.Append((byte)9), _writes.SelectMany(write => write.Bytes));
    }

    [Fact]
    public async Task A_stream_that_ends_within_a_frame_is_rejected()
    {
        var failure = await Assert.ThrowsAsync<EosException>(() => ApplyAsync([.. UpdateFrames.Header(0, 3), 1, 2]));

        Assert.Equal(Errno.Invalid, failure.Why);
        Assert.Empty(_writes);
    }

    /// <summary>Applies a stream of which each read returns at most 4 KiB more.</summary>
    private async Task ApplyAsync(byte[] stream)
    {
        var source = PipeReader.Create(new MemoryStream(stream));
        using var reader = new IdleTimeoutReader(source, Timeout.InfiniteTimeSpan, default);
        await UpdateFrames.ApplyAsync(
            reader,
            (at, bytes, _) =>
            {
                _writes.Add((at, bytes.ToArray()));
                return Task.CompletedTask;
            },
            (_, _) => Task.CompletedTask,
            default
        );
    }
}
