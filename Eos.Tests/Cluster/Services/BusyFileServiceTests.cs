using Eos.Api;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Tests the services on a file whose writer never pauses.</summary>
public sealed class BusyFileServiceTests(ServiceInstance instance)
    : ServiceTest(instance),
        IClassFixture<ServiceInstance>
{
    private const string Name = "log";
    private const int Size = 2_000_000;

    [Theory]
    [InlineData("plain", 2)]
    [InlineData("replica", 3)]
    [InlineData("rs:2+1", 4)]
    public async Task A_drain_finishes(string layout, int disks)
    {
        var (space, file) = await CreateAsync(layout, disks);
        var fs = file.Content.Locations[0];

        await WhileAppendingAsync(space, async () =>
        {
            await MustAsync($"fs config {fs} configstatus=drain");
            await SaysAsync($" id={fs} .*local.drain=drained ", "fs ls -m");
        });

        await space.WaitForAllCopiesAsync(fs);
    }

    [Theory]
    [InlineData("replica", 3)]
    [InlineData("rs:2+1", 4)]
    public async Task A_move_finishes(string layout, int disks)
    {
        var (space, file) = await CreateAsync(layout, disks);
        var source = file.Content.Locations[0];
        var target = space.Filesystems.Except(file.Content.Locations).Single();

        await WhileAppendingAsync(space, async () =>
        {
            await MustAsync($"file move {space.PathOf(Name)} {source} {target}");
            await Eventually.Is(
                () => space.RecordAsync(Name),
                now => !now.Content.Holders.Contains(source) && now.Content.Locations.Contains(target),
                "the copy has moved"
            );
        });

        await space.WaitForAllCopiesAsync(source);
    }

    [Fact]
    public async Task The_drain_of_a_group_finishes()
    {
        var (space, file) = await CreateAsync("replica", 2);
        await space.AddAsync(1, [0, 1]);
        await SetAsync($"space config {space.Name} space.groupdrainer=", "on", "off");

        await WhileAppendingAsync(space, async () =>
        {
            await MustAsync($"group set {space.Name}.0 drain");
            await SaysAsync($"cfg.status=drained name={space.Name}.0 ", "group ls -m");
        });

        await space.WaitForAllCopiesAsync([.. file.Content.Locations]);
    }

    [Theory]
    [InlineData("replica", 2)]
    [InlineData("rs:2+1", 3)]
    public async Task A_damaged_block_is_repaired_in_place(string layout, int disks)
    {
        const int At = 100;
        var (space, file) = await CreateAsync(layout, disks);
        var fs = file.Content.Locations[1];
        var right = ReadByte();
        space.Damage(fs, file, At);

        await WhileAppendingAsync(space, async () =>
        {
            await MustAsync($"file verify {space.PathOf(Name)}");
            await Eventually.Is(
                () => space.RecordAsync(Name),
                now => now.Content.Fills.IsEmpty && now.Content.Locations.Contains(fs) && ReadByte() == right,
                "the block is repaired"
            );
        });

        await space.WaitForAllCopiesAsync();

        byte ReadByte() => DiskInspector.BytesOf(Instance.DiskOf(fs).Root, file.Id)![At];
    }

    /// <summary>Runs an action while the file gets one append after another, all of which must succeed.</summary>
    private static async Task WhileAppendingAsync(TestSpace space, Func<Task> act)
    {
        await space.AppendAsync(Name);
        var acting = act();
        while (!acting.IsCompleted)
            await space.AppendAsync(Name);
        await acting;
    }

    private async Task<(TestSpace Space, FileRecord File)> CreateAsync(string layout, int disks)
    {
        var space = await NewSpaceAsync(layout, [.. Enumerable.Range(0, disks)]);
        return (space, await space.PutAsync(Name, Size));
    }
}
