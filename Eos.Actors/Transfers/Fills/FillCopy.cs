using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Builds the copy of one fill: the older data first, and then the logged updates. Not thread-safe.</summary>
internal sealed class FillCopy(IFilesystemGate gate, IPeers peers, RestoreJob job) : IAsyncDisposable
{
    private const int SyncBytes = 32 << 20;

    /// <summary>The min cost of a step in a disk's turn, in bytes, which limits the number of small ones.</summary>
    private const int MinStepBytes = 16 << 10;

    private readonly Capability _capability = job.Grant.Capability;
    private readonly DiskLane _lane = gate.Meter.Scheduler.For(job.Grant.Capability);
    private FillData? _data;
    private uint _generation;
    private uint _appends;
    private long _unsynced;

    /// <summary>The version that the copy has reached.</summary>
    public OpenId Version { get; private set; }

    private Fill Fill => _capability.Fill!;

    private FillKey Key => new(job.File, Fill.Id);

    private ChecksumType SumType => Fill.Stripe is null ? _capability.Content.Checksum.Type : StripeMark.Checksum;

    /// <summary>
    /// Copies the data of the fill's basis. If no source of that is readable, it goes back through the superseded
    /// fills, whose logs lead from an older basis to this one.
    /// </summary>
    /// <param name="sources">
    /// Capabilities for the data of each fill and the logs of the superseded ones, newest first.
    /// </param>
    /// <exception cref="EosException">ENETUNREACH if the sources fail.</exception>
    public async Task CopyBasisAsync(IEnumerable<ChainGrant> sources)
    {
        var logs = new Stack<string>();
        var reason = "no filesystem with its data is online";
        foreach (var source in sources)
        {
            var isLog = source.Capability.LogEnd is not null;
            try
            {
                if (isLog)
                    logs.Push(await DownloadLogAsync(source with { Position = 0 }, $"earlier-{logs.Count}"));
                else
                {
                    await CopyDataAsync(source);
                    foreach (var log in logs)
                        await RunAsync(_lane, _data!.Replay(log, OnReplayed));
                    Version = Fill.Basis.Open;
                    return;
                }
            }
            catch (Exception failure) when (failure is PeerFault or EosException)
            {
                reason = failure.Message;
                if (isLog)
                    break;
            }
        }
        throw new EosException(Errno.NetworkUnreachable, $"can't read the file for its new copy: {reason}");
    }

    /// <summary>Applies the logged updates up to a committed version, and syncs the result.</summary>
    /// <remarks>This uses the disk like a client, because it must be faster than the file's writers.</remarks>
    /// <returns>The number of bytes that were processed.</returns>
    public async Task<long> ReplayAsync(IEnumerable<LoggedUpdate> logged, OpenId to)
    {
        var (data, fills) = (_data!, gate.Disk.Fills);
        var updates = LoggedUpdate.Between(logged, Version, to);
        var steps = updates.SelectMany(update => data.Replay(fills.PathOf(Key, update.Name), OnReplayed));
        var bytes = await RunAsync(_lane.Express, steps.Concat(data.UpdateSums()));
        await SyncAsync(_lane.Express);
        Version = to;
        return bytes;
    }

    /// <summary>
    /// Verifies the copy against the file, whose version it must have reached, and makes it the replica.
    /// </summary>
    public async Task FinalizeAsync(FileRecord file, DirectoryId directory)
    {
        var (data, lane, content) = (_data!, _lane.Express, file.Content);
        var table = new BlockTableBuilder(SumType);
        using var whole = ChecksumStream.Create(table.CanCombine ? ChecksumType.None : SumType);
        await RunAsync(lane, data.Describe(table, whole));
        var sum = table.CanCombine ? table.CombinedChecksum : whole.FinishValue();

        var current = _capability with
        {
            Open = file.Open,
            Directory = directory,
            Content = _capability.Content with { Size = content.Size, Checksum = content.Checksum },
            Generation = content.Generation,
            Lineage = content.Lineage,
        };
        var hasSum = Fill.Stripe is null && content.Checksum.Hex.Length > 0;
        if (
            _generation != content.Generation
            || data.Length != ChangingReplica.LengthOf(current.Content)
            || (hasSum && sum != content.Checksum)
        )
            throw new EosException(Errno.InputOutput, "the new copy does not match the file after its updates");

        var record = Fill.Stripe is { } index
            ? StripeMaker.RecordOf(current, index, (ulong)data.Length, sum, file.Times.Modified)
            : StoredBytesRules.RecordOf(current, file.Times.Modified);
        // Like a conversion, it is kept after a crash only if it still is the file's version.
        await lane.RunAsync(() =>
            Install(current, record with { Blocks = table.ToTable(), Appends = _appends, IsConversion = true })
        );
    }

