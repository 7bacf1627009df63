using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

public sealed class ReplicaLinkTests
{
    [Fact]
    public async Task All_locations_read_the_callers_buffer_and_the_flush_waits_for_the_slowest()
    {
        ReadOnlyMemory<byte> buffer = new byte[1000];
        var slow = new TaskCompletionSource();
        var received = new ReadOnlyMemory<byte>[2];
        await using var links = await ReplicaLinks.OpenAsync(
            Enumerable
                .Range(0, 2)
                .Select(index =>
                    OpenAsync(piece =>
                    {
                        received[index] = piece;
                        return index == 0 ? Task.CompletedTask : slow.Task;
                    })
                )
        );

        links.Write(buffer);
        var flushing = links.FlushAsync(default).AsTask();
        Assert.False(flushing.IsCompleted);
        slow.SetResult();
        await flushing;

        Assert.All(received, piece => Assert.True(piece.Equals(buffer), "the piece is a copy"));
        Assert.Equal(2, (await links.FinishAsync()).Length);
    }

    [Fact]
    public async Task A_failure_of_the_location_ends_the_flush()
    {
        await using var link = await OpenAsync(_ => throw new PeerFault(new FsId(1), Errno.NoSpace, "it is full"));

        link.Write(new byte[1]);

        Assert.Equal(Errno.NoSpace, (await Assert.ThrowsAsync<PeerFault>(() => link.FlushAsync(default).AsTask())).Why);
    }

    [Fact]
    public async Task The_data_of_an_aborted_link_does_not_appear_complete()
    {
        var isComplete = false;
        var link = await OpenAsync(_ => Task.CompletedTask, () => isComplete = true);
        link.Write(new byte[1]);
        await link.FlushAsync(default);

        await link.DisposeAsync();

        Assert.False(isComplete);
    }

    private static Task<ReplicaLink> OpenAsync(Func<ReadOnlyMemory<byte>, Task> receive, Action? onEnd = null) =>
        ReplicaLink.OpenLocalAsync(new FsId(1), async (drain, _) =>
        {
            await drain(receive, CancellationToken.None);
            onEnd?.Invoke();
            return new PeerReplica(0, null);
        });
}
