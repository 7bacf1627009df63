using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads the stripes of one file from as few locations as possible: the requested stripes if their locations are known,
/// otherwise any K stripes. A failed or slow location is replaced by another and tried last from then on, and missing
/// stripes are computed. If fewer than K locations have a range intact, it is read cell by cell, each cell from any K
/// locations. Not thread-safe.
/// </summary>
internal sealed class StripeSet : IDisposable
{
    private readonly ErasureCode _code;
    private readonly TimeSpan _timeout;
    private readonly Action<ChainGrant, Exception> _onFailure;
    private readonly List<StripeSource> _sources;
    private readonly HashSet<int> _late = [];
    private readonly Memory<byte>[] _stripes;
    private readonly byte[][] _computed;

    /// <param name="places">The locations of the stripes, in order of preference.</param>
    /// <param name="timeout">The time after which a location counts as slow.</param>
    /// <param name="failed">Called for each location that fails to return its stripe.</param>
    public StripeSet(
        IPeers peers,
        IFilesystemGate gate,
        IEnumerable<ChainGrant> places,
        LayoutId layout,
        TimeSpan timeout,
        Action<ChainGrant, Exception> failed
    )
    {
        _code = ErasureCode.Create(layout.Needed, layout.Parities);
        _timeout = timeout;
        _onFailure = failed;
        _sources = [.. places.Select(place => new StripeSource(peers, gate, place))];
        _late.UnionWith(
            _sources.Select(source => source.Location).Where(l => l.Place.IsSuspect).Select(l => l.Position)
        );
        _stripes = new Memory<byte>[_code.Total];
        _computed = [.. _stripes.Select(_ => Array.Empty<byte>())];
    }

    /// <summary>The file's modification time as reported by a location. Set by the first read.</summary>
    public Instant Modified { get; private set; }

    /// <summary>The holes reported by a location so far. A hole in one stripe is zeros in all stripes.</summary>
    public BlockHoles Holes { get; private set; } = BlockHoles.None;

    /// <summary>Whether the stripe on the local disk is open.</summary>
    public bool ReadsOwn => _sources.Any(source => source.IsOpenLocally);

    /// <summary>Opens the given number of stripes, or K if one fails, without reading data.</summary>
    /// <exception cref="EosException">EIO if too few stripes exist, ESTALE if the file changed.</exception>
    public async Task OpenAsync(int count, CancellationToken cancel)
    {
        var found = await GatherAsync(
            new StripeRead(0, 0, 0, [.. Enumerable.Range(0, _code.Total)]),
            _sources,
            count,
            cancel
        );
        Modified = found.Values.First().Modified;
    }

    /// <summary>Returns one range of the requested stripes, by index, valid until the next call.</summary>
    /// <param name="end">The offset up to which the caller expects to read on.</param>
    /// <exception cref="EosException">EIO if a cell has fewer than K sources, ESTALE if the file changed.</exception>
    public async Task<IReadOnlyList<Memory<byte>>> ReadAsync(
        long at,
        int length,
        long end,
        IReadOnlyCollection<int> wanted,
        CancellationToken cancel
    )
    {
        try
        {
            return await ReadOnceAsync(new StripeRead(at, length, end, wanted), cancel);
        }
        catch (EosException tooFew) when (tooFew.Why == Errno.InputOutput)
        {
            return await ReadByCellsAsync(at, length, wanted, cancel);
        }
    }

    public void Dispose()
    {
        foreach (var source in _sources)
            source.Dispose();
    }

    /// <summary>Retries all locations per cell, in case damage is local to a cell or a connection idled out.</summary>
    private async Task<IReadOnlyList<Memory<byte>>> ReadByCellsAsync(
        long at,
        int length,
        IReadOnlyCollection<int> wanted,
        CancellationToken cancel
    )
    {
        var stripes = new Memory<byte>[_code.Total];
        foreach (var index in wanted)
            stripes[index] = new byte[length];
        for (var done = 0; done < length; done += StripeGeometry.CellSize)
        {
            var cell = Math.Min(StripeGeometry.CellSize, length - done);
            var cells = await ReadOnceAsync(new StripeRead(at + done, cell, at + done + cell, wanted), cancel);
            foreach (var index in wanted)
                cells[index].CopyTo(stripes[index][done..]);
        }
        return stripes;
    }

    private async Task<Memory<byte>[]> ReadOnceAsync(StripeRead read, CancellationToken cancel)
    {
        var (order, enough) = OrderSources(read.Wanted);
        return Complete(await GatherAsync(read, order, enough, cancel), read.Wanted, read.Length);
    }

    /// <summary>Returns the stripes that were read, and computes the requested ones that are missing.</summary>
    private Memory<byte>[] Complete(
        SortedDictionary<int, StripeSource> found,
        IReadOnlyCollection<int> wanted,
        int length
    )
    {
        Modified = found.Values.First().Modified;
        foreach (var (index, source) in found)
        {
            _stripes[index] = source.Bytes;
            if (source.Holes.Runs.Length > Holes.Runs.Length)
                Holes = source.Holes;
        }
        int[] missing = [.. wanted.Where(index => !found.ContainsKey(index))];
        if (missing.Length == 0)
            return _stripes;

        foreach (var index in missing)
        {
            if (_computed[index].Length < length)
                _computed[index] = new byte[length];
            _stripes[index] = _computed[index].AsMemory(0, length);
        }
        int[] present = [.. found.Keys.Take(_code.Data)];
        _code.Rebuild(_stripes, present, missing);
        return _stripes;
    }

