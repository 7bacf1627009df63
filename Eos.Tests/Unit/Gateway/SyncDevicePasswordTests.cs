using Eos.Api;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncDevicePasswordTests : SyncDeviceFixture
{
    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_new_password_gets_other_tags_and_the_folders_of_its_own_user(uint uid, bool isShared)
    {
        var tag = await TagOfAsync("/home");
        Delete("/home/z");

        Password = await AddPasswordAsync(uid);

        Assert.NotEqual(tag, await TagOfAsync("/home"));
        Assert.Equal(isShared, (await ListAsync("/home")).ContainsKey("z"));
    }

    [Fact]
    public async Task A_wrong_or_removed_password_finds_nothing_and_its_listing_fails()
    {
        var wrong = Node.Find($"ann:{Password[..^1]}x")!;
        Assert.Null(await wrong.Folders.FindAsync(At("/home")));
        Assert.Null(Node.Find("ann:her-own-password"));

        await SetPasswordAsync(Password, null);

        Assert.Null(await Device.Folders.FindAsync(At("/home")));
        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<EosException>(() => ListAsync("/home"))).Why);
    }

    [Fact]
    public async Task The_rows_of_a_removed_password_serve_its_users_new_ones_until_they_expire()
    {
        Delete("/home/z");
        await SetPasswordAsync(Password, null);

        await LogInAsync();
        Now += DeviceStore.RetentionTime - TimeSpan.FromMinutes(1);
        Assert.NotNull(await LogInAsync());

        Now += TimeSpan.FromMinutes(1);
        Assert.Null(await LogInAsync());
        Assert.NotNull(await Device.Folders.FindAsync(At("/home")));

        async Task<KnownFolder?> LogInAsync()
        {
            Password = await AddPasswordAsync();
            await ListAsync("");
            await Node.RemoveExpiredAsync();
            return await Device.Folders.FindAsync(At("/home/z"));
        }
    }

    [Fact]
    public async Task A_folder_leaves_each_device_once_and_then_leaves_no_rows()
    {
        string[] passwords = [Password, await AddPasswordAsync(), await AddPasswordAsync()];
        Delete("/home/a");
        Delete("/home/z");

        foreach (var password in passwords.Reverse())
        {
            Password = password;
            Assert.NotEmpty(await WatchAsync("/home", "a"));
        }

        foreach (var password in passwords)
        {
            Password = password;
            Assert.Empty(await ListAsync("/home"));
        }
        var below = DeviceStore.PrefixOf(1) + FolderRows.PrefixBelow(At("/home"));
        Assert.Empty(await new DeviceStore(this, this).ScanAsync(below).ToListAsync());
    }

    [Fact]
    public async Task Two_devices_with_the_same_folders_write_nothing()
    {
        string[] passwords = [Password, await AddPasswordAsync()];

        foreach (var (index, password) in passwords.Concat(passwords).Concat(passwords).Index())
        {
            (Password, IsStoreDown) = (password, index >= 2);
            Assert.Equal(["a", "z"], (await ListAsync("/home")).Keys.Order());
        }
    }

    [Fact]
    public async Task A_new_password_is_shown_no_folder_that_only_another_one_had()
    {
        Delete("/home/z");
        Password = await AddPasswordAsync();

        Assert.Equal("ffff", await WatchAsync("/home", "z"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task No_listing_lacks_a_folder_that_the_laptop_has_even_after_a_new_login(bool logsInAgain) =>
        Seeds.RunAsync(async seed =>
        {
            var (random, copy) = (new Random(seed), Tree.Keys.ToHashSet());
            var tags = new Dictionary<string, string>();
            for (var step = 0; step < 300; step++)
            {
                var path = Tree.Keys.Order().ElementAt(random.Next(Tree.Count));
                var free = $"{Tree.Keys.Order().ElementAt(random.Next(Tree.Count))}/{random.Next(3)}";
                if (random.Next(3) > 0)
                    Tree.TryAdd(free, 10 + (ulong)random.NextInt64(1L << 40));
                else if (path != "/home")
                    Move(
                        path,
                        random.Next(2) == 0 || Tree.ContainsKey(free) || TopFolder.IsWithin(free, path) ? null : free
                    );
                if (logsInAgain && random.Next(8) == 0)
                    Password = await AddPasswordAsync();
                await SyncAsync("");
            }

            for (var sync = 0; sync < 100; sync++)
                await SyncAsync("");
            Assert.Equal(Tree.Keys.Order(), copy.Order());

            // The laptop follows no moves, and skips only the folders that are gone, since others have fixed tags here.
            async Task SyncAsync(string path)
            {
                var listed = (await ListAsync(path)).ToDictionary(one => $"{path}/{one.Key}", one => one.Value);
                Assert.Subset(listed.Keys.ToHashSet(), copy.Where(one => ParentOf(one) == path).ToHashSet());
                foreach (var (child, entry) in listed)
                {
                    if (entry.Kind == EntryKind.File && copy.Contains(child))
                        await ReplaceAsync(child);
                    else if (entry.Kind == EntryKind.Directory)
                    {
                        if (
                            copy.Add(child)
                            || Tree.ContainsKey(child)
                            || tags.GetValueOrDefault(child) != entry.Sync!.Tag
                        )
                            await SyncAsync(child);
                        tags[child] = entry.Sync!.Tag;
                    }
                }
            }

            async Task ReplaceAsync(string path)
            {
                var isAnswered = await StateOfAsync(path) == FolderState.Replaced;
                await ListAsync(path);
                if (!isAnswered)
                    return;
                Assert.DoesNotContain(copy, one => ParentOf(one) == path);
                copy.Remove(path);
                await Device.Folders.AdvanceAsync(At(path), folder => folder.AfterDownload());
            }
        });
}
