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

    private protected static LaptopPath At(string path) => new(path);

    private protected async Task<FolderState?> StateOfAsync(string path) =>
        (await Device.Folders.FindAsync(At(path)))?.State;

    /// <summary>Lists a folder as a client does, and returns its entries by name.</summary>
    private protected async Task<Dictionary<string, Entry>> ListAsync(string path, params Entry[] files)
    {
        Now += TimeSpan.FromMilliseconds(1);
        var folder = await Device.Folders.FindAsync(At(path));
        await Device.Folders.AdvanceAsync(At(path), now => now.AfterListing());
        if (folder is { IsListedAsFile: true })
            return [];

        var entries = Tree.Where(one => ParentOf(one.Key) == path)
            .Select(one => Folder(one.Key[(path.Length + 1)..], one.Value));
        return await Device
            .Folders.ListAsync(At(path), entries.Concat(files).ToAsyncEnumerable(), id =>
                Task.FromResult(Tree.ContainsValue(id))
            )
            .ToDictionaryAsync(entry => entry.Name);
    }

    private protected async Task<string> TagOfAsync(string path) =>
        (await ListAsync(ParentOf(path)))[At(path).Name].Sync!.Tag;

    /// <summary>Lists a folder until it lacks a name, and returns a letter for each listing: folder or file.</summary>
    private protected async Task<string> WatchAsync(string path, string name, int max = 100)
    {
        var kinds = "";
        while (kinds.Length < max && (await ListAsync(path)).GetValueOrDefault(name) is { } entry)
            kinds += entry.Kind == EntryKind.Directory ? "d" : "f";
        return kinds;
    }
}
