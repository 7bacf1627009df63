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
        var tag = (await ListAsync(""))["home"];
        Delete("/home/z");

        Password = await AddPasswordAsync(uid);

        Assert.NotEqual(tag, (await ListAsync(""))["home"]);
        Assert.Equal(isShared, (await ListAsync("/home")).ContainsKey("z"));
    }

    [Fact]
    public async Task A_wrong_or_removed_password_finds_nothing_and_its_listing_fails()
    {
        var wrong = Node.Find($"ann:{Password[..^1]}x")!;
        Assert.Null(await wrong.Folders.FindAsync("/home"));
        Assert.Null(Node.Find("ann:her-own-password"));

        await SetPasswordAsync(Password, null);

        Assert.Null(await Device.Folders.FindAsync("/home"));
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
        Assert.NotNull(await Device.Folders.FindAsync("/home"));

        async Task<KnownFolder?> LogInAsync()
        {
            Password = await AddPasswordAsync();
            await ListAsync("");
            return await Device.Folders.FindAsync("/home/z");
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
            Assert.Equal(9, await CountListingsAsync("/home", "a"));
        }

        foreach (var password in passwords)
        {
            Password = password;
            Assert.Empty(await ListAsync("/home"));
        }
        var below = DeviceStore.PrefixOf(1) + FolderRows.PrefixBelow("/home");
        Assert.Empty(await new DeviceStore(this, this).ScanAsync(below).ToListAsync());
    }

    [Fact]
    public async Task Two_devices_with_the_same_folders_write_nothing_and_both_follow_a_rename()
    {
        string[] passwords = [Password, await AddPasswordAsync()];
        Move("/home/a", "/home/b");

        foreach (var (index, password) in passwords.Concat(passwords).Concat(passwords).Index())
        {
            (Password, IsStoreDown) = (password, index >= 2);
            Assert.Equal(["b", "z"], (await ListAsync("/home")).Keys.Order());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task No_folder_leaves_a_laptop_before_it_was_listed_without_files_whichever_password_it_uses(int count) =>
        Seeds.RunAsync(async seed =>
        {
            var (random, copy) = (new Random(seed), Tree.Keys.ToHashSet());
            var emptied = new HashSet<string>();
            var passwords = new List<string> { Password };
            while (passwords.Count < count)
                passwords.Add(await AddPasswordAsync());
            for (var step = 0; step < 400; step++)
            {
                var path = Tree.Keys.Order().ElementAt(random.Next(Tree.Count));
                if (random.Next(3) > 0)
                    Tree.TryAdd($"{path}/{random.Next(3)}", 10 + (ulong)random.NextInt64(1L << 40));
                else if (path != "/home")
                    Delete(path);
                if (random.Next(4) == 0)
                    Password = passwords[random.Next(count)];
                await SyncAsync("");
            }

            async Task SyncAsync(string path)
            {
                _ = Tree.ContainsKey(path) ? emptied.Remove(path) : emptied.Add(path);
                var listed = (await ListAsync(path)).Keys.Select(name => $"{path}/{name}").ToList();
                foreach (var gone in copy.Where(one => ParentOf(one) == path).Except(listed).ToList())
                {
                    Assert.Subset(emptied, copy.Where(one => TopFolder.IsWithin(one, gone)).ToHashSet());
                    copy.RemoveWhere(one => TopFolder.IsWithin(one, gone));
                }

                emptied.ExceptWith(listed.Except(copy).Concat(Tree.Keys));
                copy.UnionWith(listed);
                foreach (var child in listed.Where(one => !emptied.Contains(one)))
                    await SyncAsync(child);
            }
        });

    [Fact]
    public async Task A_name_that_another_password_has_seen_is_private_for_a_day_on_each()
    {
        Entry[] entries =
        [
            Folder("gone", 7) with
            {
                Kind = EntryKind.File,
                Sync = new("", default) { IsPrivate = true },
            },
        ];
        string[] passwords = [await AddPasswordAsync(), Password];
        await Device.PrivateNames.TrackAsync(2, entries.ToAsyncEnumerable()).ToListAsync();

        foreach (var password in passwords)
        {
            Password = password;
            Assert.True(await ContainsAsync());
            Now += PrivateNames.RetryTime;
            Assert.False(await ContainsAsync());
            Assert.False(await ContainsAsync());
        }

        Task<bool> ContainsAsync() => Device.PrivateNames.ContainsFileAsync("gone", _ => Task.FromResult<Entry?>(null));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_replaced_folder_stays_private_whichever_password_has_seen_it_private(int seenBy)
    {
        string[] passwords = [Password, await AddPasswordAsync()];
        Password = passwords[seenBy];
        await Device.Folders.AddAsync("/home/z", 5, isPrivate: true);
        Tree["/home/z"] = 9;

        Password = passwords[1];
        await ListAsync("/home");
        Assert.True(await Device.PrivateNames.ContainsFolderAsync("/home/z/f"));

        Now += PrivateNames.RetryTime;
        Password = passwords[0];
        await ListAsync("/home");
        Assert.Equal(seenBy == 0, await Device.PrivateNames.ContainsFolderAsync("/home/z/f"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_password_inherits_a_renamed_emptied_folder_only_if_it_has_changes(bool hasChanges)
    {
        Delete("/home/z");
        await ListAsync("/home");
        await ListAsync("/home/z");
        await CountListingsAsync("/home", "z");
        var last = (await ListAsync("/home")).Keys.Except(["a"]).Single();
        if (hasChanges)
            await Device.Folders.KeepAsync($"/home/{last}");

        Password = await AddPasswordAsync();

        Assert.Equal(hasChanges ? ["a", last] : ["a"], (await ListAsync("/home")).Keys);
    }
}
