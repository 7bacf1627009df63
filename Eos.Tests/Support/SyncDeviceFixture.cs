using Eos.Api;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support;

/// <summary>A tree of folders that a device has listed once, and the store of its rows.</summary>
public abstract class SyncDeviceFixture : IAsyncLifetime, IInstanceBook, IClock
{
    private readonly MemoryConfigurationStore _store = new();

    private protected Dictionary<string, ulong> Tree { get; } =
        new()
        {
            ["/home"] = 1,
            ["/home/a"] = 2,
            ["/home/a/ü"] = 3,
            ["/home/a/ü/c"] = 4,
            ["/home/z"] = 5,
        };

    private protected SyncDevices Node { get; set; } = null!;

    private protected string Password { get; set; } = "";

    private protected bool IsStoreDown { get; set; }

    public Instant Now { get; protected set; } = Instant.Epoch + TimeSpan.FromDays(1);

    private protected SyncDevice Device => Node.Find($"ann:{Password}")!;

    public async Task InitializeAsync()
    {
        Node = new(this, this);
        Password = await AddPasswordAsync();
        foreach (var path in Tree.Keys.Prepend(""))
            await ListAsync(path);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    Task<IAnswer> IInstanceBook.ReadAsync(ReadConfiguration question, TimeSpan within) =>
        _store.ReadAsync(question, within);

    Task<IAnswer> IInstanceBook.WriteAsync(SetConfiguration entry, TimeSpan within) =>
        IsStoreDown ? Task.FromResult<IAnswer>(new KvClient.Unknown("timeout")) : _store.WriteAsync(entry, within);

    private protected static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    private protected static Entry Folder(string name, ulong id) =>
        TopFolder.DescribeFolder(name, default) with
        {
            Id = id,
            Sync = new($"{id}", SyncRights.Read),
        };

    private protected async Task<string> AddPasswordAsync(uint uid = 1)
    {
        var password = Passwords.Create();
        var row = new PasswordRow(uid, 1, Passwords.DigestOf(password), 0, Passwords.IdOf(password));
        await SetPasswordAsync(password, row.Write());
        return password;
    }

    private protected Task<IAnswer> SetPasswordAsync(string password, string? row)
    {
        var key = InstanceRows.PrefixOf(PasswordRow.Section) + Passwords.IdOf(password);
        return _store.WriteAsync(new(null, Revision.None.AndRow(key, row).Rows, null), default);
    }

    private protected void Delete(string top) => Move(top, null);

    private protected void Move(string from, string? to)
    {
        foreach (var (path, id) in Tree.Where(one => TopFolder.IsWithin(one.Key, from)).ToList())
        {
            Tree.Remove(path);
            if (to is not null)
                Tree[to + path[from.Length..]] = id;
        }
    }

    private protected Task<string?> LocateAsync(ulong id) =>
        Task.FromResult<string?>(Tree.FirstOrDefault(one => one.Value == id).Key);

    /// <summary>Returns the tags of the listed subfolders by name.</summary>
    private protected async Task<Dictionary<string, string>> ListAsync(string path)
    {
        Now += TimeSpan.FromMilliseconds(1);
        var entries = Tree.Where(one => ParentOf(one.Key) == path)
            .Select(one => Folder(one.Key[(path.Length + 1)..], one.Value));
        return await Device
            .Folders.ListAsync(path, path == "" || Tree.ContainsKey(path), entries.ToAsyncEnumerable(), LocateAsync)
            .ToDictionaryAsync(entry => entry.Name, entry => entry.Sync!.Tag);
    }

    private protected async Task<int> CountListingsAsync(string path, string name)
    {
        var count = 0;
        while (count < 100 && (await ListAsync(path)).ContainsKey(name))
            count++;
        return count;
    }
}
