using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Services;

/// <summary>
/// Compares one filesystem with the namespace, a page of files at a time. Its position lies on the disk, in
/// <c>.eosscan</c>. Failures are <see cref="EosException"/> and <see cref="DiskFault"/>. Not thread-safe.
/// </summary>
/// <param name="judge">Reads a replica; it is never asked to make one.</param>
/// <param name="found">Is told of each replica or stripe that is bad.</param>
internal sealed class Scanner(
    IFilesystemGate gate,
    Restorer judge,
    IScanNames names,
    IClock clock,
    Action<FileId, ReplicaFault> found
)
{
    /// <summary>A page ends after so many bytes, so that the other passes get their turns.</summary>
    private const ulong PageBytes = 1 << 30;

    /// <summary>A small file counts as this part of a second's bytes: it takes a seek.</summary>
    private const ulong MostFilesASecond = 1000;

    private static readonly TimeSpan StoreEvery = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Burst = TimeSpan.FromSeconds(1);

    private readonly Dictionary<(bool, ulong), Pacer> _pacers = [];
    private ScanPlan? _plan;
    private Instant _stored;
    private int _doubts;

    private string PositionFile => Path.Combine(gate.Disk.Root, ".eosscan");

    /// <summary>One page of each pass that runs or is due. False: none does.</summary>
    /// <param name="number">The value of a key of the filesystem.</param>
    /// <param name="doubts">Grows when the disk may have come back old.</param>
    public async Task<bool> StepAsync(Func<string, ulong> number, int doubts, CancellationToken cancel)
    {
        TimeSpan Interval(ScanKind kind) =>
            TimeSpan.FromSeconds(Math.Min(number(ScanPlan.IntervalKey(kind)), uint.MaxValue));

        var before = _plan;
        _plan = (_plan ?? Load()).BeginDue(clock.Now, Interval);
        if (doubts != _doubts)
            _plan = _plan.Begin(ScanKind.Versions, clock.Now);
        _doubts = doubts;

        var running = Enum.GetValues<ScanKind>()
            .Where(kind => _plan.IsRunning(kind) && (kind == ScanKind.Versions || Interval(kind) > TimeSpan.Zero))
            .ToList();
        foreach (var kind in running)
        {
            var rate = kind >= ScanKind.Replicas ? number("scanrate") * 1_000_000 : number("scan_ns_rate");
            var after = await ScanPageAsync(kind, _plan.Passes[kind].After!.Value, rate, cancel);
            _plan = _plan.Advance(kind, after);
        }

        var hasTurned = running.Any(kind => !_plan.IsRunning(kind) || before?.IsRunning(kind) != true);
        if (hasTurned || (running.Count > 0 && clock.Now - _stored >= StoreEvery))
            Store();
        return running.Count > 0;
    }

    /// <summary>Whatever happened while the node was down, its names are compared after each start.</summary>
    private ScanPlan Load()
    {
        var bytes = FolderDisk.Guarded(() => gate.Disk.Volume.ReadFile(PositionFile));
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
            // A disk that is full or read-only is scanned all the same; a restart then repeats some files.
        }
    }

    /// <returns>The last file that it has looked at; null: there are no more.</returns>
    private async Task<FileId?> ScanPageAsync(ScanKind kind, FileId after, ulong rate, CancellationToken cancel)
    {
        var page = await names.ListAsync(after);
        if (page.IsEmpty)
            return null;
        var wanted = page.Where(row => IsFor(kind, row.File)).ToList();
        var files = new Dictionary<FileId, FileRecord>();
        foreach (var ofDirectory in wanted.GroupBy(row => row.Directory, row => row.File))
        foreach (var file in await names.LookUpAsync(ofDirectory.Key, [.. ofDirectory]))
            files[file.Id] = file;

        var (read, bad) = (0ul, 0);
        foreach (var (id, directory) in wanted.Where(row => files.ContainsKey(row.File)))
        {
            bad += await ExamineAsync(kind, directory, files[id], rate, cancel) ? 0 : 1;
            read += kind >= ScanKind.Replicas ? SizeOf(files[id]) : 0;
            if (read >= PageBytes)
                return id;
        }
        if (kind < ScanKind.Replicas) // what is found bad is not held back
            await PacerOf(kind, rate).WentAsync(page.Length - bad, cancel);
        if (kind == ScanKind.Names && bad > 0 && !_plan!.IsRunning(ScanKind.Versions))
            _plan = _plan.Begin(ScanKind.Versions, clock.Now);
        return page[^1].File;
    }

    private bool IsFor(ScanKind kind, FileId file)
    {
        try
        {
            return kind switch
            {
                ScanKind.Names => gate.Disk.FindRecord(file) is null,
                ScanKind.Versions => true,
                _ => gate.Disk.FindRecord(file)?.Stripe is null == (kind == ScanKind.Replicas),
            };
        }
        catch (DiskFault fault) when (fault.Why != Errno.TryAgain)
        {
            return true; // the judge says what that means
        }
    }

    /// <summary>False: it is bad. A file that has changed meanwhile is not.</summary>
    private async Task<bool> ExamineAsync(
        ScanKind kind,
        DirectoryId directory,
        FileRecord file,
        ulong rate,
        CancellationToken cancel
    )
    {
        var began = Throttle.Now;
        var isWhole = kind >= ScanKind.Replicas;
        var verdict = await judge.JudgeAsync(CapabilityOf(directory, file), isWhole, isWhole ? rate : 0, cancel);
        await gate.Meter.Throttle.YieldAsync(began, cancel);
        if (isWhole) // the judge has waited for all but the first second's bytes
            await PacerOf(kind, rate).WentAsync((long)Math.Clamp(SizeOf(file), rate / MostFilesASecond, rate), cancel);
        if (verdict.Kind is not { } fault)
            return true;
        if (
            await names.LookUpAsync(directory, [file.Id]) is not [var now]
            || now.Open != file.Open
            || !now.Content.Locations.Contains(gate.Id)
        )
            return true;
        if (fault == ReplicaFault.Missing && HasOnlyLostItsRecord(file))
            gate.FoundBad(new ChainGrant(CapabilityOf(directory, file), "", 0), fault); // mended without others
        else
            found(file.Id, fault);
        return false;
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
            new CapabilityContent(file.Content.Layout, file.Content.Checksum, file.Content.Size, 0, 0, 0),
            new CapabilityGrant(0, 0, Instant.Epoch)
        );
}
