using System.Text;
using Eos.Kernel;
using Eos.Mount;

namespace Eos.Tests.Support.Naming;

/// <summary>What the kernel knows about a file or directory of a mount.</summary>
internal sealed class SimulatedInode(ulong id)
{
    public ulong Id => id;

    public bool IsDirectory { get; set; }

    public TimeSpan AttributesExpireAt { get; set; }

    /// <summary>The cached names of a directory. Missing names are not cached.</summary>
    public Dictionary<string, (SimulatedInode Inode, TimeSpan ExpiresAt)> Entries { get; } = [];

    /// <summary>The last name of a directory, which can have only one.</summary>
    public (SimulatedInode Parent, string Name)? Place { get; set; }

    /// <summary>Held while a name of the directory is changed, or looked up for the first time.</summary>
    public SemaphoreSlim Lock { get; } = new(1);
}

/// <summary>Exchanges FUSE messages with a mount, and caches names as Linux does.</summary>
internal sealed class SimulatedDentries
{
    public const int EntrySize = 128;

    private const int HeaderSize = 40,
        InvalidateInode = 2,
        InvalidateEntry = 3;

    private readonly SimulatedMount _mount;
    private readonly SimulatedWorld _world;
    private readonly Dictionary<ulong, SimulatedInode> _inodes = [];
    private readonly Dictionary<ulong, TaskCompletionSource<byte[]>> _requests = [];
    private ulong _lastRequest;

    /// <param name="kernel">The process in which the callers run.</param>
    public SimulatedDentries(SimulatedMount mount, SimulatedProcess kernel)
    {
        _mount = mount;
        _world = kernel.World;
        Root = InodeOf(1);
        mount.Responded = (request, code, body) => kernel.Post(() => Receive(request, code, body));
    }

    public SimulatedInode Root { get; }

    public static FuseResponse WithNames(FuseResponse body, params string[] names) =>
        names.Aggregate(body, (all, name) => all.Add(Encoding.UTF8.GetBytes(name)).Zeros(1));

    /// <summary>Sends a request for a thread, and returns the body of the response.</summary>
    public async Task<byte[]> AskAsync(uint thread, Opcode opcode, SimulatedInode inode, FuseResponse body)
    {
        await Ambient.DelayAsync(_world.Random.Between(1, 2));
        var request = new FuseResponse().U32((uint)(HeaderSize + body.Bytes.Length)).U32((uint)opcode);
        request.U64(_lastRequest += 2).U64(inode.Id).U32(SimulatedSite.User).U32(SimulatedSite.User).U32(thread).U32(0);
        var response = _requests[_lastRequest] = new();
        _mount.Send(request.Add(body.Bytes).Bytes.ToArray());
        return await response.Task;
    }

    /// <summary>Returns the inode of a cached name, unless the mount reports that the name has changed.</summary>
    /// <param name="isForced">Whether to ask even if the name has not expired.</param>
    public async Task<SimulatedInode?> RevalidateAsync(uint thread, SimulatedInode parent, string name, bool isForced)
    {
        if (!parent.Entries.TryGetValue(name, out var cached))
            return null;
        if (!isForced && _world.Now < cached.ExpiresAt)
            return cached.Inode;

        try
        {
            var entry = await AskAsync(thread, Opcode.Lookup, parent, WithNames(new(), name));
            if (BitConverter.ToUInt64(entry) == cached.Inode.Id)
                return IsCached() ? Add(parent, name, entry) : cached.Inode;
        }
        catch (EosException)
        {
            // Any error makes the name invalid.
        }

        if (IsCached())
            parent.Entries.Remove(name);
        return null;

        bool IsCached() => parent.Entries.GetValueOrDefault(name).Inode == cached.Inode;
    }

    /// <summary>Finds a name in a directory that the caller has locked. Returns null if it does not exist.</summary>
    public async Task<SimulatedInode?> LookUpAsync(uint thread, SimulatedInode parent, string name, bool isForced)
    {
        try
        {
            return await RevalidateAsync(thread, parent, name, isForced)
                ?? Add(parent, name, await AskAsync(thread, Opcode.Lookup, parent, WithNames(new(), name)));
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }

    /// <summary>Caches a <c>fuse_entry_out</c>.</summary>
    public SimulatedInode Add(SimulatedInode parent, string name, byte[] entry)
    {
        var inode = InodeOf(BitConverter.ToUInt64(entry));
        inode.IsDirectory = (BitConverter.ToUInt32(entry, 100) & Modes.TypeBits) != Modes.FileType;
        inode.AttributesExpireAt = ExpiryOf(entry, secondsAt: 24, nanosecondsAt: 36);
        Link(parent, name, inode, ExpiryOf(entry, secondsAt: 16, nanosecondsAt: 32));
        return inode;
    }

    public void Link(SimulatedInode parent, string name, SimulatedInode inode, TimeSpan expiresAt)
    {
        if (
            inode is { IsDirectory: true, Place: var (above, old) }
            && above.Entries.GetValueOrDefault(old).Inode == inode
        )
            above.Entries.Remove(old);
        parent.Entries[name] = (inode, expiresAt);
        inode.Place = (parent, name);
    }

    public TimeSpan ExpiryOf(byte[] body, int secondsAt, int nanosecondsAt) =>
        _world.Now
        + TimeSpan.FromSeconds(BitConverter.ToInt64(body, secondsAt))
        + TimeSpan.FromTicks(BitConverter.ToUInt32(body, nanosecondsAt) / TimeSpan.NanosecondsPerTick);

    private SimulatedInode InodeOf(ulong id) => _inodes.GetValueOrDefault(id) ?? (_inodes[id] = new(id));

    private void Receive(ulong request, int code, byte[] body)
    {
        if (_requests.Remove(request, out var response))
        {
            if (code == 0)
                response.SetResult(body);
            else
                response.SetException(new EosException((Errno)(-code), $"{(Errno)(-code)}"));
        }
        else if (code == InvalidateInode)
        {
            InodeOf(BitConverter.ToUInt64(body)).AttributesExpireAt = TimeSpan.Zero;
        }
        else if (code == InvalidateEntry)
        {
            var entries = InodeOf(BitConverter.ToUInt64(body)).Entries;
            var name = Encoding.UTF8.GetString(body, 16, BitConverter.ToInt32(body, 8));
            if (entries.TryGetValue(name, out var cached))
                entries[name] = (cached.Inode, TimeSpan.Zero);
        }
    }
}
