using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>Joins parts and writes open files as the first-day user.</summary>
internal sealed class WriteOnceClient(InlineWorld world)
{
    public const string Path = $"{InlineWorld.Folder}/f";

    private const string Parts = $"{InlineWorld.Folder}/parts";

    private int _parts;

    public static string PartPath(int index) => $"{Parts}/{index}";

    /// <summary>Stores parts of the given sizes in reverse order, and returns the bytes of the whole.</summary>
    public async Task<byte[]> PutPartsAsync(params int[] sizes)
    {
        world.Servers.Ask(h => new MakeDirectory(h, Parts, false, null), FirstDay.User);
        var parts = sizes.Select((size, index) => HttpFiles.Bytes(index, size)).ToArray();
        foreach (var (index, bytes) in parts.Index().Reverse())
            Assert.True(
                await StoreAsync(h => new OpenWrite(h, PartPath(index), (ulong)bytes.Length, true, null), bytes)
            );
        _parts = parts.Length;
        return [.. parts.SelectMany(part => part)];
    }

    /// <summary>Sends a file to its head in pieces of 16 KiB, as TLS delivers them.</summary>
    public Task<bool> PutAsync(byte[] bytes, string path = Path) =>
        StoreAsync(h => new OpenWrite(h, path, (ulong)bytes.Length, true, null), bytes, pieceBytes: 16 << 10);

    public Task<bool> JoinAsync(int size, string path = Path)
    {
        var parts = Enumerable.Range(0, _parts).Select(index => Open(h => new OpenRead(h, PartPath(index))).Text);
        var beside = world.Servers.Find(PartPath(0))!.Content.Locations;
        return StoreAsync(
            h => new OpenWrite(h, path, (ulong)size, true, null)
            {
                Publication = new() { Parts = Parts },
                Intent = new() { Opening = Opening.Join, Beside = beside },
            },
            Encoding.ASCII.GetBytes(string.Join('\n', parts))
        );
    }

    public void RemoveParts()
    {
        for (; _parts > 0; _parts--)
            Assert.IsType<Done>(world.Servers.Ask(h => new RemoveFile(h, PartPath(_parts - 1))));
    }

    public Task<(WriteHandle Handle, SimNode Node)> CreateAsync() =>
        OpenHandleAsync(h => new OpenWrite(h, Path, null, true, null) { Intent = new() { Opening = Opening.Handle } });

    public Task<(WriteHandle Handle, SimNode Node)> OpenAsync(string path) =>
        OpenHandleAsync(h => new OpenUpdate(h, path) { Opening = Opening.Handle });

    /// <summary>Returns the number of acknowledged changes.</summary>
    public static async Task<int> WriteAsync(WriteHandle handle, params FileChange[] changes)
    {
        foreach (var (index, change) in changes.Index())
        {
            var changing = change.Bytes is { } bytes
                ? handle.WriteAsync(change.At, bytes, default)
                : handle.SetLengthAsync(change.At, default);
            if (await changing is not null)
                return index;
        }
        return changes.Length;
    }

    /// <summary>Returns a file's contents, after verifying its checksum and each of its replicas or stripes.</summary>
    public async Task<byte[]> ReadAsync(string path = Path)
    {
        var file = world.Servers.Find(path)!;
        var bytes = new byte[file.Content.Size];
        if (bytes.Length == 0)
            return bytes;

        var copies = file.Content.Locations.Select(fs => ReadCopy(fs, file)).ToList();
        var grant = Open(h => new OpenRead(h, path));
        var server = world.Servers[grant.Place.Fs].Process.Server;
        var admission = server.Admit(grant.Text, CapabilityOperation.Read, 0).Value!;
        await using var reader = (await server.OpenReadAsync(admission, alone: false, default)).Value!;
        for (var at = 0; at < bytes.Length; )
        {
            var (read, refusal) = await reader.ReadAsync(bytes.AsMemory(at), at, default);
            Assert.Null(refusal);
            at += read;
        }

        Assert.Equal(ChecksumStream.Compute(file.Content.Checksum.Type, bytes), file.Content.Checksum);
        Assert.True(file.Content.Layout.IsCoded || copies.All(copy => copy.AsSpan().SequenceEqual(bytes)));
        return bytes;
    }

    public async Task CheckAsync(byte[] expected, string path = Path) =>
        Assert.True((await ReadAsync(path)).AsSpan().SequenceEqual(expected), $"{path} has other contents");

    /// <summary>Removes the file and the parts, and checks that no disk keeps any of their data.</summary>
    public async Task CheckRemovalAsync()
    {
        RemoveParts();
        world.Servers.Ask(h => new RemoveFile(h, Path));
        await world.RecoverAsync();
        var names = world.Servers.Nodes.SelectMany(node => node.Disk.Names.Keys);
        var left = names.Where(name => name.Contains("/00000000/") || name.Contains("/.eostemp/")).ToList();
        Assert.True(left.Count == 0, string.Join(' ', left));
    }

    private byte[] ReadCopy(FsId fs, FileRecord file)
    {
        using var stored = world.Servers[fs].Inspector.Open(file.Id, file.Open);
        var bytes = new byte[stored.Length];
        for (var at = 0; at < bytes.Length; )
            at += stored.Read(bytes.AsSpan(at), at);
        return bytes;
    }

    private ChainGrant Open(Func<Head, IRequest> request) =>
        world.Servers.Ask(request, FirstDay.User) switch
        {
            Redirect redirect => DraftReopenRequest.GrantOf(redirect.Capability),
            var other => throw new InvalidOperationException($"{other}"),
        };

    private async Task<(WriteHandle, SimNode)> OpenHandleAsync(Func<Head, IRequest> request)
    {
        var grant = Open(request);
        var node = world.Servers[grant.Place.Fs];
        var (handle, refusal) = await node.Process.Handles.OpenAsync(grant.Text, isAgain: false, default);
        Assert.Null(refusal);
        return (handle!, node);
    }

    private async Task<bool> StoreAsync(Func<Head, IRequest> request, byte[] body, int pieceBytes = 1 << 30)
    {
        using var peers = new SimPeers(world.Servers, () => false);
        var to = Open(request);
        Task storing = peers.StoreAsync(
            to,
            to.Capability.Content.Size,
            async (stream, end) =>
            {
                for (var at = 0; at < body.Length; at += pieceBytes)
                    await stream.WriteAsync(body.AsMemory(at, Math.Min(pieceBytes, body.Length - at)), end);
            },
            world.Eos.Now,
            default
        );
        return await TransferStep.Run(storing) is null;
    }
}
