using System.Diagnostics.Tracing;
using System.IO.Compression;
using System.IO.Pipelines;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Cluster.SharedInstance;

namespace Eos.Tests.Cluster;

[Collection(ApplicationsCollection.Name)]
public sealed class FilesInterfaceTests(SharedInstance instance)
{
    private const int Mebibyte = 1 << 20;

    private IEosFiles Files => instance.Files.Files;

    [Fact]
    public Task Random_calls_have_the_results_and_exceptions_of_File_and_Directory() =>
        Seeds.RunAsync(async seed =>
        {
            var random = new Random(seed);
            using var folder = new TemporaryFolder();
            var local = Directory.CreateDirectory(folder.Of("top")).FullName;
            var remote = await instance.NewDirectoryAsync();

            // Names that begin with d are only ever directories, and the others only files.
            string[] directories = ["/d1", "/d2", "/d1/d3"];
            string[] names = ["/a", "/b", "/d1/a", "/d2/a", "/d1/d3/a"];
            for (var step = 0; step < 120; step++)
            {
                var directory = directories[random.Next(directories.Length)];
                var file = names[random.Next(names.Length)];
                var other = random.GetItems(names.Except([file]).ToArray(), 1)[0];
                var any = random.Next(2) == 0 ? file : directory;
                var flag = random.Next(2) == 0;
                (Action Expected, Func<Task> Actual)[] calls =
                [
                    (
                        () => File.WriteAllText(local + file, $"{step}é"),
                        () => Files.WriteAllTextAsync(remote + file, $"{step}é")
                    ),
                    (
                        () => File.Open(local + file, FileMode.CreateNew).Dispose(),
                        () => Files.CreateNewAsync(remote + file, _ => Task.CompletedTask)
                    ),
                    (() => File.ReadAllBytes(local + any), () => Files.ReadAllBytesAsync(remote + any)),
                    (() => File.Delete(local + any), () => Files.DeleteFileAsync(remote + any)),
                    (
                        () => File.Copy(local + file, local + other, flag),
                        () => Files.CopyAsync(remote + file, remote + other, flag)
                    ),
                    (
                        () => Directory.CreateDirectory(local + directory),
                        () => Files.CreateDirectoryAsync(remote + directory)
                    ),
                    (() => Directory.Delete(local + any, flag), () => Files.DeleteDirectoryAsync(remote + any, flag)),
                    (
                        () => Directory.GetFiles(local + any),
                        () => Files.EnumerateAsync(remote + any).ToListAsync().AsTask()
                    ),
                    (
                        () => File.Move(local + file, local + other, flag),
                        () => Files.MoveAsync(remote + file, remote + other, flag)
                    ),
                ];

                // For a missing source, File.Move does not tell which part of the path is missing.
                var call = random.Next(calls.Length - (File.Exists(local + file) ? 0 : 1));
                var expected = Record.Exception(calls[call].Expected);
                var actual = await Record.ExceptionAsync(calls[call].Actual);
                Assert.True(expected?.GetType() == actual?.GetType(), $"call {call}: {expected?.Message} but {actual}");
                Assert.Equal(File.Exists(local + any), await Files.FileExistsAsync(remote + any));
                Assert.Equal(Directory.Exists(local + any), await Files.DirectoryExistsAsync(remote + any));
            }

            var entries = await Files.EnumerateAsync(remote, SearchOption.AllDirectories).ToListAsync();
            Assert.Equal(
                Directory
                    .GetFileSystemEntries(local, "*", SearchOption.AllDirectories)
                    .Select(path => path[local.Length..])
                    .Order(StringComparer.Ordinal),
                entries.Select(entry => entry.FullName[remote.Length..])
            );
            foreach (var entry in entries.Where(entry => !entry.IsDirectory))
            {
                var twin = local + entry.FullName[remote.Length..];
                Assert.Equal(File.ReadAllText(twin), await Files.ReadAllTextAsync(entry.FullName));
                Assert.Equal(new FileInfo(twin).Length, (await Files.GetInfoAsync(entry.FullName)).Length);
            }
        });

