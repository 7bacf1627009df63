using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit;

public class UpdateFramesTests
{
    private const int Block = BlockTable.UsualBlockSize;
    private const int DraftStart = 500;

    private static readonly byte[] Collected = HttpFiles.Bytes(1, 1000);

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

    [Fact]
    public Task References_among_other_frames_are_resolved_wherever_the_stream_is_split() =>
        Seeds.RunAsync(async seed =>
        {
            var random = new Random(seed);
            var frames = Enumerable
                .Range(0, 2000)
                .Select(_ => (At: random.Next(Collected.Length - 30), Length: random.Next(1, 30)))
                .Select(range =>
                    (At: (long)range.At + DraftStart, Bytes: Collected.AsSpan(range.At, range.Length).ToArray())
                )
                .ToList();
            _writes.Clear();

            await ApplyWithDraftAsync([
                .. frames.SelectMany(frame =>
                    random.Next(3) > 0
                        ? UpdateFrames.Reference(frame.At, frame.Bytes)
                        : [.. UpdateFrames.Header(frame.At, frame.Bytes.Length), .. frame.Bytes]
                ),
            ]);

            Assert.Equal(frames.Select(frame => frame.At), _writes.Select(write => write.At));
            Assert.Equal(frames.Select(frame => frame.Bytes), _writes.Select(write => write.Bytes));
        });

    [Theory]
    [InlineData(DraftStart + 1, 10, Errno.Busy)]
    [InlineData(DraftStart - 1, 10, Errno.Busy)]
    [InlineData(DraftStart + 995, 10, Errno.Busy)]
    [InlineData(DraftStart, 0, Errno.Invalid)]
    [InlineData(DraftStart, Block + 1, Errno.Invalid)]
    public async Task A_reference_to_data_that_the_draft_lacks_writes_nothing(long at, int length, Errno expected)
    {
        var frame = UpdateFrames.Reference(at, length, Castagnoli.Compute(Collected.AsSpan(0, 10)));

        Assert.Equal(expected, (await TransferStep.Run(ApplyWithDraftAsync(frame)))?.Why);
        Assert.Empty(_writes);
    }

    [Fact]
    public async Task A_reference_is_rejected_outside_the_commit_of_a_draft()
    {
        var failure = await Assert.ThrowsAsync<EosException>(() => ApplyAsync(UpdateFrames.Reference(0, [1, 2])));

        Assert.Equal(Errno.Invalid, failure.Why);
    }

    private async Task ApplyWithDraftAsync(byte[] stream)
    {
        using var folder = new TemporaryFolder();
        await File.WriteAllBytesAsync(folder.Of("data"), Collected);
        var file = ((IVolume)LocalVolume.Instance).Open(folder.Of("data"), FileMode.Open, FileAccess.Read);
        using var draft = new DraftInput(
            new OfferedData(file, DraftStart, () => { }),
            new DiskScheduler(new()).For(IoClass.Client)
        );
        await ApplyAsync(stream, draft);
    }

    /// <summary>Applies a stream of which each read returns at most 4 KiB more.</summary>
    private async Task ApplyAsync(byte[] stream, DraftInput? draft = null)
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
            default,
            draft
        );
    }
}
