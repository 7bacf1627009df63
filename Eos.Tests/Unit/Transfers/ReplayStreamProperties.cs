using System.IO.Pipelines;
using Eos.Client;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class ReplayStreamProperties
{
    [Fact]
    public Task A_source_that_cannot_seek_replays_the_same_bytes_up_to_the_limit() =>
        Seeds.RunAsync(async seed =>
        {
            const int limit = 300_000;
            var random = new Random(seed);
            var data = new byte[2 * limit];
            random.NextBytes(data);
            await using var source = PipeReader.Create(new MemoryStream(data)).AsStream();
            await using var stream = new ReplayStream(source, limit, default);

            int[] lengths = [65_536, .. Enumerable.Range(0, 20).Select(_ => random.Next(limit)), limit, data.Length];
            foreach (var length in lengths)
            {
                stream.Rewind();
                var read = new byte[length];
                for (var at = 0; at < length; )
                    at += await stream.ReadAsync(read.AsMemory(at, random.Next(length - at) + 1));

                Assert.True(data.AsSpan(0, length).SequenceEqual(read));
                Assert.Equal(length <= limit, stream.CanRewind);
            }
        });
}
