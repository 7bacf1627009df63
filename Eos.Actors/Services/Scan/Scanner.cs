using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Transfers;
using Row = (Eos.Kernel.FileId File, Eos.Kernel.DirectoryId Directory);

namespace Eos.Services;

/// <summary>
/// Compares one filesystem with the namespace, one page of files at a time, and saves its position in <c>.eosscan</c>
/// on the disk. Throws <see cref="EosException"/> and <see cref="DiskFault"/>. Not thread-safe.
/// </summary>
/// <remarks>Pack items are read in bulk. Suspect items are then checked individually, like other files.</remarks>
/// <param name="verifier">Used only to verify replicas, never to restore them.</param>
/// <param name="onFault">Called for each bad replica or stripe.</param>
internal sealed class Scanner(
    IFilesystemGate gate,
    ReplicaRepairer verifier,
    IScanNames names,
    IClock clock,
    Action<FileId, ReplicaFault> onFault
)
{
    /// <summary>The bytes read after which a page ends, so that other passes get a turn.</summary>
    private const ulong PageBytes = 1 << 30;

    /// <summary>The max number of unpacked files per page.</summary>
    private const int PageFiles = LookupFiles.Max;

    /// <summary>The max page size, including pack items, in a pass that reads contents.</summary>
    private const int PageItems = 2048;

    /// <summary>The max read rate, which accounts for the seek that even a short read costs.</summary>
    private const ulong MaxReadsPerSecond = 1000;

    /// <summary>The number of files that the startup check covers, without a rate limit.</summary>
    private const int MaxFilesAtStart = 4096;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(bool, ulong), Pacer> _pacers = [];
    private readonly Dictionary<ScanKind, int> _lastPages = [];
    private readonly DiskLane _lane = gate.Meter.Scheduler.For(IoClass.Background);
    private ScanPlan? _plan;
    private Instant _stored;
    private int _doubts;

    public FilesystemProtocol.ScanProgress Progress => new(_doubts, _plan?.IsRunning(ScanKind.Versions) == true);

    private string PositionFile => Path.Combine(gate.Disk.Root, ".eosscan");

    /// <summary>
    /// Checks that the first indexed files exist. If one is missing, starts comparing all versions, because the disk
    /// may have lost files or be an old copy.
    /// </summary>
    /// <param name="number">Returns the value of a filesystem setting.</param>
    public async Task CheckAtStartAsync(Func<string, ulong> number, CancellationToken cancel)
    {
        _plan ??= await _lane.RunAsync(() => Load(), cancel);
        PublishProgress(number);
        if (number(ScanPlan.IntervalKey(ScanKind.Names)) == 0)
            return;

        FileId? after = default(FileId);
        for (var pages = MaxFilesAtStart / PageFiles; pages > 0 && after is { } last && !Progress.IsComparing; pages--)
            after = await ScanPageAsync(ScanKind.Names, last, rate: 0, cancel);
    }

    /// <summary>Scans one page of each running or due pass. Returns false if there is none.</summary>
    /// <param name="number">Returns the value of a filesystem setting.</param>
    /// <param name="doubts">Incremented whenever the disk may be outdated.</param>
    public async Task<bool> StepAsync(Func<string, ulong> number, int doubts, CancellationToken cancel)
    {
        TimeSpan Interval(ScanKind kind) =>
            TimeSpan.FromSeconds(Math.Min(number(ScanPlan.IntervalKey(kind)), uint.MaxValue));

        var before = _plan;
        _plan ??= await _lane.RunAsync(() => Load(), cancel);
        _plan = _plan.BeginDue(clock.Now, Interval);
        if (doubts != _doubts)
            _plan = _plan.Begin(ScanKind.Versions, clock.Now);
        _doubts = doubts;
        PublishProgress(number);

        var running = Enum.GetValues<ScanKind>()
            .Where(kind => _plan.IsRunning(kind) && (kind == ScanKind.Versions || Interval(kind) > TimeSpan.Zero))
            .ToList();
        foreach (var kind in running)
        {
            var rate = kind >= ScanKind.Replicas ? number("scanrate") * 1_000_000 : number("scan_ns_rate");
            var after = await ScanPageAsync(kind, _plan.Passes[kind].After!.Value, rate, cancel);
            _plan = after is null ? _plan.End(kind, clock.Now) : _plan.Advance(kind, after);
            PublishProgress(number);
        }

        var hasTurned = running.Any(kind => !_plan.IsRunning(kind) || before?.IsRunning(kind) != true);
        if (hasTurned || (running.Count > 0 && clock.Now - _stored >= SaveInterval))
            await _lane.RunAsync(() => Store(), cancel);
        return running.Count > 0;
    }

    private void PublishProgress(Func<string, ulong> number) =>
        gate.Meter.Scan = _plan!.ProgressOf(kind => number(ScanPlan.IntervalKey(kind)) > 0);

    /// <summary>Loads the plan and starts a name check, since the disk may have changed while offline.</summary>
    private ScanPlan Load()
    {
        var bytes = DiskFault.Guard(() => gate.Disk.Volume.ReadFile(PositionFile));
        var plan = ScanPlan.Parse(Encoding.ASCII.GetString(bytes ?? []));
        return plan.IsRunning(ScanKind.Names) ? plan : plan.Begin(ScanKind.Names, clock.Now);
    }

    private void Store()
    {
        gate.Disk.CheckLabel();
        try
        {
            gate.Disk.Volume.WriteFile(PositionFile, Encoding.ASCII.GetBytes(_plan!.Write()));
            _stored = clock.Now;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            // A full or read-only disk is still scanned; a restart just repeats some files.
        }
    }

    /// <returns>The last file scanned, or null if there are no more.</returns>
    private async Task<FileId?> ScanPageAsync(ScanKind kind, FileId after, ulong rate, CancellationToken cancel)
    {
        // Adapt the page size: on a disk of unpacked files, most rows of a long page would go unused.
        var max = Math.Clamp(2 * _lastPages.GetValueOrDefault(kind, PageItems), PageFiles, PageItems);
        var (page, hasMore) = await names.ListAsync(after, kind >= ScanKind.Replicas ? max : PageFiles);
        if (page.IsEmpty)
            return null;

        var packed = (await FindItemsAsync(page, cancel)).SelectMany(run => run.Files).ToHashSet();
        var ordinary = page.Where(row => !packed.Contains(row.File)).ToList();
        var (end, bad) = await ScanFilesAsync(kind, ordinary.Take(PageFiles), rate, cancel);
        end ??= ordinary.Count > PageFiles ? ordinary[PageFiles - 1].File : page[^1].File;

        var done = page.TakeWhile(row => row.File.Value <= end.Value.Value).ToList();
        var doubtful = await FindSuspectItemsAsync(
            kind,
            [.. done.Where(row => packed.Contains(row.File))],
            rate,
            cancel
        );
        bad += (await ScanFilesAsync(kind, doubtful, rate, cancel)).Bad;
        _lastPages[kind] = done.Count;
        _plan = _plan!.Count(kind, done.Count);

        if (kind < ScanKind.Replicas) // Bad files don't count toward the rate limit.
            await PacerOf(kind, rate).WentAsync(done.Count - bad, cancel);
        if (kind == ScanKind.Names && bad > 0 && !_plan.IsRunning(ScanKind.Versions))
            _plan = _plan.Begin(ScanKind.Versions, clock.Now);

        // Don't wait for an empty page: the pass would never end while users create files.
        return hasMore || done.Count < page.Length ? end : null;
    }

    private ValueTask<List<ItemRun>> FindItemsAsync(IEnumerable<Row> rows, CancellationToken cancel) =>
        _lane.RunAsync(() => gate.Disk.FindItems(rows.Select(row => row.File)), cancel);

    /// <summary>Reads pack items in disk order, many in each turn. Returns the items that may be bad.</summary>
    private async Task<List<Row>> FindSuspectItemsAsync(
        ScanKind kind,
        List<Row> rows,
        ulong rate,
        CancellationToken cancel
    )
    {
        var records = new Dictionary<FileId, ReplicaRecord>();
        foreach (var run in await FindItemsAsync(rows, cancel))
        {
            await _lane.RunAsync(
                () =>
                {
                    foreach (var item in run.Read())
                        if (kind < ScanKind.Replicas || !BelongsToPass(kind, item.Head) || verifier.IsIntact(item))
                            records[item.Head.File] = item.Head;
                },
                cancel
            );
            await PauseAsync(kind, (ulong)run.Length, rate, cancel);
        }

        var wanted = rows.FindAll(row => BelongsToPass(kind, records.GetValueOrDefault(row.File)) || IsUnread(row));
        var files = await LookUpAsync(wanted.Where(row => !IsUnread(row)));
        return wanted.FindAll(row =>
            IsUnread(row) || (files.TryGetValue(row.File, out var file) && !Matches(records[row.File], file))
        );

        bool IsUnread(Row row) => !records.ContainsKey(row.File);
    }

    private static bool Matches(ReplicaRecord record, FileRecord file) =>
        record.Open == file.Open && StoredBytesRules.FindMismatch(record, ContentOf(file)) is null;

    /// <summary>Checks files one at a time.</summary>
    /// <returns>The file that filled the page, if any, and the number of bad files.</returns>
    private async Task<(FileId? End, int Bad)> ScanFilesAsync(
        ScanKind kind,
        IEnumerable<Row> rows,
        ulong rate,
        CancellationToken cancel
    )
    {
        var wanted = new List<Row>();
        foreach (var row in rows)
            if (kind == ScanKind.Versions || await _lane.RunAsync(() => BelongsToPass(kind, row.File), cancel))
                wanted.Add(row);

        var files = await LookUpAsync(wanted);
        var suspects = new List<Suspect>();
        var isWhole = kind >= ScanKind.Replicas;
        var (read, bad) = (0ul, 0);
        foreach (var row in wanted.Where(row => files.ContainsKey(row.File)))
        {
            var file = files[row.File];
            var size = isWhole ? SizeOf(file) : 0;
            if (size > Capability.SmallBytes) // Don't delay findings behind a long read.
                bad += await ReportAsync(suspects);

            var capability = CapabilityOf(row.Directory, file);
            if ((await verifier.CheckAsync(capability, isWhole, isWhole ? rate : 0, cancel)).Kind is { } fault)
            {
                var lacksOnlyRecord =
                    fault == ReplicaFault.Missing && await _lane.RunAsync(() => HasOnlyLostItsRecord(file), cancel);
                suspects.Add(new Suspect(row, file, fault, lacksOnlyRecord));
            }
            // The restorer has already throttled all but the first second's bytes.
            await PauseAsync(kind, Math.Min(size, rate), rate, cancel);
            read += size;
            if (read >= PageBytes)
                return (row.File, bad + await ReportAsync(suspects));
        }
        return (null, bad + await ReportAsync(suspects));
    }

    /// <summary>Reports and counts the suspects that have not changed since, then clears the list.</summary>
    private async Task<int> ReportAsync(List<Suspect> suspects)
    {
        var files = await LookUpAsync(suspects.Select(suspect => suspect.Row));
        var bad = suspects.FindAll(suspect =>
            files.TryGetValue(suspect.File.Id, out var now) && now.Open == suspect.File.Open
        );
        suspects.Clear();
        foreach (var (row, file, fault, lacksOnlyRecord) in bad)
        {
            if (lacksOnlyRecord) // Can be repaired locally.
                gate.FoundBad(new ChainGrant(CapabilityOf(row.Directory, file), "", 0), fault);
            else
                onFault(file.Id, fault);
        }
        return bad.Count;
    }

    /// <summary>Returns the files that have a location here. The index also lists those of fills.</summary>
    private async Task<Dictionary<FileId, FileRecord>> LookUpAsync(IEnumerable<Row> rows)
    {
        var files = new Dictionary<FileId, FileRecord>();
        foreach (var ofDirectory in rows.GroupBy(row => row.Directory, row => row.File))
        foreach (var some in ofDirectory.Chunk(LookupFiles.Max))
        foreach (var file in await names.LookUpAsync(ofDirectory.Key, [.. some]))
            if (file.Content.Locations.Contains(gate.Id))
                files[file.Id] = file;
        return files;
    }

    /// <summary>Pauses after a read, if an operator has limited the scan rate.</summary>
    private async Task PauseAsync(ScanKind kind, ulong bytes, ulong rate, CancellationToken cancel)
    {
        if (kind >= ScanKind.Replicas)
            await PacerOf(kind, rate).WentAsync((long)Math.Max(bytes, rate / MaxReadsPerSecond), cancel);
    }

    /// <param name="record">Null if the file has no record on this disk.</param>
    private static bool BelongsToPass(ScanKind kind, ReplicaRecord? record) =>
        kind switch
        {
            ScanKind.Names => record is null,
            ScanKind.Versions => true,
            _ => record?.Stripe is null == (kind == ScanKind.Replicas),
        };

    private bool BelongsToPass(ScanKind kind, FileId file)
    {
        try
        {
            return BelongsToPass(kind, gate.Disk.FindRecord(file));
        }
        catch (DiskFault fault) when (fault.Why != Errno.TryAgain)
        {
            return true; // The full check classifies the error.
        }
    }

    private bool HasOnlyLostItsRecord(FileRecord file)
    {
        using var bytes = gate.Disk.OpenBare(file.Id)?.Bytes;
        return bytes is not null && !file.Content.Layout.IsCoded && gate.Disk.FindRecord(file.Id) is null;
    }

    private Pacer PacerOf(ScanKind kind, ulong rate)
    {
        var key = (kind >= ScanKind.Replicas, rate);
        return _pacers.TryGetValue(key, out var pacer) ? pacer : _pacers[key] = new Pacer(rate, Burst);
    }

    private static ulong SizeOf(FileRecord file) => file.Content.Size / (ulong)file.Content.Layout.Needed;

    private Capability CapabilityOf(DirectoryId directory, FileRecord file) =>
        new(
            CapabilityOperation.Read,
            file.Open,
            file.Id,
            directory,
            "",
            [new ReplicaPlace(gate.Id, "", 0)],
            ContentOf(file),
            new CapabilityGrant(0, 0, Instant.Epoch)
        )
        {
            Generation = file.Content.Generation,
            Lineage = file.Content.Lineage,
            IoClass = IoClass.Background,
        };

    private static CapabilityContent ContentOf(FileRecord file) =>
        new(file.Content.Layout, file.Content.Checksum, file.Content.Size, 0, 0, 0);

    /// <param name="File">The file record as it was before the contents were checked.</param>
    private sealed record Suspect(Row Row, FileRecord File, ReplicaFault Fault, bool LacksOnlyRecord);
}
