using System.IO.Compression;
using System.IO.Pipelines;
using Akka.Actor;
using Akka.IO;
using Akka.Streams;
using Akka.Streams.Dsl;
using Eos.Cli.Commands;
using Eos.Client;
using Eos.Gateway;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Cluster.SharedInstance;

namespace Eos.Tests.Cluster;

[Collection(ApplicationsCollection.Name)]
public sealed class StreamTests(SharedInstance instance)
{
    private const int Mebibyte = 1 << 20;
    private static readonly CancellationToken Never = CancellationToken.None;

    private EosClient Files => instance.Files;

    [Fact]
    public Task Random_writes_seeks_and_reads_match_a_MemoryStream() =>
        Seeds.RunAsync(async seed =>
        {
            var random = new Random(seed);
            var path = $"{await instance.NewDirectoryAsync()}/file";
            foreach (var size in new[] { 0, 1, 100_000, Mebibyte, (5 * Mebibyte) + 1 })
            {
                var bytes = Bytes(size, seed);
                await using (var output = await Files.CreateAsync(path))
                {
                    for (int at = 0, count; at < size; at += count)
                    {
                        count = Math.Min(size - at, random.Next(1 << random.Next(22)));
                        if (random.Next(2) == 0)
                            output.Write(bytes, at, count);
                        else
                            await output.WriteAsync(bytes.AsMemory(at, count));
                    }
                    Assert.Equal((ulong)size, (await output.CommitAsync()).Size);
                }
                await using var input = await Files.OpenReadAsync(path, Never);
                var model = new MemoryStream(bytes);
                for (var step = 0; step < 12; step++)
                {
                    if (step % 3 == 2)
                    {
                        var offset = random.Next(-size, 2);
                        Assert.Equal(model.Seek(offset, SeekOrigin.End), input.Seek(offset, SeekOrigin.End));
                    }
                    var count = random.Next(1 << random.Next(24));
                    var (expected, actual) = (await TakeAsync(model, count), await TakeAsync(input, count));
                    Assert.True(expected.SequenceEqual(actual));
                    Assert.Equal((model.Position, model.Length), (input.Position, input.Length));
                }
            }
        });

    [Theory]
    [InlineData(10)]
    [InlineData(2 * Mebibyte)]
    [InlineData(7 * Mebibyte)]
    public async Task Nothing_is_stored_without_a_commit_even_when_all_announced_bytes_are_written(int size)
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        await Application.WriteTextAsync(Files, path, "old");
        foreach (var announced in new ulong?[] { null, (ulong)size })
        {
            var output = await Files.CreateAsync(path, new PutOptions(announced), Never);
            await output.WriteAsync(Bytes(size));
            await output.FlushAsync();
            await output.DisposeAsync();
            await Assert.ThrowsAsync<ObjectDisposedException>(() => output.CommitAsync());
            Assert.Equal("old", await Application.ReadTextAsync(Files, path));
        }

