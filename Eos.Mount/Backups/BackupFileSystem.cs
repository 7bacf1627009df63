using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>
/// Serves a <see cref="BackupView"/> read-only. Every entry belongs to root and is private, so files that are restored
/// without their manifest are open to nobody. It runs on one thread at a time and needs no locks.
/// </summary>
internal sealed class BackupFileSystem(BackupView view)
{
    private const ulong RootNode = 1;

    /// <summary>FOPEN_DIRECT_IO. Each file is read once, so the page cache would gain nothing.</summary>
    private const uint DirectIo = 1;

    /// <summary>The size of a <c>fuse_dirent</c> without its name.</summary>
    private const int DirentSize = 24;

    /// <summary>The view never changes, so the kernel need not look up a name twice.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromDays(365);

    /// <summary>Each reply to a lookup has a new node, which the kernel forgets once.</summary>
    private readonly Dictionary<ulong, BackupNode> _nodes = new() { [RootNode] = view.Root };
    private readonly Dictionary<ulong, OrderedDictionary<string, BackupNode>> _directories = [];
    private readonly Dictionary<ulong, (Stream Stream, AsyncFifoMutex Turn)> _files = [];
    private ulong _lastNumber = RootNode;

    public async Task ServeAsync(FuseRequest request)
    {
        using var disposal = request;
        try
        {
            await DispatchAsync(request);
        }
        catch (Exception failure)
        {
            // An unanswered request would block the program forever.
            view.RecordFailure(_nodes.GetValueOrDefault(request.Node), failure);
            request.Fail(Errno.InputOutput);
        }
    }

    private static FuseAttributes AttributesOf(BackupNode node)
    {
        var (entry, _, changed) = node.Item;
        var mode = entry.IsDirectory ? Modes.OwnerBits : Modes.OwnerReadWrite | (entry.Mode & Modes.OwnerExecute);
        var times = Times.At(new(entry.IsDirectory ? changed : entry.Modified)).ChangedAt(new(changed));
        var links = (ulong)(entry.Link?.Count ?? 1);
        return new(
            BackupView.InodeOf(node.Item),
            entry.Type | mode,
            entry.Size,
            links,
            default,
            times,
            times.Modified,
            0
        );
    }

    private async Task DispatchAsync(FuseRequest request)
    {
        switch (request.Opcode)
        {
            case Opcode.Forget:
                _nodes.Remove(request.Node);
                break;
            case Opcode.ForgetMany:
                for (var left = (uint)request.U64(); left > 0; left--, request.Skip(sizeof(ulong)))
                    _nodes.Remove(request.U64());
                break;
            case Opcode.Interrupt:
                break;
            case Opcode.Lookup:
                await LookupAsync(request);
                break;
            case Opcode.GetAttributes:
                request.Respond(new FuseResponse().Attributes(AttributesOf(_nodes[request.Node]), CacheTime));
                break;
            case Opcode.OpenDirectory:
                request.Respond(Opened(Add(_directories, await view.ListAsync(_nodes[request.Node])), 0));
                break;
            case Opcode.ReadDirectory:
                ReadDirectory(request);
                break;
            case Opcode.ReleaseDirectory:
                _directories.Remove(request.U64());
                request.Respond();
                break;
            case Opcode.Open:
                request.Respond(Opened(Add(_files, (await view.OpenAsync(_nodes[request.Node]), new())), DirectIo));
                break;
            case Opcode.Read:
                await ReadAsync(request);
                break;
            case Opcode.Release:
                _files.Remove(request.U64(), out var file);
                request.Respond();
                await file.Stream.DisposeAsync();
                break;
            default:
                request.Fail(Errno.NotImplemented);
                break;
        }

        static FuseResponse Opened(ulong handle, uint flags) => new FuseResponse().U64(handle).U32(flags).U32(0);
    }

    private ulong Add<T>(Dictionary<ulong, T> table, T value)
    {
        table[++_lastNumber] = value;
        return _lastNumber;
    }

    private async Task LookupAsync(FuseRequest request)
    {
        var name = request.ReadName();
        if (await view.LookUpAsync(_nodes[request.Node], name) is { } node)
            request.Respond(new FuseResponse().Entry(Add(_nodes, node), AttributesOf(node), CacheTime, CacheTime));
        else
            request.Fail(Errno.NoEntry);
    }

    /// <summary>Lists names without attributes, so that the kernel looks up only what the program uses.</summary>
    private void ReadDirectory(FuseRequest request)
    {
        var entries = _directories[request.U64()];
        var (offset, room) = (request.U64(), request.U32());
        var answer = new FuseResponse();
        for (; offset < (ulong)entries.Count; offset++)
        {
            var node = entries.GetAt((int)offset).Value;
            var name = NameBytes.ToBytes(node.Name);
            var padding = -name.Length & 7;
            if (answer.Bytes.Length + FuseResponse.EntrySize + DirentSize + name.Length + padding > room)
                break;

            answer.Zeros(FuseResponse.EntrySize).U64(BackupView.InodeOf(node.Item)).U64(offset + 1);
            answer.U32((uint)name.Length).U32(node.Item.Entry.Type >> Modes.TypeShift).Add(name).Zeros(padding);
        }

        request.Respond(answer);
    }

    private async Task ReadAsync(FuseRequest request)
    {
        var (stream, turn) = _files[request.U64()];
        var (offset, size) = ((long)request.U64(), (int)request.U32());
        var buffer = new byte[Math.Clamp(stream.Length - offset, 0, size)];
        using (await turn.AcquireAsync())
        {
            if (buffer.Length > 0)
            {
                stream.Position = offset;
                await stream.ReadExactlyAsync(buffer);
            }
        }

        request.Respond(buffer);
    }
}