    /// <summary>Reads a range until all requested stripes, or any K, have arrived, and returns their sources.</summary>
    /// <param name="enough">The number of sources that suffice if each returns a requested stripe in time.</param>
    private async Task<SortedDictionary<int, StripeSource>> GatherAsync(
        StripeRead read,
        IEnumerable<StripeSource> order,
        int enough,
        CancellationToken cancel
    )
    {
        var found = new SortedDictionary<int, StripeSource>();
        var running = new List<Task<SourceResult>>();
        var waiting = new Queue<StripeSource>(order);
        var asked = new List<StripeSource>();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var last = default(Exception);
        var slow = 0;
        try
        {
            while (found.Count < enough)
            {
                while (found.Count + running.Count - slow < enough && waiting.TryDequeue(out var next))
                {
                    asked.Add(next);
                    running.Add(ReadSourceAsync(next, read, ended.Token));
                }
                if (running.Count == 0)
                    throw TooFewStripesError(found.Count, last);

                var timeout = waiting.Count > 0 ? _timeout : Timeout.InfiniteTimeSpan;
                var ready = await FirstAsync(running, timeout, cancel);
                if (ready is not null)
                {
                    running.Remove(ready);
                    var (source, failure) = await ready;
                    asked.Remove(source);
                    last = IsStale(last) || (IsBusy(last) && !IsStale(failure)) ? last : failure ?? last;
                    if (failure is not null)
                        Deprioritize(source, source);
                    else
                        found.TryAdd(source.Index, source);
                }
                if (ready is null || last is not null || !found.Keys.All(read.Wanted.Contains))
                    enough = _code.Data; // Stripes that do not arrive are computed.
                slow = ready is null ? running.Count : Math.Min(slow, running.Count);
            }
            return found;
        }
        finally
        {
            await ended.CancelAsync();
            foreach (var source in asked)
                Deprioritize(source, source.CreateReplacement());
            foreach (var late in running)
                _ = CloseAsync(late);
        }
    }

    private async Task<SourceResult> ReadSourceAsync(StripeSource source, StripeRead read, CancellationToken cancel)
    {
        try
        {
            await source.ReadAsync(read.At, read.Length, read.End, cancel);
            return new SourceResult(source, null);
        }
        catch (Exception failure) when (failure is DiskFault or PeerFault or EosException)
        {
            if (!cancel.IsCancellationRequested)
                _onFailure(source.Location, failure);
            return new SourceResult(source, failure);
        }
    }

    /// <summary>Disposes the source of an abandoned read. A cancelled read closes its own source.</summary>
    private static async Task CloseAsync(Task<SourceResult> late)
    {
        await late.WhenEndedAsync();
        if (late.IsCompletedSuccessfully)
            (await late).Source.Dispose();
    }

    /// <summary>
    /// Returns the sources in the order to try, and how many must respond. Those of the requested stripes come first,
    /// if all are known and none was slow or failed.
    /// </summary>
    private (IEnumerable<StripeSource> Order, int Enough) OrderSources(IReadOnlyCollection<int> wanted)
    {
        var prompt = _sources.Where(source => !_late.Contains(source.Location.Position)).ToList();
        if (wanted.Count == 1)
        {
            var unknown = prompt.FindAll(source => source.CachedIndex is null);
            var holder = prompt.Find(source => source.CachedIndex == wanted.First())
                ?? unknown.Find(source => source.Location.Place.LikelyStripe == wanted.First());

            // Asking the unknown locations first reveals the holder for the next read.
            return holder is null
                ? (unknown.Union(_sources), _code.Data)
                : (unknown.Prepend(holder).Union(_sources), 1);
        }

        var direct = prompt.Where(source => wanted.Contains(source.Index)).DistinctBy(source => source.Index).ToList();
        return direct.Count == wanted.Count ? (direct.Union(_sources), wanted.Count) : (_sources, _code.Data);
    }

    private void Deprioritize(StripeSource source, StripeSource instead)
    {
        _late.Add(source.Location.Position);
        _sources.Remove(source);
        _sources.Add(instead);
    }

    /// <summary>Returns the first task to complete, or null on timeout.</summary>
    private static async Task<Task<SourceResult>?> FirstAsync(
        IReadOnlyCollection<Task<SourceResult>> running,
        TimeSpan timeout,
        CancellationToken cancel
    )
    {
        try
        {
            return await Task.WhenAny(running).WaitAsync(timeout, cancel);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private static bool IsStale(Exception? failure) =>
        failure is DiskFault { Why: Errno.Stale } or PeerFault { Why: Errno.Stale };

    private static bool IsBusy(Exception? failure) => failure is PeerFault { Reason: ErrorReason.DiskBusy };

    private EosException TooFewStripesError(int found, Exception? last) =>
        new(
            IsStale(last) ? Errno.Stale
                : IsBusy(last) ? Errno.TryAgain
                : Errno.InputOutput,
            $"only {found} of the {_code.Data} required stripes can be read: {last?.Message ?? "there are no more"}"
        )
        {
            Reason = IsBusy(last) ? ErrorReason.DiskBusy : ErrorReason.None,
        };

    private sealed record StripeRead(long At, int Length, long End, IReadOnlyCollection<int> Wanted);

    /// <summary>The result of reading from one source. <c>Failure</c> is null on success.</summary>
    private sealed record SourceResult(StripeSource Source, Exception? Failure);
}
