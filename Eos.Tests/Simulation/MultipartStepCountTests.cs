using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>Holds the cost of multipart uploads with two replicas.</summary>
public class MultipartStepCountTests
{
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData(new[] { 2 * MiB }, 6, 0)]
    [InlineData(new[] { 2 * MiB, 3 * MiB, 2 * MiB, 2 * MiB }, 10, 0)]
    [InlineData(new[] { 2 * MiB, 2 * MiB, 1000 }, 10, 0)] // The last part is packed.
    [InlineData(new[] { (2 * MiB) + 1, 2 * MiB }, 10, 2 * MiB)] // The blocks of the second part do not line up.
    public void A_join_writes_only_checksums(int[] sizes, int syncs, int readAgain) =>
        FirstDay.Run(async world =>
        {
            var client = new WriteOnceClient(world);
            var bytes = await client.PutPartsAsync(sizes);
            Assert.True(await client.JoinAsync(bytes.Length, $"{InlineWorld.Folder}/first"));
            await world.PauseAsync(TimeSpan.FromSeconds(5));
            var read = BytesRead(world);

            var steps = await world.CountAsync(async () => Assert.True(await client.JoinAsync(bytes.Length)));

            Assert.Equal((2, syncs), (steps.Commits, steps.Syncs));
            Assert.InRange(steps.Bytes, 0, bytes.Length / 100);
            Assert.InRange(BytesRead(world) - read - (2 * readAgain), 0, bytes.Length / 100);
            await client.CheckAsync(bytes);
        });

    [Fact]
    public void A_small_read_at_the_start_of_a_part_reads_a_page_and_not_a_block() =>
        FirstDay.Run(async world =>
        {
            var client = new WriteOnceClient(world);
            var bytes = await client.PutPartsAsync(2 * MiB, 2 * MiB);
            Assert.True(await client.JoinAsync(bytes.Length));
            var file = world.Servers.Find(WriteOnceClient.Path)!;
            using var stored = world.Servers.Nodes[0].Inspector.Open(file.Id, file.Open);
            var page = new byte[4096];
            var read = BytesRead(world);

            Assert.Equal(page.Length, stored.Read(page, 2 * MiB));

            Assert.Equal(bytes.AsSpan(2 * MiB, page.Length).ToArray(), page);
            Assert.InRange(BytesRead(world) - read, page.Length, 3 * page.Length);
        });

    [Theory]
    [InlineData("0.parquet", 3)]
    [InlineData("data/2026/0.parquet", 3)]
    [InlineData("data/2027/0.parquet", 4)] // The parent directory stores the new folder.
    public void A_tiny_upload_writes_its_data_once_and_commits_once_for_each_request(string key, int commits) =>
        FirstDay.Run(async world =>
        {
            var text = new string('x', 8000);
            await UploadAsync(world, "first", text);
            await UploadAsync(world, "data/2026/first", text);
            await world.PauseAsync(TimeSpan.FromSeconds(1));

            var steps = await world.CountAsync(() => UploadAsync(world, key, text));

            Assert.Equal((5, commits, 2), (steps.Requests, steps.Commits, steps.Syncs));
            Assert.InRange(steps.Bytes, 2 * text.Length, 4 * text.Length);
            Assert.Equal(text, world.Read(key));
        });

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 3)]
    [InlineData(20, 3)]
    public void A_completion_takes_no_commits_for_the_removal_of_its_parts(int parts, int commits) =>
        FirstDay.Run(async world =>
        {
            var upload = new SimMultipartUpload(world, "data/f");
            Assert.True(await upload.BeginAsync());
            for (var number = 1; number <= parts; number++)
                Assert.True(await upload.PutPartAsync(number, new string('x', 256 << 10)));
            await world.PauseAsync(TimeSpan.FromSeconds(1));
            world.Eos.Deleting = _ => { }; // The filesystems confirm deletions after the response.

            var steps = await world.CountAsync(async () => Assert.True(await upload.CompleteAsync()));

            Assert.Equal(commits, steps.Commits);
            Assert.Equal(["f"], world.Eos.Ls($"{InlineWorld.Folder}/data"));
        });

    private static async Task UploadAsync(InlineWorld world, string key, string text)
    {
        var upload = new SimMultipartUpload(world, key);
        Assert.True(await upload.BeginAsync());
        Assert.True(await upload.PutPartAsync(1, text));
        Assert.True(await upload.CompleteAsync());
    }

    private static long BytesRead(InlineWorld world) => world.Servers.Nodes.Sum(node => node.Disk.BytesRead);
}
