using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads an erasure-coded file by assembling it from its stripes. Keeps a window of stripe groups in memory, which
/// grows during sequential reads. Not thread-safe.
/// </summary>
internal sealed class StripeReader : IFileBytes
{
    /// <summary>The max number of file bytes held in memory.</summary>
    private const long MaxWindow = 4 << 20;

    private readonly StripeSet _set;
    private readonly Capability _capability;
    private readonly StripeGeometry _geometry;
    private readonly Admission _from;
    private ReaderPins? _pins;
    private IReadOnlyList<Memory<byte>> _stripes = [];
    private long _start;
    private long _end;
    private long _stripesStart;

    /// <summary>Whether the local stripe was present when the file was opened.</summary>
    private bool _hadOwn;

    private StripeReader(StripeSet set, Admission from)
    {
        var capability = from.Grant.Capability;
        _from = from;
        _set = set;
        _capability = capability;
        _geometry = StripeGeometry.Of(capability.Content.Layout, capability.Content.Size ?? 0);
        Record = new ReplicaRecord(
            capability.File,
            capability.Directory,
            capability.Open,
            capability.Content.Size ?? 0,
            capability.Content.Checksum,
            capability.Content.Layout,
            capability.Modified ?? Instant.Epoch,
            capability.Grant.Uid
        )
        {
            Generation = capability.Generation,
        };
    }

    public ReplicaRecord Record { get; private set; }

    public long Length => _geometry.Size;

    public bool IsLocal => false;

    public bool ChecksBlocks => false;

    /// <summary>Opens the file and reads its first stripe group.</summary>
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
        var set = new StripeSet(
            peers,
            from.Gate,
            places,
            here.Capability.Content.Layout,
            settings.StripePatience,
            (place, failure) => ReportFailure(from.Gate, place, failure)
        );
        var reader = new StripeReader(set, from);
        try
        {
            if (reader.Length == 0)
                return reader;
            if (here.Pin is not null && ReaderPins.AreNeededFor(here.Capability))
                reader._pins = new ReaderPins(peers, from.Gate, places, settings.StripePatience);
            await reader.LoadAsync(0, (int)Math.Min(reader.Length, reader._geometry.GroupSize), cancel);
            await (reader._pins?.Ready ?? Task.CompletedTask);
            reader.Record = reader.Record with { Modified = set.Modified };
            reader._hadOwn = set.ReadsOwn;
            return reader;
        }
        catch
        {
            await reader.DisposeAsync();
            throw;
        }
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        try
        {
            if (at < _start || at >= _end)
                await LoadAsync(at, into.Length, cancel);
        }
        catch (EosException tooFew) when (tooFew.Why == Errno.InputOutput && _hadOwn && _from.IsGone())
        {
            throw new EosException(Errno.Stale, $"file {_capability.File} was replaced or removed since it was opened");
        }
        var done = 0;
        while (done < into.Length && at + done < _end)
            done += Copy(into.Span[done..], at + done);
        return done;
    }

    /// <summary>Always fails: every stripe matched its record, and there is no other source to switch to.</summary>
    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) => Task.FromException(failure);

    public void ReportMismatch(EosException failure) { }

    public EosException Broken(string why) =>
        new(Errno.InputOutput, $"the stripes of file {_capability.File} are broken: {why}");

    public ValueTask DisposeAsync()
    {
        _set.Dispose();
        return _pins?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    /// <summary>
    /// Loads the stripe groups that cover a range of the file. A sequential read doubles the previous window. A
    /// non-sequential read within one cell loads only that cell.
    /// </summary>
    private async Task LoadAsync(long at, int length, CancellationToken cancel)
    {
        var first = _geometry.GroupAt(at);
        var stripe = (int)((at - first.Start) / first.Cell);
        var cell = first.Start + (long)stripe * first.Cell;
        if (at != _end && at + length <= cell + first.Cell)
        {
            await ReadStripesAsync(first.At, first.Cell, [stripe], cancel);
            _start = cell;
            _end = Math.Min(cell + first.Cell, first.End);
            return;
        }

        var wanted = at == _end ? Math.Max(length, 2 * (_end - _start)) : length;
        var end = Math.Min(at + Math.Min(wanted, MaxWindow), _geometry.Size);
        var last = _geometry.GroupAt(end - 1);
        var bytes = (int)(last.At + last.Cell - first.At);
        await ReadStripesAsync(first.At, bytes, [.. Enumerable.Range(0, _geometry.Data)], cancel);
        _start = first.Start;
        _end = last.End;
    }

    private async Task ReadStripesAsync(long at, int length, int[] wanted, CancellationToken cancel)
    {
        _end = _start; // Leaves the window empty if the read fails.
        _stripes = await _set.ReadAsync(at, length, wanted, cancel);
        _stripesStart = at;
    }

    /// <summary>Copies data from the single cell that contains the given offset.</summary>
    private int Copy(Span<byte> into, long at)
    {
        var group = _geometry.GroupAt(at);
        var stripe = (int)((at - group.Start) / group.Cell);
        var offset = (int)((at - group.Start) % group.Cell);
        var length = (int)Math.Min(Math.Min(group.Cell - offset, group.End - at), into.Length);
        _stripes[stripe].Span.Slice((int)(group.At - _stripesStart) + offset, length).CopyTo(into);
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
