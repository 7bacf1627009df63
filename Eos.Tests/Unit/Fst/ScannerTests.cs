using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Services;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests the findings and the cost of scanning real packs. The test class acts as the namespace.</summary>
public sealed class ScannerTests : IScanNames, IDisposable
{
    private const int Files = 2048;

    private static readonly FsId Fs = new(1);
    private static readonly DirectoryId Parent = new(7);
    private static readonly LayoutId Layout = LayoutId.Create(LayoutType.Replica, 1, ChecksumType.Adler32);

    private readonly TemporaryFolder _folder = new();
    private readonly SmallVolume _volume = new();
    private readonly PeerPort _peers = new(Eventually.Timeout);
    private readonly SortedDictionary<ulong, FileRecord> _files = [];
    private readonly SortedDictionary<ulong, ReplicaFault> _found = [];
    private readonly PackedDisk _disk;
    private int _messages;

    /// <summary>The number of further listings before each of which a new file is uploaded.</summary>
    private int _uploadsLeft;

    public ScannerTests()
    {
        var folder = new FolderDisk(_folder.Path) { Volume = _volume };
        _disk = new PackedDisk(folder, Capability.SmallBytes, new PackLimits(1 << 20));
        _disk.Attach(Fs, "uuid", labelled: false);
    }

    public void Dispose()
    {
        _peers.Dispose();
        _disk.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Scanning_batches_reads_and_messages_regardless_of_item_order()
    {
        await StoreAsync(Enumerable.Range(1, Files).OrderBy(number => DeterministicRandom.Mix((ulong)number)));
        var (reads, syncs) = (_volume.ReadsOfPacks, _volume.SyncsOfPacks);

        await ScanAsync();

        Assert.Empty(_found);
        // Scanning file by file would take two reads per file and one message per 16 files.
        Assert.InRange(_volume.ReadsOfPacks - reads, 1, Files / 100);
        Assert.InRange(_messages, 1, Files / 25);
        Assert.Equal(syncs, _volume.SyncsOfPacks);
    }

    [Fact]
    public async Task Each_kind_of_fault_is_found_among_good_items_and_ordinary_files()
    {
        await StoreAsync(Enumerable.Range(1, 200));
        await StoreAsync(Enumerable.Range(201, 70), Capability.SmallBytes + 1);
        await StoreAsync(Enumerable.Range(271, 200));
        DiskInspector.Damage(_disk, new FileId(5), 100);
        DiskInspector.Damage(_disk, new FileId(6), -1); // Record damage is reported to the filesystem.
        _disk.Delete([new FileId(7), new FileId(260)]);
        _files[8] = _files[8] with { Open = OpenOf(9999) };
        _files[470] = _files[470] with { Content = _files[470].Content with { Size = 1 } };

        await ScanAsync();

        Assert.Equal(
            "5 Broken, 7 Missing, 8 Missing, 260 Missing, 470 Broken",
            string.Join(", ", _found.Select(bad => $"{bad.Key} {bad.Value}"))
        );
    }

    [Fact]
    public async Task Bad_items_are_looked_up_again_in_batches()
    {
        await StoreAsync(Enumerable.Range(1, 320));
        foreach (var file in _files.Values)
            DiskInspector.Damage(_disk, file.Id, 0);

        await ScanAsync();

        Assert.Equal(320, _found.Count);
        Assert.InRange(_messages, 1, 40);
    }

    [Fact]
    public async Task A_scan_finishes_while_users_keep_creating_files()
    {
        await StoreAsync(Enumerable.Range(1, Files + 100));
        _disk.Delete([new FileId(Files + 100)]);
        _uploadsLeft = 50;

        await ScanAsync();

        Assert.Equal(Files + 100ul, Assert.Single(_found).Key);
        Assert.InRange(_uploadsLeft, 45, 50);
    }

    async Task<ScanPage> IScanNames.ListAsync(FileId after, int max)
    {
        _messages++;
        if (_uploadsLeft-- > 0)
            await StoreAsync([_files.Count + 1]);
        var rows = _files.Keys.Where(file => file > after.Value).ToList();
        return new([.. rows.Take(max).Select(file => (new FileId(file), Parent))], rows.Count > max);
    }

    public Task<ImmutableArray<FileRecord>> LookUpAsync(DirectoryId directory, ImmutableArray<FileId> files)
    {
        _messages++;
        var found = files.Take(Eos.Namespace.LookupFiles.Max).Select(file => _files[file.Value]);
        return Task.FromResult(found.ToImmutableArray());
    }

    private static OpenId OpenOf(int number) => new(new OpId(Guid.Empty, (ulong)number));

    /// <summary>Runs one full scan of the replica data.</summary>
    private async Task ScanAsync()
    {
        var gate = new ActorGate(Fs, _disk, new FilesystemMeter(), ActorRefs.Nobody, default, default);
        var scanner = new Scanner(gate, new ReplicaRepairer(gate, _peers), this, SystemClock.Instance, (file, fault) =>
            _found[file.Value] = fault
        );
        while (await scanner.StepAsync(key => key == "scaninterval" ? 1000ul : 0, doubts: 0, default)) { }
    }

    private async Task StoreAsync(IEnumerable<int> numbers, int size = 1000)
    {
        foreach (var some in numbers.Chunk(64))
            await Task.WhenAll(some.Select(number => StoreAsync(number, size)).ToList());
    }

    private async Task StoreAsync(int number, int size)
    {
        var (file, open) = (new FileId((ulong)number), OpenOf(number));
        using var upload = _disk.Begin(file, open, (ulong)size, ChecksumType.Adler32);
        upload.Write(HttpFiles.Bytes(number, size), 0);
        var sum = upload.Sum();
        var content = new Content((ulong)size, sum, Layout, [Fs]);
        var attributes = ImmutableSortedDictionary<string, string>.Empty;
        _files[file.Value] = new FileRecord(file, open, default!, 0, default!, content, attributes);
        await new FilesystemMeter()
            .Scheduler.For(IoClass.Client)
            .CompleteAsync(upload, new(file, Parent, open, (ulong)size, sum, Layout, default, 0));
        _disk.Keep(file, open);
    }
}
