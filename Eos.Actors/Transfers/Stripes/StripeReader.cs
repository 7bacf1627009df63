using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads an erasure-coded file by assembling it from its stripes. Small ranges come from their cells alone. Larger ones
/// pass through a window of whole stripe groups, which grows during sequential reads. Not thread-safe.
/// </summary>
internal sealed class StripeReader : IFileBytes
{
    /// <summary>The max number of file bytes held in memory.</summary>
    private const long MaxWindow = 4 << 20;

    private readonly StripeSet _set;
    private readonly CellReader _cells;
    private readonly ReadPlan _plan = new();
    private readonly Capability _capability;
    private readonly StripeGeometry _geometry;
    private readonly Admission _from;
    private ReaderPins? _pins;
    private IReadOnlyList<Memory<byte>> _stripes = [];
    private long _start;
    private long _end;
    private long _stripesStart;

    /// <summary>The file offset up to which the stripes were requested for the window.</summary>
    private long _requestedEnd;

    /// <summary>Whether the local stripe was present when the file was opened.</summary>
    private bool _hadOwn;

    private StripeReader(Func<StripeSet> createSet, Admission from)
    {
        var capability = from.Grant.Capability;
        _from = from;
        _set = createSet();
        _capability = capability;
        _geometry = StripeGeometry.Of(capability.Content.Layout, capability.Content.Size ?? 0);
        _cells = new CellReader(_geometry, _set, createSet);
        Record = StoredBytesRules.RecordOf(capability, capability.Modified ?? Instant.Epoch);
    }

    public ReplicaRecord Record { get; private set; }

    public long Length => _geometry.Size;

    public bool IsLocal => false;

    public bool ChecksBlocks => false;

    /// <summary>Opens the file. A reader with a pin keeps its version from now on.</summary>
    /// <param name="refusal">The error that rules out the local stripe, or null to use that stripe.</param>
    public static async Task<StripeReader> OpenAsync(
        IPeers peers,
        TransferSettings settings,
        Admission from,
        EosException? refusal,
        CancellationToken cancel
    )
    {
        var here = from.Grant;
        var places = (refusal is null ? here.Others.Prepend(here) : here.Others).ToList();
        var reader = new StripeReader(
            () =>
                new StripeSet(
                    peers,
                    from.Gate,
                    places,
                    here.Capability.Content.Layout,
                    settings.StripePatience,
                    (place, failure) => ReportFailure(from.Gate, place, failure)
                ),
            from
        );
        try
        {
            if (reader.Length == 0)
                return reader;

            if (here.Pin is null)
            {
                await reader._set.OpenAsync(1, cancel);
            }
            else if (ReaderPins.AreNeededFor(here.Capability))
            {
                reader._pins = new ReaderPins(peers, from.Gate, places, settings.StripePatience);
                await reader._set.OpenAsync(reader._geometry.Data, cancel);
                await reader._pins.Ready;
            }
            else
            {
                await reader.LoadAsync(0, (int)reader.Length, reader.Length, cancel);
            }

            reader.Record = reader.Record with { Modified = reader._set.Modified };
            reader._hadOwn = reader._set.ReadsOwn;
            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    public void Expect(ByteSpan range) => _plan.Expect(range);

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        into = into[..(int)Math.Min(into.Length, Length - at)];
        var end = _plan.EndFor(at, into.Length, Length);
        if (!UsesWindow(at, end))
        {
            await ReadCellsAsync([new ReadTarget(at, into)], cancel);
            return into.Length;
        }

        if (at < _start || at >= _end)
            await DetectRemovalAsync(LoadAsync(at, into.Length, end, cancel));
        var done = 0;
        while (done < into.Length && at + done < _end)
            done += Copy(into.Span[done..], at + done);
        return done;
    }

    public async Task ReadVectorAsync(IReadOnlyList<ReadTarget> ranges, CancellationToken cancel)
    {
        var byWindow = ranges.ToLookup(range => range.Into.IsEmpty || UsesWindow(range.At, range.End));
        foreach (var range in byWindow[true])
            await ((IFileBytes)this).FillAsync(range, cancel);
        if (byWindow.Contains(false))
            await ReadCellsAsync(byWindow[false], cancel);
    }

    /// <summary>Always fails: every stripe matched its record, and there is no other source to switch to.</summary>
    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) => Task.FromException(failure);

    public void ReportMismatch(EosException failure) { }

    public EosException Broken(string why) =>
        new(Errno.InputOutput, $"the stripes of file {_capability.File} are broken: {why}");

    public ValueTask DisposeAsync()
    {
        _cells.Dispose();
        _set.Dispose();
        return _pins?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>Checks whether a range begins in or right after the window, or needs all data stripes.</summary>
    private bool UsesWindow(long at, long end) =>
        (at >= _start && at < _end) || (at == _end && at < _requestedEnd) || end - at >= _geometry.GroupAt(at).Length;

    private Task ReadCellsAsync(IEnumerable<ReadTarget> ranges, CancellationToken cancel)
    {
        ClearWindow();
        return DetectRemovalAsync(_cells.ReadAsync(ranges, cancel));
    }

    /// <summary>Loads the stripe groups that cover a range. A sequential read doubles the previous window.</summary>
    /// <param name="end">The file offset up to which data is worth requesting.</param>
    private async Task LoadAsync(long at, int length, long end, CancellationToken cancel)
    {
        var wanted = at == _end ? Math.Max(length, 2 * (_end - _start)) : length;
        var first = _geometry.GroupAt(at);
        var last = _geometry.GroupAt(Math.Min(at + Math.Min(wanted, MaxWindow), end) - 1);
        var lastRequested = _geometry.GroupAt(end - 1);

        ClearWindow();
        _stripes = await _set.ReadAsync(
            first.At,
            (int)(last.At + last.Cell - first.At),
            lastRequested.At + lastRequested.Cell,
            [.. Enumerable.Range(0, _geometry.Data)],
            cancel
        );
        _stripesStart = first.At;
        _start = first.Start;
        _end = last.End;
        _requestedEnd = lastRequested.End;
    }

    /// <summary>Empties the window before a read reuses its buffers.</summary>
    private void ClearWindow() => _start = _end = _requestedEnd = 0;

    /// <summary>Awaits a read, and turns its EIO into ESTALE if the file no longer exists.</summary>
    private async Task DetectRemovalAsync(Task read)
    {
        try
        {
            await read;
        }
        catch (EosException tooFew) when (tooFew.Why == Errno.InputOutput && _hadOwn)
        {
            if (!await _from.IsGoneAsync())
                throw;
            throw new EosException(Errno.Stale, $"file {_capability.File} was replaced or removed since it was opened");
        }
    }

    /// <summary>Copies data from the single cell that contains the given offset.</summary>
    private int Copy(Span<byte> into, long at)
    {
        var (stripe, inStripe, left) = _geometry.Locate(at);
        var length = Math.Min(left, into.Length);
        _stripes[stripe].Span.Slice((int)(inStripe - _stripesStart), length).CopyTo(into);
        return length;
    }

    /// <summary>Reports a missing or broken local stripe. Other servers report their own stripes.</summary>
    private static void ReportFailure(IFilesystemGate gate, ChainGrant place, Exception failure)
    {
        if (place.Place.Fs == gate.Id && failure is not DiskFault { Why: Errno.Stale or Errno.TryAgain })
            gate.FoundBad(
                place,
                failure is DiskFault { Why: Errno.NoEntry } ? ReplicaFault.Missing : ReplicaFault.Broken
            );
    }
}