    [Fact]
    public async Task Errors_have_the_types_of_System_IO_and_keep_their_errno()
    {
        var top = await instance.NewDirectoryAsync();
        var stranger = instance.Files.As(new GatewayProtocol.Claim(2001, 2001, "2001", "localhost", "test")).Files;
        await Files.WriteAllTextAsync($"{top}/a", "text");
        await Files.CreateDirectoryAsync($"{top}/d");

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => stranger.WriteAllTextAsync($"{top}/b", ""));
        await Assert.ThrowsAsync<PathTooLongException>(() => Files.GetInfoAsync($"{top}/{new string('n', 5000)}"));
        await Assert.ThrowsAsync<DirectoryNotFoundException>(() => Files.OpenReadAsync($"{top}/a/b"));
        await Assert.ThrowsAsync<FileNotFoundException>(() => Files.MoveAsync($"{top}/b", $"{top}/c"));
        Assert.Equal(
            "destinationPath",
            (await Assert.ThrowsAsync<ArgumentException>(() => Files.CopyAsync($"{top}/a", "b"))).ParamName
        );
        var taken = await Assert.ThrowsAsync<IOException>(() =>
            Files.MoveAsync($"{top}/a", $"{top}/d", overwrite: true)
        );
        Assert.Equal(Errno.IsADirectory, Assert.IsType<EosException>(taken.InnerException).Why);
        await Files.MoveAsync($"{top}/d", $"{top}/e");
        Assert.Equal(["a", "e"], await Files.EnumerateAsync(top).Select(entry => entry.Name).ToListAsync());
    }

    [Fact]
    public async Task Attributes_are_set_and_removed_and_listings_hide_versions_and_follow_no_links()
    {
        var top = await instance.NewDirectoryAsync();
        await Files.SetAttributeAsync(top, "sys.versioning", "5");
        await Files.WriteAllTextAsync($"{top}/a", "one");
        await Files.UploadAsync($"{top}/a", PipeReader.Create(new MemoryStream("three"u8.ToArray())).AsStream());
        await instance.Files.LinkAsync($"{top}/loop", ".");

        await Files.SetAttributeAsync($"{top}/a", "user.color", "red");
        Assert.Equal("red", (await Files.GetAttributesAsync($"{top}/a"))["user.color"]);
        await Files.RemoveAttributeAsync($"{top}/a", "user.color");
        await Files.RemoveAttributeAsync($"{top}/a", "user.color");

        Assert.False((await Files.GetAttributesAsync($"{top}/a")).ContainsKey("user.color"));
        Assert.Equal(
            ["a 5 ", "loop 0 ."],
            await Files
                .EnumerateAsync($"{top}/", SearchOption.AllDirectories)
                .Select(entry => $"{entry.Name} {entry.Length} {entry.LinkTarget}")
                .ToListAsync()
        );
    }

    [Theory]
    [InlineData(5)]
    [InlineData(3 * Mebibyte)]
    public async Task A_write_callback_may_dispose_its_stream_and_stores_nothing_if_it_throws(int size)
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var text = new string('x', size);
        var warnings = new List<string>();
        var client = instance.Files.As(instance.Files.Claim);
        client.Warned = warnings.Add;

        await client.Files.CreateAsync(path, stream => WriteAsync(stream, text));
        await Assert.ThrowsAsync<FormatException>(() => client.Files.CreateAsync(path, async stream =>
            {
                await WriteAsync(stream, text + "more");
                throw new FormatException();
            }));

        Assert.Equal(text, await Files.ReadAllTextAsync(path));
        Assert.Empty(warnings);

        static async Task WriteAsync(Stream stream, string text)
        {
            await using var writer = new StreamWriter(stream);
            await writer.WriteAsync(text);
        }
    }

    [Fact]
    public async Task A_canceled_or_abandoned_upload_does_not_fail_a_running_one()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var bytes = Bytes(2 * Mebibyte);

        await Files.CreateAsync(path, async running =>
        {
            await running.WriteAsync(bytes);
            using var cancel = new CancellationTokenSource();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
                Files.CreateAsync(
                    path,
                    async canceled =>
                    {
                        await canceled.WriteAsync(Bytes(Mebibyte, seed: 2));
                        await cancel.CancelAsync();
                    },
                    cancel.Token
                )
            );
            await instance.Files.OpenWriteAsync(path, new PutOptions());
        });

        Assert.True((await Files.ReadAllBytesAsync(path)).SequenceEqual(bytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_directory_can_be_removed_right_after_its_upload_was_canceled(bool isDuringOpen)
    {
        var top = await instance.NewDirectoryAsync();
        using var cancel = new CancellationTokenSource();

        // The claim is completed just before the open is sent.
        var client = instance.Files.As(instance.Files.Claim, claim =>
        {
            if (isDuringOpen)
                cancel.Cancel();
            return claim;
        });
        client.CleanupTimeout = Eventually.Timeout;
        var options = new PutOptions { OnOpened = cancel.Cancel };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            client.PutAsync($"{top}/file", new MemoryStream(Bytes(Mebibyte)), options, null, cancel.Token)
        );

        await Files.DeleteDirectoryAsync(top);
    }

    [Fact]
    public async Task A_read_of_a_version_that_is_gone_throws_IOException()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        await Files.WriteAllBytesAsync(path, Bytes(Mebibyte));
        await using var input = await Files.OpenReadAsync(path);
        await using (var file = instance.Files.Open(path))
        {
            await file.WriteAsync(Bytes(100, seed: 2), 0);
            await file.SyncAsync();
        }

        var error = Assert.Throws<IOException>(() => input.ReadByte());

        Assert.Equal(Errno.Stale, Assert.IsType<EosException>(error.InnerException).Why);
    }

    [Fact]
    public async Task ZipArchive_reads_a_thousand_entries_with_a_few_requests()
    {
        var path = $"{await instance.NewDirectoryAsync()}/archive.zip";
        await Files.CreateAsync(path, async stream =>
        {
            await using var written = new ZipArchive(stream, ZipArchiveMode.Create);
            for (var i = 0; i < 1000; i++)
            {
                await using var entry = await written.CreateEntry($"{i}").OpenAsync();
                await entry.WriteAsync(Bytes(3000, i));
            }
        });
        using var requests = new HttpRequestCounter(path);

        using var archive = new ZipArchive(await Files.OpenReadAsync(path));
        foreach (var (index, entry) in archive.Entries.Index())
        {
            var contents = new MemoryStream();
            entry.Open().CopyTo(contents);
            Assert.True(contents.ToArray().SequenceEqual(Bytes(3000, index)));
        }

        Assert.InRange(requests.Count, 1, 8);
    }

    [Fact]
    public async Task A_reader_that_returns_to_each_header_needs_only_one_request()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var bytes = Bytes(2 * Mebibyte, 1);
        await Files.WriteAllBytesAsync(path, bytes);
        using var requests = new HttpRequestCounter(path);
        await using var input = await Files.OpenReadAsync(path);

        var read = new byte[2000];
        for (var start = 0; start + read.Length <= bytes.Length; start += read.Length / 2)
        {
            input.Position = start;
            input.ReadExactly(read);
            Assert.True(read.AsSpan().SequenceEqual(bytes.AsSpan(start, read.Length)));
        }

        Assert.Equal(1, requests.Count);
    }

    [Fact]
    public Task Short_and_long_seeks_between_small_and_large_reads_return_the_right_bytes() =>
        Seeds.RunAsync(async seed =>
        {
            var random = new Random(seed);
            var path = $"{await instance.NewDirectoryAsync()}/file";
            var bytes = Bytes(4 * Mebibyte, seed);
            await Files.WriteAllBytesAsync(path, bytes);
            await using var input = await Files.OpenReadAsync(path);
            for (var step = 0; step < 200; step++)
            {
                var distance = random.Next(1 << random.Next(23)) * (random.Next(3) - 1);
                var start = (int)(input.Position = Math.Clamp(input.Position + distance, 0, bytes.Length));
                var read = new byte[Math.Min(random.Next(1 << random.Next(20)), bytes.Length - start)];
                if (random.Next(2) == 0)
                    input.ReadExactly(read);
                else
                    await input.ReadExactlyAsync(read);
                Assert.True(read.AsSpan().SequenceEqual(bytes.AsSpan(start, read.Length)), $"step {step}");
            }
        });

    /// <summary>Counts the HTTP requests of this process for one path.</summary>
    private sealed class HttpRequestCounter(string path) : EventListener
    {
        private int _count;

        public int Count => _count;

        protected override void OnEventSourceCreated(EventSource eventSource)
        {
            if (eventSource.Name == "System.Net.Http")
                EnableEvents(eventSource, EventLevel.Informational);
        }

        protected override void OnEventWritten(EventWrittenEventArgs eventData)
        {
            if (
                eventData.EventName == "RequestStart"
                && eventData.Payload!.OfType<string>().Any(text => text.StartsWith(path))
            )
                Interlocked.Increment(ref _count);
        }
    }
}
