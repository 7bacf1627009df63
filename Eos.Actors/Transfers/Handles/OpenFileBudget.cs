using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Limits the descriptors and memory of a node's open files across all endpoints. One user may take three quarters of
/// each and one client half, so that others are still served. Thread-safe.
/// </summary>
internal sealed class OpenFileBudget(long maxDescriptors, long maxBytes)
{
    /// <summary>The base memory cost of an open file, in bytes.</summary>
    private const long BaseBytesPerFile = 32 << 10;

    /// <summary>The number of cells per stripe held in memory.</summary>
    private const long BufferedCellsPerStripe = 8;

    private readonly Dictionary<object, (long Descriptors, long Bytes)> _taken = [];

    /// <summary>The process budget: a third of its descriptors and a quarter of its memory.</summary>
    public static OpenFileBudget OfProcess { get; } = new(ProcessLimits.OpenFiles / 3, ProcessLimits.Memory / 4);

    /// <summary>Reserves resources for an open file until the result is disposed.</summary>
    /// <param name="capability">Null if it is malformed; the open is then rejected later.</param>
    /// <param name="buffers">The bytes that the endpoint buffers for the file.</param>
    /// <param name="pins">Whether a reader pins the stripes, costing a connection and a block each.</param>
    /// <exception cref="EosException">
    /// EDQUOT at the client's limit; otherwise ENOMEM, which makes XRootD clients try another server.
    /// </exception>
    public IDisposable Take(Capability? capability, object client, long buffers = 0, bool pins = false)
    {
        // Writers and stripe readers have connections to the other locations.
        var isAlone = capability is null or { Operation: CapabilityOperation.Read, Content.Layout.IsCoded: false };
        var links = isAlone ? 0 : capability!.Places.Length;
        var cells = capability is { Content.Layout.IsCoded: true, HasDraft: false }
            ? links * BufferedCellsPerStripe
            : 0;
        var pinned = pins && capability is not null && ReaderPins.AreNeededFor(capability) ? links : 0;
        var bytes =
            BaseBytesPerFile + buffers + (cells * StripeGeometry.CellSize) + (pinned * BlockTable.UsualBlockSize);
        return Take(capability?.Grant.Uid ?? 0, client, links + pinned + 1, bytes);
    }

    /// <inheritdoc cref="Take(Capability?, object, long, bool)"/>
    public IDisposable Take(uint uid, object client, int descriptors, long bytes)
    {
        (object Key, double Part, string Who, Errno Why)[] shares =
        [
            (client, 0.5, "this client", Errno.QuotaExceeded),
            (uid, 0.75, $"user {uid}", Errno.OutOfMemory),
            (this, 1, "this node", Errno.OutOfMemory),
        ];
        lock (_taken)
        {
            foreach (var (key, part, who, why) in shares)
            {
                var taken = _taken.GetValueOrDefault(key);
                if (taken.Descriptors + descriptors > maxDescriptors * part)
                    throw TooMany(why, $"{who} may have {(long)(maxDescriptors * part)} file descriptors");
                if (taken.Bytes + bytes > maxBytes * part)
                    throw TooMany(
                        why,
                        $"the open files of {who} may take {(long)(maxBytes * part) >> 20} MiB of memory"
                    );
            }
            Add([client, uid, this], descriptors, bytes);
        }
        return new Share(() => Add([client, uid, this], -descriptors, -bytes));
    }

    private static EosException TooMany(Errno why, string limit) => new(why, $"too many open files: {limit}");

    private void Add(object[] keys, int descriptors, long bytes)
    {
        lock (_taken)
            foreach (var key in keys)
            {
                var taken = _taken.GetValueOrDefault(key);
                if ((_taken[key] = (taken.Descriptors + descriptors, taken.Bytes + bytes)) == default)
                    _taken.Remove(key);
            }
    }

    private sealed class Share(Action giveBack) : IDisposable
    {
        private Action? _giveBack = giveBack;

        public void Dispose() => Interlocked.Exchange(ref _giveBack, null)?.Invoke();
    }
}
