using System.Text;
using Eos.Kernel;
using Eos.Mount;
using static Eos.Tests.Support.Naming.SimulatedDentries;

namespace Eos.Tests.Support.Naming;

/// <summary>Turns one call of a program into the FUSE requests that Linux would send.</summary>
internal sealed class SimulatedSystemCall(SimulatedDentries kernel, uint thread, NameRequest call)
{
    private const uint FileMode = 0x81a4,
        FolderMode = 0x1ed,
        SetsModified = 0x20;

    /// <summary>Whether the path is resolved for the second time, in which Linux trusts no cached name.</summary>
    private bool _isRetry;

    private string Name => NameTree.NameOf(call.Path);

    /// <returns>What the call has read.</returns>
    public async Task<string> RunAsync()
    {
        switch (call.Kind)
        {
            case CallKind.Read:
                return await UseAsync(await RetryAsync(() => OpenAsync(OpenFlags.ReadOnly)), ReadAsync);
            case CallKind.Write:
                return await UseAsync(await RetryAsync(CreateAsync), WriteAsync);
            case CallKind.List:
                return await ListAsync();
            case CallKind.Update:
                return await RetryAsync(async () => await WriteAsync(await WalkAsync(call.Path)));
            default:
                return await RetryAsync(async () =>
                {
                    await (
                        call.Kind switch
                        {
                            CallKind.Stat => StatAsync(),
                            CallKind.MakeFolder => MakeFolderAsync(),
                            CallKind.Rename => RenameAsync(),
                            _ => RemoveAsync(call.Kind == CallKind.Remove ? Opcode.Unlink : Opcode.RemoveDirectory),
                        }
                    );
                    return "";
                });
        }
    }

    private static EosException NotFound() => new(Errno.NoEntry, "");

    /// <summary>Locks directories in the order of their ids, which avoids deadlocks.</summary>
    private static async Task<IDisposable> LockAsync(params SimulatedInode[] directories)
    {
        var locks = directories.Distinct().OrderBy(one => one.Id).Select(one => one.Lock).ToList();
        foreach (var one in locks)
            await one.WaitAsync();
        return new HeldLocks(locks);
    }

