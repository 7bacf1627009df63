using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// The stripes of one file, read from as many places as it takes: those that are asked for where their places are
/// known, else any K. A place that fails is replaced by another one, and so is one that is slow; what is missing is
/// computed. Whoever was slow or failed is asked last from then on. A part that fewer than K places have whole is read
/// cell by cell, each from any K. Not thread-safe.
/// </summary>
internal sealed class StripeSet : IDisposable
{
    private readonly ErasureCode _code;
    private readonly TimeSpan _timeout;
    private readonly Action<ChainGrant, Exception> _failed;
    private readonly List<StripeSource> _sources;
    private readonly HashSet<int> _late = [];
    private readonly Memory<byte>[] _stripes;
    private readonly byte[][] _computed;

    /// <param name="places">Where stripes are, the best first.</param>
    /// <param name="timeout">A place that takes longer counts as slow.</param>
    /// <param name="failed">Is told of each place that could not give its stripe.</param>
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
        _failed = failed;
        _sources = [.. places.Select(place => new StripeSource(peers, gate, place))];
        _stripes = new Memory<byte>[_code.Total];
        _computed = [.. _stripes.Select(_ => Array.Empty<byte>())];
    }

    /// <summary>The modification time that a place has of the file; known after the first read.</summary>
    public Instant Modified { get; private set; }

    /// <summary>The holes that a place has named so far. A hole in one stripe is zeros in all of them.</summary>
    public BlockHoles Holes { get; private set; } = BlockHoles.None;

    /// <summary>The stripe on this server's disk is open.</summary>
    public bool ReadsOwn => _sources.Any(source => source.IsOpenHere);

    /// <summary>The same part of several stripes, by index; valid until the next call.</summary>
    /// <param name="wanted">The stripes that are needed.</param>
    /// <exception cref="EosException">EIO: fewer than K places could give a cell. ESTALE: it was changed.</exception>
    public async Task<IReadOnlyList<Memory<byte>>> ReadAsync(
        long at,
        int length,
        IReadOnlyCollection<int> wanted,
        CancellationToken cancel
    )
    {
        try
        {
            return Complete(await GatherAsync(new ByteSpan(at, length), wanted, readsOn: true, cancel), wanted, length);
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

    /// <summary>Asks all places again: damage may lie in other cells, or a connection has rested too long.</summary>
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
            var found = await GatherAsync(new ByteSpan(at + done, cell), wanted, readsOn: false, cancel);
            var cells = Complete(found, wanted, cell);
            foreach (var index in wanted)
                cells[index].CopyTo(stripes[index][done..]);
        }
        return stripes;
    }

    /// <summary>What was found, and what is wanted beside it computed.</summary>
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

    /// <summary>Sources that have read the part: of all that is wanted, or K of them.</summary>
    private async Task<SortedDictionary<int, StripeSource>> GatherAsync(
        ByteSpan part,
        IReadOnlyCollection<int> wanted,
        bool readsOn,
        CancellationToken cancel
    )
    {
        var found = new SortedDictionary<int, StripeSource>();
        var running = new List<Task<Answer>>();
        var waiting = new Queue<StripeSource>(Prefer(wanted, out var enough));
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
                    running.Add(AskAsync(next, part, readsOn, ended.Token));
                }
                if (running.Count == 0)
                    throw TooFew(found.Count, last);

                var timeout = waiting.Count > 0 ? _timeout : Timeout.InfiniteTimeSpan;
                var ready = await FirstAsync(running, timeout, cancel);
                if (ready is not null)
                {
                    running.Remove(ready);
                    var (source, failure) = await ready;
                    asked.Remove(source);
                    last = IsStale(last) ? last : failure ?? last;
                    if (failure is not null)
                        AskLast(source, source);
                    else
                        found.TryAdd(source.Index, source);
                }
                if (ready is null || last is not null)
                    enough = _code.Data; // what does not come is computed
                slow = ready is null ? running.Count : Math.Min(slow, running.Count);
            }
            return found;
        }
        finally
        {
            await ended.CancelAsync();
            foreach (var source in asked)
                AskLast(source, source.Fresh());
            foreach (var late in running)
                _ = CloseAsync(late);
        }
    }

    private async Task<Answer> AskAsync(StripeSource source, ByteSpan part, bool readsOn, CancellationToken cancel)
    {
        try
        {
            await source.ReadAsync(part.First, (int)part.Length, readsOn, cancel);
            return new Answer(source, null);
        }
        catch (Exception failure) when (failure is DiskFault or PeerFault or EosException)
        {
            if (!cancel.IsCancellationRequested)
                _failed(source.Place, failure);
            return new Answer(source, failure);
        }
    }

    /// <summary>Nobody waits for it any more; a read that is cancelled closes its source itself.</summary>
    private static async Task CloseAsync(Task<Answer> late)
    {
        await late.WhenEndedAsync();
        if (late.IsCompletedSuccessfully)
            (await late).Source.Dispose();
    }

    /// <summary>
    /// The order in which places are asked: those of the stripes that are wanted, if all are known and none of them was
    /// late or failed, then the others.
    /// </summary>
    /// <param name="enough">How many must answer.</param>
    private IEnumerable<StripeSource> Prefer(IReadOnlyCollection<int> wanted, out int enough)
    {
        var direct = _sources
            .Where(source => wanted.Contains(source.Index) && !_late.Contains(source.Place.Position))
            .DistinctBy(source => source.Index)
            .ToList();
        var isKnown = direct.Count == wanted.Count;
        enough = isKnown ? wanted.Count : _code.Data;
        return isKnown ? direct.Concat(_sources.Except(direct)) : _sources;
    }

    private void AskLast(StripeSource source, StripeSource instead)
    {
        _late.Add(source.Place.Position);
        _sources.Remove(source);
        _sources.Add(instead);
    }

    /// <summary>The first that has ended; null: none has in this time.</summary>
    private static async Task<Task<Answer>?> FirstAsync(
        IReadOnlyCollection<Task<Answer>> running,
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

    private EosException TooFew(int found, Exception? last) =>
        new(
            IsStale(last) ? Errno.Stale : Errno.InputOutput,
            $"{found} of the {_code.Data} stripes that it takes can be read: {last?.Message ?? "there are no more"}"
        );

    /// <summary>A source that was asked. Failure null: it has read the part.</summary>
    private sealed record Answer(StripeSource Source, Exception? Failure);
}
