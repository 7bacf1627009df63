using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncDeviceTests : SyncDeviceFixture
{
    [Fact]
    public async Task A_deleted_folder_is_listed_until_the_client_has_skipped_it_twice()
    {
        Delete("/home/a/ü");

        for (var sync = 0; sync < 20; sync++)
        {
            Assert.Equal(["ü"], (await ListAsync("/home/a")).Keys);
            Assert.Equal(["c"], (await ListAsync("/home/a/u\u0308")).Keys);
            Assert.Empty(await ListAsync("/home/a/ü/c"));
            Node = new(this, this);
        }

        Assert.Equal(2, await CountListingsAsync("/home/a", "ü"));
        Assert.Null(await Device.Folders.FindAsync("/home/a/ü/c"));
    }

    [Theory]
    [InlineData(8)]
    [InlineData(0)]
    public async Task An_emptied_folder_is_renamed_with_its_id_and_emptied_again(ulong id)
    {
        var name = string.Concat(Enumerable.Repeat("😀", 63));
        (Tree[$"/home/{name}"], Tree[$"/home/{name}/sub"]) = (id, 9);
        await ListAsync("/home");
        await ListAsync($"/home/{name}");
        Delete($"/home/{name}");
        await ListAsync("/home");
        await ListAsync($"/home/{name}");
        var before = (await Device.Folders.FindAsync($"/home/{name}"))!;

        Assert.Equal(2, await CountListingsAsync("/home", name));

        var last = (await ListAsync("/home")).Keys.Except(["a", "z"]).Single();
        Assert.Matches(@"^(😀){58} \(removed [0-9a-f]{6}\)$", last);
        Assert.NotEqual(0UL, before.Id);
        Assert.Equal(before.Id, (await Device.Folders.FindAsync($"/home/{last}"))!.Id);
        Assert.Equal(["sub"], (await ListAsync($"/home/{last}")).Keys);
        Assert.Equal(2, await CountListingsAsync("/home", last));
        Assert.Equal(["a", "z"], (await ListAsync("/home")).Keys);
    }

    [Fact]
    public async Task A_deleted_folder_that_the_client_never_reads_disappears_later()
    {
        Delete("/home/z");

        Assert.Equal(9, await CountListingsAsync("/home", "z"));
    }

    [Fact]
    public async Task Only_the_tags_above_a_deleted_folder_change_and_only_while_it_is_listed()
    {
        Delete("/home/a/ü/c");
        var (seen, beside) = ((await ReadTagsAsync()).Split(' ').ToHashSet(), (await ListAsync("/home"))["z"]);

        while ((await ListAsync("/home/a/ü")).Count > 0)
            Assert.All((await ReadTagsAsync()).Split(' '), tag => Assert.True(seen.Add(tag)));

        var last = await ReadTagsAsync();
        Assert.True(seen.Count > 4);
        Assert.Empty(await ListAsync("/home/a/ü"));
        Assert.Equal((last, beside), (await ReadTagsAsync(), (await ListAsync("/home"))["z"]));

        async Task<string> ReadTagsAsync() =>
            $"{Device.Folders.ForPoll(Folder("", 0)).Sync!.Tag} {(await ListAsync(""))["home"]} "
            + $"{(await ListAsync("/home"))["a"]} {(await ListAsync("/home/a"))["ü"]}";
    }

    [Fact]
    public async Task A_failed_listing_changes_the_tags_above_its_folder()
    {
        var (top, home) = (await ListAsync(""), await ListAsync("/home"));

        await Device.Folders.ListAgainAsync("/home/a/ü");

        Assert.NotEqual(top, await ListAsync(""));
        Assert.Equal(["a"], home.Except(await ListAsync("/home")).Select(one => one.Key));
    }

    [Fact]
    public async Task An_upload_into_a_deleted_folder_makes_the_client_read_it_again()
    {
        Delete("/home/a");
        var tag = "";
        foreach (var path in new[] { "/home", "/home/a", "/home/a/ü", "/home/a/ü/c", "/home" })
            tag = (await ListAsync(path)).GetValueOrDefault("a");

        Assert.Equal(["/home/a", "/home/a/ü"], await Device.Folders.KeepAsync("/home/a/ü"));

        Assert.NotEqual(tag, (await ListAsync("/home"))["a"]);
        Assert.Equal(7, await CountListingsAsync("/home", "a"));
    }

    [Theory]
    [InlineData("/home/b")]
    [InlineData("/home/z/a")]
    public async Task The_subfolders_of_a_moved_folder_stay_protected(string to)
    {
        Move("/home/a", to);
        if ((await ListAsync("/home")).ContainsKey("a"))
        {
            Assert.Equal(FolderState.Moved, (await Device.Folders.FindAsync("/home/a"))!.State);
            await Device.Folders.MoveAsync("/home/a", to);
        }

        Delete($"{to}/ü/c");

        Assert.DoesNotContain("a", (await ListAsync("/home")).Keys);
        Assert.Equal(["c"], (await ListAsync($"{to}/ü")).Keys);
    }

    [Fact]
    public async Task A_moved_folder_that_the_client_does_not_follow_is_emptied()
    {
        Move("/home/a", "/home/z/a");

        for (var sync = 0; sync < 4; sync++)
            Assert.Contains("a", (await ListAsync("/home")).Keys);

        Assert.True((await Device.Folders.FindAsync("/home/a"))!.IsPlaceholder);
    }

    [Fact]
    public async Task A_file_that_replaces_a_folder_is_listed_alone()
    {
        Entry[] entries = [Folder("ü", 9) with { Kind = EntryKind.File }];

        var listed = Device.Folders.ListAsync("/home/a", true, entries.ToAsyncEnumerable(), LocateAsync);

        Assert.Equal(entries, await listed.ToArrayAsync());
        Assert.Null(await Device.Folders.FindAsync("/home/a/ü/c"));
    }

    [Fact]
    public async Task A_listing_fails_if_a_change_cannot_be_stored()
    {
        IsStoreDown = true;
        Assert.Equal(2, (await ListAsync("/home")).Count);

        Delete("/home/z");

        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<EosException>(() => ListAsync("/home"))).Why);
    }

    [Fact]
    public async Task A_name_is_private_while_its_file_is_and_for_a_day_after_the_first_upload_without_it()
    {
        var open = Folder("open", 7) with { Kind = EntryKind.File };
        var closed = open with { Sync = open.Sync! with { IsPrivate = true } };
        Entry[] entries = [open, closed with { Name = "gone" }, closed with { Name = "opened" }];
        await Device.PrivateNames.TrackAsync(2, entries.ToAsyncEnumerable()).ToListAsync();
        Now += TimeSpan.FromDays(100);

        Assert.False(await ContainsAsync("open", closed));
        Assert.True(await ContainsAsync("opened", closed));
        Assert.False(await ContainsAsync("opened", open));
        Assert.False(await ContainsAsync("opened", null));
        Assert.True(await ContainsAsync("gone", null));
        Assert.True(await ContainsAsync("gone", open with { Id = 8 }));
        Now += PrivateNames.RetryTime;
        Assert.False(await ContainsAsync("gone", null));

        Task<bool> ContainsAsync(string name, Entry? found) =>
            Device.PrivateNames.ContainsFileAsync(name, directory => Task.FromResult(directory == 2 ? found : open));
    }

    [Theory]
    [InlineData("/home/b", true)]
    [InlineData("/home/z/a", true)]
    [InlineData(null, true)]
    [InlineData("/home/b", false)]
    public async Task New_folders_are_private_for_some_syncs_after_a_private_one_has_left_its_path(
        string? to,
        bool isPrivate
    )
    {
        await Device.Folders.AddAsync("/home/a/ü/c", 4, isPrivate);
        Move("/home/a", to);
        Assert.False(await Device.PrivateMoves.ExpectsFolderAsync());

        for (var sync = 0; sync < PrivateMoves.Syncs; sync++)
        {
            await ListAsync("/home");
            Assert.Equal(isPrivate, await Device.PrivateMoves.ExpectsFolderAsync());
            Assert.False(await Device.PrivateMoves.ExpectsFileAsync(new(Name: "f")));
            await Device.PrivateMoves.CountSyncAsync();
        }

        Assert.False(await Device.PrivateMoves.ExpectsFolderAsync());
    }

    [Fact]
    public async Task A_private_file_is_expected_with_any_password_until_it_is_moved_or_a_day_has_passed()
    {
        await Device.PrivateMoves.AddFilesAsync([new(Name: "a b.txt"), new(Name: "c.pdf")]);
        Password = await AddPasswordAsync();
        await Device.PrivateMoves.RemoveFileAsync("c.pdf");

        Assert.True(await Device.PrivateMoves.ExpectsFileAsync(new(Name: "x.TXT")));
        Assert.True(await Device.PrivateMoves.ExpectsFileAsync(new(Name: "a b.md")));
        Assert.False(await Device.PrivateMoves.ExpectsFileAsync(new(Name: "x.pdf")));
        Assert.False(await Device.PrivateMoves.ExpectsFolderAsync());
        Now += PrivateNames.RetryTime;
        Assert.False(await Device.PrivateMoves.ExpectsFileAsync(new(Name: "x.txt")));
    }

    [Fact]
    public async Task The_path_of_a_private_folder_stays_private_for_a_day_after_it_was_replaced()
    {
        await Device.Folders.AddAsync("/home/a/ü", 3, isPrivate: true);
        await ListAsync("/home");
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/f"));

        Tree["/home/a"] = 9;
        await ListAsync("/home");

        Assert.True(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/c/f"));
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/f"));
        Now += PrivateNames.RetryTime;
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/c/f"));
    }
}