    private async Task<T> RetryAsync<T>(Func<Task<T>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            _isRetry = true;
            return await attempt();
        }
    }

    private Task<byte[]> AskAsync(Opcode opcode, SimulatedInode inode, FuseResponse body) =>
        kernel.AskAsync(thread, opcode, inode, body);

    private async Task<SimulatedInode> WalkAsync(string path)
    {
        if (path.Length == 0)
            return kernel.Root;

        var parent = await WalkAsync(NameTree.ParentOf(path));
        if (await kernel.RevalidateAsync(thread, parent, NameTree.NameOf(path), _isRetry) is { } cached)
            return cached;

        using var locked = await LockAsync(parent);
        return await kernel.LookUpAsync(thread, parent, NameTree.NameOf(path), _isRetry) ?? throw NotFound();
    }

    private async Task StatAsync()
    {
        var inode = await WalkAsync(call.Path);
        if (_isRetry || SimulatedProcess.Current.World.Now >= inode.AttributesExpireAt)
            await ReadAsync(inode);
    }

    private async Task<string> ReadAsync(SimulatedInode file)
    {
        var attributes = await AskAsync(Opcode.GetAttributes, file, new FuseResponse().Zeros(16));
        file.AttributesExpireAt = kernel.ExpiryOf(attributes, secondsAt: 0, nanosecondsAt: 8);
        return SimulatedSite.ContentsOf(Instant.Epoch + TimeSpan.FromSeconds(BitConverter.ToInt64(attributes, 48)));
    }

    private async Task<string> WriteAsync(SimulatedInode file)
    {
        var modified = (ulong)SimulatedSite.TimeOf(call.Argument).Seconds;
        await AskAsync(
            Opcode.SetAttributes,
            file,
            new FuseResponse().U64(SetsModified).Zeros(32).U64(modified).Zeros(40)
        );
        return "";
    }

    private async Task<Descriptor> OpenAsync(OpenFlags flags) => await OpenAsync(await WalkAsync(call.Path), flags);

    private async Task<Descriptor> OpenAsync(SimulatedInode file, OpenFlags flags) =>
        new(file, BitConverter.ToUInt64(await AskAsync(Opcode.Open, file, new FuseResponse().U32((uint)flags).U32(0))));

    private async Task<Descriptor> CreateAsync()
    {
        var parent = await WalkAsync(NameTree.ParentOf(call.Path));
        SimulatedInode? file;
        using (await LockAsync(parent))
        {
            file = await kernel.LookUpAsync(thread, parent, Name, _isRetry);
            if (file is null)
            {
                var body = new FuseResponse().U32((uint)OpenFlags.WriteOnly).U32(FileMode).Zeros(8);
                var created = await AskAsync(Opcode.Create, parent, WithNames(body, Name));
                return new(kernel.Add(parent, Name, created), BitConverter.ToUInt64(created, EntrySize));
            }
        }

        return await OpenAsync(file, OpenFlags.WriteOnly);
    }

    /// <summary>Uses an open file and closes it. An error no longer says anything about the path.</summary>
    private async Task<string> UseAsync(Descriptor open, Func<SimulatedInode, Task<string>> use)
    {
        try
        {
            var result = await use(open.Inode);
            await AskAsync(Opcode.Flush, open.Inode, new FuseResponse().U64(open.Handle).Zeros(16));
            return result;
        }
        catch (EosException error)
        {
            throw new EosException(Errno.InputOutput, $"{error.Why} after the open");
        }
        finally
        {
            await AskAsync(Opcode.Release, open.Inode, new FuseResponse().U64(open.Handle).Zeros(16));
        }
    }

    private async Task<string> ListAsync()
    {
        var (directory, handle) = await RetryAsync(async () =>
        {
            var inode = await WalkAsync(call.Path);
            return new Descriptor(
                inode,
                BitConverter.ToUInt64(await AskAsync(Opcode.OpenDirectory, inode, new FuseResponse().Zeros(8)))
            );
        });
        try
        {
            using var locked = await LockAsync(directory);
            var rows = await AskAsync(
                Opcode.ReadDirectory,
                directory,
                new FuseResponse().U64(handle).U64(0).U32(1 << 16).Zeros(20)
            );
            return string.Join(' ', ReadRows(directory, rows));
        }
        finally
        {
            await AskAsync(Opcode.ReleaseDirectory, directory, new FuseResponse().U64(handle).Zeros(16));
        }
    }

    /// <summary>Caches the entries of a listing, and returns the names of its files.</summary>
    private IEnumerable<string> ReadRows(SimulatedInode directory, byte[] rows)
    {
        const int nameAt = EntrySize + 24;
        while (rows.Length > 0)
        {
            var length = BitConverter.ToInt32(rows, EntrySize + 16);
            var name = Encoding.UTF8.GetString(rows, nameAt, length);
            if (name is not ("." or "..") && BitConverter.ToUInt64(rows) != 0)
                kernel.Add(directory, name, rows);
            if (BitConverter.ToUInt32(rows, EntrySize + 20) << 12 == Modes.FileType)
                yield return name;
            rows = rows[((nameAt + length + 7) & ~7)..];
        }
    }

    private async Task MakeFolderAsync()
    {
        var parent = await WalkAsync(NameTree.ParentOf(call.Path));
        using var locked = await LockAsync(parent);
        if (await kernel.LookUpAsync(thread, parent, Name, isForced: true) is not null)
            throw new EosException(Errno.Exists, "");

        var body = WithNames(new FuseResponse().U32(FolderMode).U32(0), Name);
        kernel.Add(parent, Name, await AskAsync(Opcode.MakeDirectory, parent, body));
    }

    private async Task RemoveAsync(Opcode opcode)
    {
        var parent = await WalkAsync(NameTree.ParentOf(call.Path));
        using var locked = await LockAsync(parent);
        _ = await kernel.LookUpAsync(thread, parent, Name, _isRetry) ?? throw NotFound();
        await ChangeAsync(opcode, parent, WithNames(new(), Name));
        parent.Entries.Remove(Name);
    }

    private async Task RenameAsync()
    {
        var from = await WalkAsync(NameTree.ParentOf(call.Path));
        var to = await WalkAsync(NameTree.ParentOf(call.Argument));
        var newName = NameTree.NameOf(call.Argument);
        using var locked = await LockAsync(from, to);
        var moved = await kernel.LookUpAsync(thread, from, Name, _isRetry) ?? throw NotFound();
        var expiresAt = from.Entries.GetValueOrDefault(Name).ExpiresAt;

        // Linux takes two names of one inode for hard links, and then does nothing.
        if (await kernel.LookUpAsync(thread, to, newName, isForced: true) == moved)
            return;

        await ChangeAsync(Opcode.Rename, from, WithNames(new FuseResponse().U64(to.Id), Name, newName));
        from.Entries.Remove(Name);
        kernel.Link(to, newName, moved, expiresAt);
    }

    private async Task ChangeAsync(Opcode opcode, SimulatedInode parent, FuseResponse body)
    {
        try
        {
            await AskAsync(opcode, parent, body);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            parent.Entries.Remove(Name);
            throw;
        }
    }

    private sealed record Descriptor(SimulatedInode Inode, ulong Handle);

    private sealed class HeldLocks(List<SemaphoreSlim> locks) : IDisposable
    {
        public void Dispose() => locks.ForEach(one => one.Release());
    }
}