        await using var canceled = await Files.CreateAsync(path);
        await canceled.WriteAsync(Bytes(size));
        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            canceled.WriteAsync(Bytes(1), new(canceled: true)).AsTask()
        );
        await Assert.ThrowsAsync<OperationCanceledException>(() => canceled.CommitAsync());
        Assert.Equal("old", await Application.ReadTextAsync(Files, path));

        await using var next = await Files.CreateAsync(path);
        await next.WriteAsync("new"u8.ToArray());
        Assert.Equal(await next.CommitAsync(), await next.CommitAsync());
        Assert.Equal("new", await Application.ReadTextAsync(Files, path));
    }

    [Fact]
    public async Task A_discarded_upload_does_not_supersede_the_next_one()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var bytes = Bytes(Mebibyte);
        for (var round = 0; round < 50; round++)
        {
            await using var next = await Files.CreateAsync(path);
            await using (var discarded = await Files.CreateAsync(path))
                await discarded.WriteAsync(bytes);
            await next.WriteAsync("new"u8.ToArray());
            Assert.Equal(3ul, (await next.CommitAsync()).Size);
        }
    }

    [Fact]
    public async Task The_write_that_starts_an_upload_throws_if_the_open_fails()
    {
        var folder = await instance.NewDirectoryAsync();
        await using var output = await Files.CreateAsync($"{folder}/file");
        await Files.MakeDirectoryAsync($"{folder}/file");

        Assert.Equal(Errno.IsADirectory, await ErrnoOfAsync(() => output.WriteAsync(Bytes(Mebibyte)).AsTask()));
    }

    [Fact]
    public async Task CreateAsync_fails_immediately_if_the_file_cannot_be_created()
    {
        var folder = await instance.NewDirectoryAsync();
        await Application.WriteTextAsync(Files, $"{folder}/taken", "text");
        var stranger = Files.As(new GatewayProtocol.Claim(2001, 2001, "2001", "localhost", "test"));

        Assert.Equal(Errno.NoEntry, await ErrnoOfAsync(() => Files.CreateAsync($"{folder}/missing/file")));
        Assert.Equal(Errno.IsADirectory, await ErrnoOfAsync(() => Files.CreateAsync(folder)));
        Assert.Equal(
            Errno.Exists,
            await ErrnoOfAsync(() => Files.CreateAsync($"{folder}/taken", new(Overwrite: false), Never))
        );
        Assert.Contains(
            await ErrnoOfAsync(() => stranger.CreateAsync($"{folder}/file")),
            new[] { Errno.AccessDenied, Errno.NotPermitted }
        );
    }

    [Theory]
    [InlineData("replace", "adler")]
    [InlineData("update", "adler")]
    [InlineData("update", "none")]
    [InlineData("append", "adler")]
    [InlineData("remove", "adler")]
    public async Task A_reader_gets_the_version_that_it_opened_or_ESTALE(string change, string checksum)
    {
        var folder = await instance.NewDirectoryAsync();
        await Files.SetAttributesAsync(folder, [new("sys.forced.checksum", checksum)]);
        var path = $"{folder}/file";
        var bytes = Bytes(3 * Mebibyte);
        await Files.PutAsync(path, new MemoryStream(bytes));
        await using var input = await Files.OpenReadAsync(path, Never);
        await TakeAsync(input, 10);

        if (change is "update" or "append")
        {
            await using var file = Files.Open(path);
            await file.WriteAsync(Bytes(100, seed: 2), change == "update" ? 2 * Mebibyte : bytes.Length);
            await file.SyncAsync();
        }
        else
            await (
                change == "remove"
                    ? Files.RemoveAsync(path)
                    : Files.PutAsync(path, new MemoryStream(Bytes(bytes.Length, seed: 2)))
            );

        input.Position = 2 * Mebibyte;
        try
        {
            Assert.True((await TakeAsync(input, 2 * Mebibyte)).SequenceEqual(bytes[(2 * Mebibyte)..]));
        }
        catch (EosException gone) when (change != "append")
        {
            Assert.Equal(Errno.Stale, gone.Why);
        }
        if (change == "remove")
            return;
        await using var current = await Files.OpenReadAsync(path, Never);
        var whole = await instance.ReadAsync(path);
        current.Position = 1;
        Assert.True((await TakeAsync(current, whole.Length)).SequenceEqual(whole[1..]));
    }

    [Fact]
    public async Task ZipArchive_writes_and_reads_through_the_synchronous_stream_methods()
    {
        var path = $"{await instance.NewDirectoryAsync()}/archive.zip";
        await using var output = await Files.CreateAsync(path);
        using (var archive = new ZipArchive(output, ZipArchiveMode.Create, leaveOpen: true))
        {
            foreach (var seed in new[] { 1, 2, 3 })
            {
                using var entry = archive.CreateEntry($"{seed}").Open();
                entry.Write(Bytes(Mebibyte, seed));
            }
        }
        await output.CommitAsync();

        using var read = new ZipArchive(await Files.OpenReadAsync(path, Never));
        var second = new MemoryStream();
        read.GetEntry("2")!.Open().CopyTo(second);
        Assert.True(second.ToArray().SequenceEqual(Bytes(Mebibyte, 2)));
    }

    [Theory]
    [InlineData(0, 5)]
    [InlineData(5, 4)]
    [InlineData(5, 6)]
    [InlineData(3 * Mebibyte, 2 * Mebibyte)]
    [InlineData((2 * Mebibyte) + 1, 3 * Mebibyte)]
    public async Task A_wrong_announced_size_fails_with_EINVAL_and_marks_no_node_as_suspect(int announced, int actual)
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var options = new PutOptions((ulong)announced);
        Func<Task>[] uploads =
        [
            () => Files.PutAsync(path, new MemoryStream(Bytes(actual)), options),
            () => Files.PutAsync(path, PipeReader.Create(new MemoryStream(Bytes(actual))).AsStream(), options),
            async () =>
            {
                await using var output = await Files.CreateAsync(path, options, Never);
                await output.WriteAsync(Bytes(actual));
                await output.CommitAsync();
            },
        ];
        foreach (var upload in uploads)
        {
            var error = await Assert.ThrowsAsync<EosException>(upload);
            Assert.Equal(Errno.Invalid, error.Why);
            Assert.StartsWith($"{announced} bytes were announced", error.Message);
        }
        Assert.Empty(Files.Suspects.Current);
        Assert.Equal(Errno.NoEntry, await ErrnoOfAsync(() => Files.StatAsync(path)));
    }

    [Theory]
    [InlineData(typeof(IOException))]
    [InlineData(typeof(HttpRequestException))]
    [InlineData(typeof(TaskCanceledException))]
    [InlineData(typeof(InvalidOperationException))]
    public async Task An_exception_from_the_callers_stream_is_rethrown_unchanged(Type kind)
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var error = (Exception)Activator.CreateInstance(kind)!;
        await Files.PutAsync(path, new MemoryStream(Bytes(Mebibyte)));

        Assert.Same(error, await Record.ExceptionAsync(() => Files.PutAsync(path, new FailingCallerStream(error))));
        Assert.Same(error, await Record.ExceptionAsync(() => Files.GetAsync(path, new FailingCallerStream(error))));
        Assert.Empty(Files.Suspects.Current);
        Assert.Equal(Mebibyte, (await instance.ReadAsync(path)).Length);
    }

    [Fact]
    public async Task Sources_and_sinks_copy_and_list_files_and_a_failed_stream_stores_nothing()
    {
        using var system = ActorSystem.Create("streams", "akka.loglevel = OFF");
        var folder = await instance.NewDirectoryAsync();
        var bytes = Bytes((3 * Mebibyte) + 1);
        await Files.PutAsync($"{folder}/a", new MemoryStream(bytes));

        var sink = Files.WriteSink($"{folder}/b");
        Assert.Equal(0ul, (await Source.Empty<ByteString>().RunWith(sink, system)).Size);
        Assert.Equal((ulong)bytes.Length, (await Files.ReadSource($"{folder}/a").RunWith(sink, system)).Size);

        var failing = Files
            .ReadSource($"{folder}/a")
            .Select(chunk => chunk.Count > 1 ? chunk : throw new FormatException());
        await Assert.ThrowsAsync<FormatException>(() => failing.RunWith(sink, system));
        Assert.True((await instance.ReadAsync($"{folder}/b")).SequenceEqual(bytes));

        var endless = Source.Repeat(ByteString.FromString("text"));
        Assert.Equal(
            Errno.NoEntry,
            await ErrnoOfAsync(() => endless.RunWith(Files.WriteSink($"{folder}/no/c"), system))
        );
        Assert.Equal(Errno.NoEntry, await ErrnoOfAsync(() => Files.ReadSource($"{folder}/c").RunWith(sink, system)));
        Assert.Equal(
            ["a", "b"],
            await Files.ListSource(folder).Select(entry => entry.Name).RunWith(Sink.Seq<string>(), system)
        );
    }

    [Fact]
    public async Task A_change_source_resumes_from_its_cursor()
    {
        using var system = ActorSystem.Create("changes");
        var folder = await instance.NewDirectoryAsync();
        do await Files.AdministerAsync("tree", "add", [folder], null, Never);
        while (
            (await Files.AdministerAsync("tree", "ls", [folder], null, Never)).Records[0].ValueOf("state") != "ready"
        );
        var start = (await Files.ReadChangesAsync(folder, "")).Cursor;
        var changes = Files.ChangeSource(folder, start).Take(2).RunWith(Sink.Seq<Api.TreeChange>(), system);

        await Files.MakeDirectoryAsync($"{folder}/a");
        await Files.RenameAsync($"{folder}/a", $"{folder}/b");

        Assert.Equal(
            [$"Created {folder}/a", $"Renamed {folder}/b"],
            (await changes).Select(one => $"{one.Kind} {one.Path}")
        );
        Assert.Equal(
            (await changes)[1],
            await Files.ChangeSource(folder, (await changes)[0].Cursor).RunWith(Sink.First<Api.TreeChange>(), system)
        );
    }

    [Fact]
    public async Task A_write_waits_when_the_buffer_of_a_stalled_upload_is_full()
    {
        var nowhere = new Uri($"http://127.0.0.1:1");
        await using var client = EosClient.Connect(new EosClientOptions { Endpoints = [nowhere] });
        await using var output = new UploadStream(client, "/eos/dev/file", new PutOptions());
        using var cancel = new CancellationTokenSource();

        var writing = output.WriteAsync(new byte[64 * Mebibyte], cancel.Token).AsTask();

        Assert.Equal(4 * Mebibyte, output.Length);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => writing);
    }

    private static async Task<byte[]> TakeAsync(Stream from, int count)
    {
        var bytes = new byte[count];
        return bytes[..await from.ReadAtLeastAsync(bytes, count, throwOnEndOfStream: false)];
    }

    private static async Task<Errno> ErrnoOfAsync(Func<Task> call) =>
        (await Assert.ThrowsAsync<EosException>(call)).Why;

    private sealed class FailingCallerStream(Exception error) : MemoryStream(new byte[10])
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            throw error;

        public override ValueTask WriteAsync(
            ReadOnlyMemory<byte> buffer,
            CancellationToken cancellationToken = default
        ) => throw error;
    }
}
