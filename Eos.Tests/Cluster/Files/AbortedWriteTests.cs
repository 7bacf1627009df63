using System.Text;
using Eos.Client;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Checks that a failed or canceled write leaves the file unchanged.</summary>
public sealed class AbortedWriteTests(ReplicaNodes nodes) : IClassFixture<ReplicaNodes>, IAsyncLifetime
{
    private const string Old = "old and whole";
    private static readonly byte[] Piece = "new "u8.ToArray();

    private readonly string _path = $"/eos/dev/{Guid.NewGuid():n}";

    private EosClient Client => nodes.Members[0].Client;

    public Task InitializeAsync() => Client.PutAsync(_path, new MemoryStream(Encoding.ASCII.GetBytes(Old)));

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, null)]
    [InlineData(true, 4ul)]
    [InlineData(false, 4ul)]
    public async Task A_source_that_throws_and_then_ends_stores_nothing(bool isCancellation, ulong? size)
    {
        Exception failure = isCancellation ? new OperationCanceledException() : new IOException("broken");
        var source = new EndingSource(() => throw failure);

        Assert.Same(failure, await Record.ExceptionAsync(() => Client.PutAsync(_path, source, new PutOptions(size))));
        Assert.Equal(Old, await ReadAsync());
    }

    [Fact]
    public async Task A_source_that_ends_because_its_work_is_cancelled_stores_nothing()
    {
        using var work = new CancellationTokenSource();
        var put = Client.PutAsync(_path, new EndingSource(work.Cancel), cancel: work.Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => put);
        Assert.Equal(Old, await ReadAsync());
    }

    [Theory]
    [InlineData("write", true)]
    [InlineData("write", false)]
    [InlineData("sync", true)]
    [InlineData("sync", false)]
    [InlineData("elsewhere", true)]
    [InlineData("elsewhere", false)]
    public async Task Disposal_after_a_cancellation_commits_nothing(string noticedBy, bool replaces)
    {
        using var work = new CancellationTokenSource();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
        {
            var intent = replaces ? OpenIntent.Replace : OpenIntent.Update;
            await using var file = await Client.OpenAsync(_path, intent);
            await file.WriteAsync(Piece, 0, noticedBy == "elsewhere" ? work.Token : default);
            await work.CancelAsync();
            if (noticedBy == "write")
                await file.WriteAsync(Piece, 4, work.Token);
            if (noticedBy == "sync")
                await file.SyncAsync(work.Token);
        });

        Assert.Equal(Old, await ReadAsync());
        await using (var again = await Client.OpenAsync(_path, OpenIntent.Update))
        {
            await again.WriteAsync("O"u8.ToArray(), 0);
            await again.SyncAsync();
        }
        Assert.Equal("Old and whole", await ReadAsync());
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Disposal_without_a_sync_commits_nothing_and_throws(bool replaces, bool callerFails)
    {
        var failure = await Record.ExceptionAsync(async () =>
        {
            await using var file = await Client.OpenAsync(_path, replaces ? OpenIntent.Replace : OpenIntent.Update);
            await file.WriteAsync(Piece, 0);
            if (callerFails)
                throw new FormatException();
        });

        Assert.Equal(Old, await ReadAsync());
        Assert.IsType<InvalidOperationException>(failure);
    }

    [Fact]
    public async Task A_handle_rejects_further_calls_after_a_failed_write_or_an_abort()
    {
        await using (var file = await Client.OpenAsync(_path, OpenIntent.Replace))
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.WriteAsync(Piece, 0, new(true)));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.WriteAsync(Piece, 4));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.SyncAsync());
        }

        await using (var file = await Client.OpenAsync(_path, OpenIntent.Replace))
        {
            await file.WriteAsync(Piece, 0);
            await file.AbortAsync();
            await Assert.ThrowsAsync<InvalidOperationException>(() => file.SyncAsync());
        }

        Assert.Equal(Old, await ReadAsync());
    }

    [Fact]
    public async Task A_sync_after_a_failed_sync_of_an_existing_file_fails_too()
    {
        await using (var file = await Client.OpenAsync(_path, OpenIntent.Update))
        {
            await file.WriteAsync(Piece, 0);
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.SyncAsync(new(true)));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.SyncAsync());
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => file.WriteAsync(Piece, 4));
        }

        Assert.Equal(Old, await ReadAsync());
    }

    private async Task<string> ReadAsync()
    {
        var bytes = new MemoryStream();
        await Client.GetAsync(_path, bytes);
        return Encoding.ASCII.GetString(bytes.ToArray());
    }

    /// <summary>
    /// Returns one chunk, runs the action on the second read, and then reports the end of the stream.
    /// </summary>
    private sealed class EndingSource(Action atSecondRead) : MemoryStream(Piece)
    {
        private int _reads;

        public override bool CanSeek => false;

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (++_reads == 2)
                atSecondRead();
            return ValueTask.FromResult(Read(buffer.Span));
        }
    }
}
