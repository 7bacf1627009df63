using Eos.Api;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncDeviceTests : SyncDeviceFixture
{
    [Fact]
    public async Task A_deleted_folder_stays_listed_for_as_long_as_the_client_reads_it()
    {
        Delete("/home/a/ü");

        for (var sync = 0; sync < 20; sync++)
        {
            Assert.Equal("d", await WatchAsync("/home/a", "ü", max: 1));
            Assert.Equal(["c"], (await ListAsync("/home/a/u\u0308")).Keys);
            Assert.Empty(await ListAsync("/home/a/ü/c"));
            Node = new(this, this);
        }
    }

    [Fact]
    public async Task An_emptied_folder_becomes_a_file_which_leaves_after_its_download()
    {
        Delete("/home/z");
        await ListAsync("/home");
        await ListAsync("/home/z");

        Assert.Equal("df", await WatchAsync("/home", "z", max: 2));
        await Device.Folders.AdvanceAsync(At("/home/z"), folder => folder.AfterDownload());

        Assert.Equal("f", await WatchAsync("/home", "z"));
    }

    [Fact]
    public async Task The_file_stays_for_as_long_as_the_client_has_the_folder()
    {
        Delete("/home/z");
        await ListAsync("/home");
        await ListAsync("/home/z");
        await ListAsync("/home");

        for (var sync = 0; sync < 20; sync++)
        {
            var file = (await ListAsync("/home"))["z"];
            Assert.Equal((EntryKind.File, 0UL, SyncRights.Delete), (file.Kind, file.Size, file.Sync!.Rights));
            await ListAsync("/home/z");
            await Device.Folders.AdvanceAsync(At("/home/z"), folder => folder.AfterDownload());
        }
    }

    [Fact]
    public async Task A_folder_becomes_a_file_only_after_its_subfolders()
    {
        Delete("/home/a");
        await ListAsync("/home");
        await ListAsync("/home/a");

        Assert.Equal("ddddd", await WatchAsync("/home", "a", max: 5));
    }

    [Fact]
    public async Task A_deleted_folder_that_the_client_never_reads_disappears_later()
    {
        Delete("/home/z");

        Assert.Equal("ddddddddd", await WatchAsync("/home", "z"));
    }

    [Fact]
    public async Task Only_the_tags_above_a_deleted_folder_change_and_only_while_it_is_listed()
    {
        Delete("/home/a/ü/c");
        var (seen, beside) = ((await ReadTagsAsync()).ToHashSet(), await TagOfAsync("/home/z"));

        while ((await ListAsync("/home/a/ü")).Count > 0)
            Assert.All(await ReadTagsAsync(), tag => Assert.True(seen.Add(tag)));

        var last = await ReadTagsAsync();
        Assert.Empty(await ListAsync("/home/a/ü"));
        Assert.Equal(last, await ReadTagsAsync());
        Assert.Equal(beside, await TagOfAsync("/home/z"));

        async Task<string[]> ReadTagsAsync() =>
            [
                Device.Folders.ForPoll(Folder("", 0)).Sync!.Tag,
                await TagOfAsync("/home"),
                await TagOfAsync("/home/a"),
                await TagOfAsync("/home/a/ü"),
            ];
    }

    [Fact]
    public async Task A_failed_listing_changes_the_tags_above_its_folder()
    {
        var (above, beside) = (await TagOfAsync("/home/a"), await TagOfAsync("/home/z"));

        await Device.Folders.ListAgainAsync(At("/home/a/ü"));

        Assert.NotEqual(above, await TagOfAsync("/home/a"));
        Assert.Equal(beside, await TagOfAsync("/home/z"));
    }

    [Theory]
    [InlineData("/home/b")]
    [InlineData("/home/z/a")]
    public async Task The_subfolders_of_a_moved_folder_stay_protected(string to)
    {
        Move("/home/a", to);
        Delete($"{to}/ü/c");
        await ListAsync("/home");
        await ListAsync("/home/a");

        await Device.Folders.CopyBelowAsync(At("/home/a"), At(to));

        Assert.Equal(["c"], (await ListAsync($"{to}/ü")).Keys);
        Assert.Equal("fff", await WatchAsync("/home", "a"));
    }

    [Theory]
    [InlineData("/home/b")]
    [InlineData("/home/z/a")]
    public async Task A_moved_folder_that_the_client_does_not_follow_is_emptied(string to)
    {
        Move("/home/a", to);

        for (var sync = 0; sync < 2; sync++)
        {
            Assert.Equal("f", await WatchAsync("/home", "a", max: 1));
            await ListAsync("/home/a");
        }

        Assert.Equal("d", await WatchAsync("/home", "a", max: 1));
    }

    [Fact]
    public async Task A_file_that_takes_the_name_of_a_folder_is_listed_once_that_is_empty()
    {
        var file = Folder("z", 9) with { Kind = EntryKind.File };
        Delete("/home/z");

        Assert.Equal(EntryKind.Directory, (await ListAsync("/home", file))["z"].Kind);
        await ListAsync("/home/z");
        Assert.Equal(EntryKind.Directory, (await ListAsync("/home", file))["z"].Kind);
        Assert.Equal(file, (await ListAsync("/home", file))["z"]);

        // The client may not have replaced its folder yet.
        Assert.Equal("f", await WatchAsync("/home", "z", max: 1));
    }

    [Theory]
    [InlineData("5 3 2 salt 0 0 z", FolderState.Emptied)]
    [InlineData("5 2 8 salt 0 1 z (removed 0a1b2c)", FolderState.Removed)]
    [InlineData("5 3 2 salt 1 1 z (removed 0a1b2c)", FolderState.Replaced)]
    internal void The_rows_of_format_9_are_read(string row, FolderState state) =>
        Assert.Equal(state, KnownFolder.From(new("key", "device", [new("device", 1, row)])).State);

    [Fact]
    public async Task A_listing_fails_if_a_change_cannot_be_stored()
    {
        IsStoreDown = true;
        Assert.Equal(2, (await ListAsync("/home")).Count);

        Delete("/home/z");

        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<EosException>(() => ListAsync("/home"))).Why);
    }
}
