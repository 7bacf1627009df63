using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>Data ports with one disk each, and an in-memory gateway that stores each file on two of them.</summary>
public sealed class DataPorts : IGatewayLink
{
    private readonly TemporaryFolder _folder = new();
    private readonly ConcurrentDictionary<string, Capability> _opens = new();
    private readonly List<DataPort> _ports = [];
    private int _file = 100;

    public IReadOnlyList<DataPort> Ports => _ports;

    public TransferSettings Transfer { get; set; } =
        new(4, TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(60), TimeSpan.FromMinutes(5), 1 << 20);

    /// <summary>The ports to which clients are redirected instead of a filesystem's own.</summary>
    public ConcurrentDictionary<FsId, int> Replaced { get; } = new();

    /// <summary>The filesystems that the gateway reports as offline. It still redirects to them.</summary>
    public ConcurrentDictionary<FsId, bool> Offline { get; } = new();

    public int LivenessQueries { get; private set; }

    /// <summary>The open requests received, in order.</summary>
    public ConcurrentQueue<IRequest> Opened { get; } = new();

    /// <summary>The paths of all files on the disks.</summary>
    public IEnumerable<string> OnDisks => Directory.EnumerateFiles(_folder.Path, "*", SearchOption.AllDirectories);

    public static async Task<DataPorts> StartAsync(uint count)
    {
        var ports = new DataPorts();
        for (uint i = 1; i <= count; i++)
            ports._ports.Add(
                await DataPort.StartAsync(Directory.CreateDirectory(ports._folder.Of($"disk{i}")).FullName, id: i)
            );
        return ports;
    }

    public EosClient Client() => new(this, Claim.Nobody);

    /// <summary>Makes a stored file disappear from its path, as a rename does.</summary>
    public void Unlink(string path) => _opens.TryRemove(path, out _);

    /// <summary>Returns a capability to write a file to all ports, chained in order.</summary>
    public Capability Chain(ulong file) => _ports[0].ToWrite(file, [.. _ports.Skip(1)]);

    /// <summary>Stores a file on all ports and returns a capability to read it.</summary>
    public async Task<Capability> StoreAsync(ulong file, byte[] bytes)
    {
        var capability = Chain(file);
        using var answer = await _ports[0].Client.PutAsync(DataPort.Url(capability), new ByteArrayContent(bytes));
        Assert.Equal(HttpStatusCode.Created, answer.StatusCode);
        foreach (var port in _ports)
            await Eventually.Is(
                () => Task.FromResult(port.Gate.Held.Count),
                held => held == 0,
                "the head's word arrives"
            );
        return ToRead(capability, bytes);
    }

    public static Capability ToRead(Capability written, byte[] bytes) =>
        written with
        {
            Operation = CapabilityOperation.Read,
            Content = written.Content with
            {
                Size = (ulong)bytes.Length,
                Checksum = ChecksumStream.Compute(ChecksumType.Adler32, bytes),
            },
        };

    /// <summary>Creates another folder whose files are included in <see cref="OnDisks"/>.</summary>
    public string Folder(string name) => Directory.CreateDirectory(_folder.Of(name)).FullName;

    /// <summary>Removes the block checksums from a replica's record, as if an earlier version had written it.</summary>
    public void ForgetBlocks(int port, FileId file)
    {
        var disk = Ports[port].Gate.Disk;
        disk.Rewrite(
            disk.Survey().SelectMany(folder => folder.Kept).Single(record => record.File == file) with
            {
                Blocks = null,
            }
        );
    }

    public void Flip(int port, FileId file, long at)
    {
        using var bytes = new FileStream(PathOf(port, file), FileMode.Open);
        bytes.Position = at;
        var old = bytes.ReadByte();
        bytes.Position = at;
        bytes.WriteByte((byte)(old ^ 1));
    }

    public string PathOf(int port, FileId file) => ((FolderDisk)_ports[port].Gate.Disk).PathOf(file);

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.CompletedTask;
        if (request is OpenRead or OpenWrite { Intent.IsTrial: false })
            Opened.Enqueue(request);
        yield return Answer(request, request.Head.Op);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var port in _ports)
            await port.DisposeAsync();
        _folder.Dispose();
    }

    private IFinal Answer(IRequest request, OpId op)
    {
        switch (request)
        {
            case AskVersion query:
                LivenessQueries++;
                return new Liveness(op, Offline.ContainsKey(query.LivenessOf));
            case OpenWrite { Intent.IsTrial: true }:
                return new Done(op);
            case OpenWrite w when _ports.Any(p => p.Gate.Committed.Any(stored => stored.File == w.Earlier.Resends)):
                return Refused.For(op, OpenWrite.ResentError);
            case OpenWrite w:
                var places = _ports.Where(p => !w.Excluded.Contains(p.Gate.Id)).Take(2).ToArray();
                if (places.Length < 2)
                    return new Refused(op, Errno.NoSpace, "too few nodes");
                if (!w.Overwrite && Stored(w.Path) is not null)
                    return new Refused(op, Errno.Exists, "it exists");
                _opens[w.Path] = places[0].ToWrite((ulong)Interlocked.Increment(ref _file), places[1]);
                return To(op, w.Path, _opens[w.Path]);
            case OpenRead r when Stored(r.Path) is { } stored:
                var written = _opens[r.Path];
                var left = written.Places.Where(p => !r.Excluded.Contains(p.Fs)).ToImmutableArray();
                if (left.IsEmpty)
                    return new Refused(op, Errno.NetworkUnreachable, "all replicas are offline or excluded");
                return To(
                    op,
                    r.Path,
                    written with
                    {
                        Operation = CapabilityOperation.Read,
                        Places = left,
                        Content = written.Content with { Size = stored.Size, Checksum = stored.Checksum },
                    }
                );
            case Inform i when Stored(i.Path) is { } stored:
                var content = new Content(stored.Size, stored.Checksum, stored.Layout, _opens[i.Path].Locations);
                return new FileInformation(
                    op,
                    i.Path,
                    stored.Directory,
                    new FileRecord(
                        stored.File,
                        stored.Open,
                        default,
                        0,
                        default,
                        content,
                        ImmutableSortedDictionary<string, string>.Empty
                    ),
                    []
                );
            default:
                return new Refused(op, Errno.NoEntry, "no such file");
        }
    }

    private ReplicaRecord? Stored(string path) =>
        _opens.TryGetValue(path, out var open)
            ? _ports.SelectMany(p => p.Gate.Committed).FirstOrDefault(r => r.Open == open.Open)
            : null;

    private Redirect To(OpId op, string path, Capability capability)
    {
        var head = capability.Places[0];
        return new Redirect(
            op,
            head.Host,
            Replaced.GetValueOrDefault(head.Fs, head.Port),
            path,
            DataPort.Signed(capability),
            capability.File,
            capability.Open,
            capability.Content.Size ?? 0
        )
        {
            Locations = capability.Locations,
        };
    }
}
