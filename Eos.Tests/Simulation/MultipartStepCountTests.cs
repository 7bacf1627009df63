using Eos.Kernel;
using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>Holds the cost of joining the parts of a multipart upload with two replicas.</summary>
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
    public void Before_the_upgrade_is_finished_a_join_copies_into_an_ordinary_file() =>
        FirstDay.Run(async world =>
        {
            world.Eos.Format = Levels.SegmentsFormat - 1;
            var client = new WriteOnceClient(world);
            var bytes = await client.PutPartsAsync(2 * MiB, 2 * MiB);

            var steps = await world.CountAsync(() => client.JoinAsync(bytes.Length));

            Assert.InRange(steps.Bytes, 2 * bytes.Length, 2.1 * bytes.Length);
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

    private static long BytesRead(InlineWorld world) => world.Servers.Nodes.Sum(node => node.Disk.BytesRead);
}