    public ValueTask DisposeAsync() => _lane.CloseAsync(_data);

    private void Install(Capability current, ReplicaRecord record)
    {
        OverwriteGuard.Check(gate, current);
        if (gate.Disk.IsUnsettled(record.File, record.Open))
            ReplicaRepairer.Settle(gate.Disk, record.File, record.Open);
        DiskFault.Guard(() => _data!.Complete(record));
        gate.Disk.Keep(record.File, record.Open);
        gate.Disk.Fills.MarkComplete(Key, record.Directory);
    }

    private void OnReplayed(uint generation, uint appends) =>
        (_generation, _appends) =
            generation == _generation + 1
                ? (generation, appends)
                : throw new DiskFault(Errno.InputOutput, $"the log of the new copy lacks generation {_generation + 1}");

    private async Task CopyDataAsync(ChainGrant source)
    {
        await _lane.CloseAsync(_data);
        _data = null;
        var data = _data = await _lane.RunAsync(() => gate.Disk.Fills.BeginCopy(Key, SumType), job.Cancel);
        (_generation, _appends) = (source.Capability.Generation, 0);
        var at = 0L;
        await foreach (
            var (bytes, holes) in new FillSources(gate, peers).ReadAsync(job with { Grant = source }, Fill.Stripe)
        )
        {
            await RunAsync(_lane, WriteSparse(data, bytes, at, holes).Concat(data.UpdateSums()));
            gate.Meter.Wrote(bytes.Length);
            at += bytes.Length;
        }
        await _lane.RunAsync(() => DiskFault.Guard(() => data.SetLength(at)), job.Cancel);
    }

    private static IEnumerable<int> WriteSparse(FillData to, ReadOnlyMemory<byte> bytes, long at, BlockHoles holes)
    {
        const int Block = BlockTable.UsualBlockSize;
        for (var start = 0; start < bytes.Length; start += Block)
        {
            var block = bytes.Slice(start, Math.Min(Block, bytes.Length - start));
            if (holes.CountFrom((at + start) / Block) <= 0 || block.Span.ContainsAnyExcept((byte)0))
                to.Write(block.Span, at + start);
        }
        yield return 0;
    }

    private async Task<string> DownloadLogAsync(ChainGrant from, string name)
    {
        var (disk, buffer) = (gate.Disk, new byte[BlockTable.UsualBlockSize]);
        using var bytes = await peers.ReadAsync(from, 0, job.Cancel);
        using var file = await _lane.RunAsync(() => disk.Fills.CreateFile(Key, name), job.Cancel);
        for (var at = 0L; await bytes.ReadAsync(buffer, job.Cancel) is var read and > 0; at += read)
            await _lane.RunAsync(() => disk.Fills.Write(file, buffer.AsMemory(0, read), at), job.Cancel);
        return disk.Fills.PathOf(Key, name);
    }

    /// <summary>Runs disk steps, several in each turn, and returns their total cost in bytes.</summary>
    private async Task<long> RunAsync(DiskLane lane, IEnumerable<int> work)
    {
        using var steps = work.GetEnumerator();
        var total = 0L;
        for (var hasMore = true; hasMore; )
        {
            var turn = 0L;
            await lane.RunAsync(
                () =>
                    DiskFault.Guard(() =>
                    {
                        while (turn < 2 * Copier.StepBytes && (hasMore = steps.MoveNext()))
                            turn += Math.Max(steps.Current, MinStepBytes);
                    }),
                job.Cancel
            );
            total += turn;
            // Regular syncs charge the disk time to the copy, and keep its last sync short.
            if ((_unsynced += turn) >= SyncBytes)
                await SyncAsync(lane);
        }
        return total;
    }

    private async Task SyncAsync(DiskLane lane)
    {
        if (_unsynced > 0)
            await lane.RunAsync(() => DiskFault.Guard(_data!.Sync), job.Cancel);
        _unsynced = 0;
    }
}
