using Eos.Api;
using Eos.Tests.Support.Files;
using static Eos.Gateway.GatewayProtocol;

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

    /// <remarks>These are the requests of the S3 endpoint that change something.</remarks>
    [Fact]
    public void A_tiny_upload_stores_its_plan_its_part_and_its_object_with_one_commit_each() =>
        FirstDay.Run(async world =>
        {
            var at = new KeyAddress(InlineWorld.Folder, world.Home().Id, "f") { Upload = "1" };
            var text = new string('x', 8000);
            await PutAsync("first", text);
            await world.PauseAsync(TimeSpan.FromSeconds(1));

            var steps = await world.CountAsync(async () =>
            {
                Assert.IsType<KeyProtocol.KeyFound>(
                    await world.Gateway.RunAsync(new KeyProtocol.PrepareKey(world.Eos.Head(FirstDay.User), at))
                );
                await PutAsync($"{at.PartsName}/+plan", "");
                await PutAsync($"{at.PartsName}/00001", text);
                await PutAsync("f", text);
                Assert.IsType<Done>(
                    await world.Gateway.RunAsync(new KeyProtocol.DropUpload(world.Eos.Head(FirstDay.User), at))
                );
            });

            Assert.InRange(steps.Bytes, 4 * text.Length, 8 * text.Length);
            Assert.Equal((9, 6), (steps.Commits, steps.Syncs));

            async Task PutAsync(string name, string contents) =>
                Assert.IsType<Status>(
                    await world.Gateway.RunAsync(
                        world.Put(name, contents, FirstDay.User) with
                        {
                            Publication = new() { OfNewKey = NoOptions.Add(ObjectAttributes.ETag, "00") },
                            Source = new()
                            {
                                Bytes = System.Text.Encoding.ASCII.GetBytes(contents),
                                Sender = UploadSender.Publisher,
                            },
                        }
                    )
                );
        });

    private static long BytesRead(InlineWorld world) => world.Servers.Nodes.Sum(node => node.Disk.BytesRead);
}
