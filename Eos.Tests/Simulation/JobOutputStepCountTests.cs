using Eos.Tests.Support;
using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

/// <summary>Holds the cost of a file that is written in order without a size, and whose header comes last.</summary>
/// <remarks>The syncs include those with which new disks create their folders and packs.</remarks>
public class JobOutputStepCountTests
{
    private const int Basket = 300_000;
    private const int Baskets = 20;

    [Theory]
    [InlineData("replica", 2, false, false, 1.1, 3, 37)]
    [InlineData("replica", 2, false, true, 1.1, 5, 55)]
    [InlineData("replica", 2, true, false, 1.1, 5, 20)]
    [InlineData("replica", 2, true, true, 1.1, 6, 52)]
    [InlineData("raid6", 5, false, false, 2, 3, 82)]
    [InlineData("raid6", 5, false, true, 2, 5, 105)]
    [InlineData("raid6", 5, true, false, 2, 8, 45)]
    public void The_draft_is_not_copied_on_its_own_disk(
        string layout,
        int stripes,
        bool replaces,
        bool syncsHeader,
        double maxRatio,
        int commits,
        int syncs
    ) =>
        FirstDay.Run(
            async world =>
            {
                world.Set(InlineWorld.Folder, "sys.forced.layout", layout);
                world.Set(InlineWorld.Folder, "sys.forced.nstripes", $"{stripes}");
                var client = new WriteOnceClient(world);
                if (replaces)
                    Assert.Null(await (await client.CreateAsync()).Handle.CloseAsync(default));
                FileChange[] changes =
                [
                    new(0, HttpFiles.Bytes(100, 64)),
                    .. Enumerable
                        .Range(0, Baskets)
                        .Select(n => new FileChange(100 + (n * Basket), HttpFiles.Bytes(n, Basket))),
                    new(0, HttpFiles.Bytes(101, 200)),
                ];

                var steps = await world.CountAsync(async () =>
                {
                    var (handle, _) = await client.CreateAsync();
                    await WriteOnceClient.WriteAsync(handle, changes[0]);
                    if (syncsHeader)
                        Assert.Null(await handle.SyncAsync(default));
                    await WriteOnceClient.WriteAsync(handle, changes[1..]);
                    Assert.Null(await handle.CloseAsync(default));
                    await world.PauseAsync(TimeSpan.FromSeconds(1));
                });

                await client.CheckAsync(FileChange.Apply([], changes));
                var content = world.Servers.Find(WriteOnceClient.Path)!.Content;
                Assert.InRange((double)steps.Bytes / content.Layout.PhysicalOf(content.Size), 1, maxRatio);
                Assert.Equal((commits, syncs), (steps.Commits, steps.Syncs));
            },
            nodes: SimNode.GroupSize
        );

    [Theory]
    [InlineData(50_000, false)] // The file begins in a pack.
    [InlineData(2_000_000, false)]
    [InlineData(2_000_000, true)]
    public void An_append_to_an_existing_file_writes_each_byte_once(int size, bool rewritesHeader) =>
        FirstDay.Run(async world =>
        {
            const int replicas = 2;
            var client = new WriteOnceClient(world);
            var bytes = await client.PutPartsAsync(size);
            var path = WriteOnceClient.PartPath(0);
            await world.PauseAsync(TimeSpan.FromSeconds(5));

            // The second append finds a journal and segments.
            for (var round = 0; round < 2; round++)
            {
                var changes = Enumerable
                    .Range(0, Baskets)
                    .Select(n => new FileChange(bytes.Length + (n * Basket), HttpFiles.Bytes(n, Basket)))
                    .ToArray();
                if (rewritesHeader)
                    changes = [.. changes, new(0, HttpFiles.Bytes(100 + round, 200))];

                var steps = await world.CountAsync(async () =>
                {
                    var (handle, _) = await client.OpenAsync(path);
                    Assert.Equal(changes.Length, await WriteOnceClient.WriteAsync(handle, changes));
                    Assert.Null(await handle.CloseAsync(default));
                    await world.PauseAsync(TimeSpan.FromSeconds(5));
                });

                bytes = FileChange.Apply(bytes, changes);
                await client.CheckAsync(bytes, path);
                Assert.InRange((double)steps.Bytes / (replicas * Baskets * Basket), 1, 1.1);
            }
        });
}
