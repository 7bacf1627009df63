using Eos.Api;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class SyncDeviceTests : IAsyncLifetime, IInstanceBook, IClock
{
    private readonly MemoryConfigurationStore _store = new();
    private readonly Dictionary<string, ulong> _tree = new()
    {
        ["/home"] = 1,
        ["/home/a"] = 2,
        ["/home/a/ü"] = 3,
        ["/home/a/ü/c"] = 4,
        ["/home/z"] = 5,
    };

    private SyncDevices _node = null!;
    private string _password = "";
    private bool _isStoreDown;

    public Instant Now { get; private set; } = Instant.Epoch + TimeSpan.FromDays(1);

    private SyncDevice Device => _node.Find($"ann:{_password}")!;

    public async Task InitializeAsync()
    {
        _node = new(this, this);
        _password = await AddPasswordAsync();
        foreach (var path in _tree.Keys.Prepend(""))
            await ListAsync(path);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    Task<IAnswer> IInstanceBook.ReadAsync(ReadConfiguration question, TimeSpan within) =>
        _store.ReadAsync(question, within);

    Task<IAnswer> IInstanceBook.WriteAsync(SetConfiguration entry, TimeSpan within) =>
        _isStoreDown ? Task.FromResult<IAnswer>(new KvClient.Unknown("timeout")) : _store.WriteAsync(entry, within);

    [Fact]
    public async Task A_deleted_folder_is_listed_until_the_client_has_skipped_it_twice()
    {
        Delete("/home/a/ü");

        for (var sync = 0; sync < 20; sync++)
        {
            Assert.Equal(["ü"], (await ListAsync("/home/a")).Keys);
            Assert.Equal(["c"], (await ListAsync("/home/a/u\u0308")).Keys);
            Assert.Empty(await ListAsync("/home/a/ü/c"));
            _node = new(this, this);
        }

        Assert.Equal(2, await CountListingsAsync("/home/a", "ü"));
        Assert.Null(await Device.Folders.FindAsync("/home/a/ü/c"));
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
        _isStoreDown = true;
        Assert.Equal(2, (await ListAsync("/home")).Count);

        Delete("/home/z");

        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<EosException>(() => ListAsync("/home"))).Why);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public async Task A_new_password_gets_other_tags_and_the_folders_of_its_own_user(uint uid, bool isShared)
    {
        var tag = (await ListAsync(""))["home"];
        Delete("/home/z");

        _password = await AddPasswordAsync(uid);

        Assert.NotEqual(tag, (await ListAsync(""))["home"]);
        Assert.Equal(isShared, (await ListAsync("/home")).ContainsKey("z"));
    }

    [Fact]
    public async Task A_wrong_or_removed_password_finds_nothing_and_its_listing_fails()
    {
        var wrong = _node.Find($"ann:{_password[..^1]}x")!;
        Assert.Null(await wrong.Folders.FindAsync("/home"));
        Assert.Null(_node.Find("ann:her-own-password"));

        await SetPasswordAsync(_password, null);

        Assert.Null(await Device.Folders.FindAsync("/home"));
        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<EosException>(() => ListAsync("/home"))).Why);
    }

    [Fact]
    public async Task The_rows_of_a_removed_password_serve_its_users_new_ones_until_they_expire()
    {
        Delete("/home/z");
        await SetPasswordAsync(_password, null);

        await LogInAsync();
        Now += DeviceStore.RetentionTime - TimeSpan.FromMinutes(1);
        Assert.NotNull(await LogInAsync());

        Now += TimeSpan.FromMinutes(1);
        Assert.Null(await LogInAsync());
        Assert.NotNull(await Device.Folders.FindAsync("/home"));

        async Task<KnownFolder?> LogInAsync()
        {
            _password = await AddPasswordAsync();
            await ListAsync("");
            return await Device.Folders.FindAsync("/home/z");
        }
    }

    [Fact]
    public async Task A_folder_leaves_each_device_once_and_then_leaves_no_rows()
    {
        string[] passwords = [_password, await AddPasswordAsync(), await AddPasswordAsync()];
        Delete("/home/a");
        Delete("/home/z");

        foreach (var password in passwords.Reverse())
        {
            _password = password;
            Assert.Equal(9, await CountListingsAsync("/home", "a"));
        }

        foreach (var password in passwords)
        {
            _password = password;
            Assert.Empty(await ListAsync("/home"));
        }
        var below = DeviceStore.PrefixOf(1) + FolderRows.PrefixBelow("/home");
        Assert.Empty(await new DeviceStore(this, this).ScanAsync(below).ToListAsync());
    }

    [Fact]
    public async Task Two_devices_with_the_same_folders_write_nothing_and_both_follow_a_rename()
    {
        string[] passwords = [_password, await AddPasswordAsync()];
        Move("/home/a", "/home/b");

        foreach (var (index, password) in passwords.Concat(passwords).Concat(passwords).Index())
        {
            (_password, _isStoreDown) = (password, index >= 2);
            Assert.Equal(["b", "z"], (await ListAsync("/home")).Keys.Order());
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task No_folder_leaves_a_laptop_before_it_was_listed_without_files_whichever_password_it_uses(int count) =>
        Seeds.RunAsync(async seed =>
        {
            var (random, copy) = (new Random(seed), _tree.Keys.ToHashSet());
            var emptied = new HashSet<string>();
            var passwords = new List<string> { _password };
            while (passwords.Count < count)
                passwords.Add(await AddPasswordAsync());
            for (var step = 0; step < 400; step++)
            {
                var path = _tree.Keys.Order().ElementAt(random.Next(_tree.Count));
                if (random.Next(3) > 0)
                    _tree.TryAdd($"{path}/{random.Next(3)}", 10 + (ulong)random.NextInt64(1L << 40));
                else if (path != "/home")
                    Delete(path);
                if (random.Next(4) == 0)
                    _password = passwords[random.Next(count)];
                await SyncAsync("");
            }

            async Task SyncAsync(string path)
            {
                _ = _tree.ContainsKey(path) ? emptied.Remove(path) : emptied.Add(path);
                var listed = (await ListAsync(path)).Keys.Select(name => $"{path}/{name}").ToList();
                foreach (var gone in copy.Where(one => ParentOf(one) == path).Except(listed).ToList())
                {
                    Assert.Subset(emptied, copy.Where(one => TopFolder.IsWithin(one, gone)).ToHashSet());
                    copy.RemoveWhere(one => TopFolder.IsWithin(one, gone));
                }

                emptied.ExceptWith(listed.Except(copy).Concat(_tree.Keys));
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
        string[] passwords = [await AddPasswordAsync(), _password];
        await Device.PrivateNames.TrackAsync(2, entries.ToAsyncEnumerable()).ToListAsync();

        foreach (var password in passwords)
        {
            _password = password;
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
        string[] passwords = [_password, await AddPasswordAsync()];
        _password = passwords[seenBy];
        await Device.Folders.AddAsync("/home/z", 5, isPrivate: true);
        _tree["/home/z"] = 9;

        _password = passwords[1];
        await ListAsync("/home");
        Assert.True(await Device.PrivateNames.ContainsFolderAsync("/home/z/f"));

        Now += PrivateNames.RetryTime;
        _password = passwords[0];
        await ListAsync("/home");
        Assert.Equal(seenBy == 0, await Device.PrivateNames.ContainsFolderAsync("/home/z/f"));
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

    [Fact]
    public async Task The_path_of_a_private_folder_stays_private_for_a_day_after_it_was_replaced()
    {
        await Device.Folders.AddAsync("/home/a/ü", 3, isPrivate: true);
        await ListAsync("/home");
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/f"));

        _tree["/home/a"] = 9;
        await ListAsync("/home");

        Assert.True(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/c/f"));
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/f"));
        Now += PrivateNames.RetryTime;
        Assert.False(await Device.PrivateNames.ContainsFolderAsync("/home/a/ü/c/f"));
    }

    private static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private static Entry Folder(string name, ulong id) =>
        TopFolder.DescribeFolder(name, default) with
        {
            Id = id,
            Sync = new($"{id}", SyncRights.Read),
        };

    private async Task<string> AddPasswordAsync(uint uid = 1)
    {
        var password = Passwords.Create();
        var row = new PasswordRow(uid, 1, Passwords.DigestOf(password), 0, Passwords.IdOf(password));
        await SetPasswordAsync(password, row.Write());
        return password;
    }

    private Task<IAnswer> SetPasswordAsync(string password, string? row)
    {
        var key = InstanceRows.PrefixOf(PasswordRow.Section) + Passwords.IdOf(password);
        return _store.WriteAsync(new(null, Revision.None.AndRow(key, row).Rows, null), default);
    }

    private void Delete(string top) => Move(top, null);

    private void Move(string from, string? to)
    {
        foreach (var (path, id) in _tree.Where(one => TopFolder.IsWithin(one.Key, from)).ToList())
        {
            _tree.Remove(path);
            if (to is not null)
                _tree[to + path[from.Length..]] = id;
        }
    }

    private Task<string?> LocateAsync(ulong id) =>
        Task.FromResult<string?>(_tree.FirstOrDefault(one => one.Value == id).Key);

    /// <summary>Returns the tags of the listed subfolders by name.</summary>
    private async Task<Dictionary<string, string>> ListAsync(string path)
    {
        Now += TimeSpan.FromMilliseconds(1);
        var entries = _tree
            .Where(one => ParentOf(one.Key) == path)
            .Select(one => Folder(one.Key[(path.Length + 1)..], one.Value));
        return await Device
            .Folders.ListAsync(path, path == "" || _tree.ContainsKey(path), entries.ToAsyncEnumerable(), LocateAsync)
            .ToDictionaryAsync(entry => entry.Name, entry => entry.Sync!.Tag);
    }

    private async Task<int> CountListingsAsync(string path, string name)
    {
        var count = 0;
        while (count < 100 && (await ListAsync(path)).ContainsKey(name))
            count++;
        return count;
    }
}
