using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A repair source that reads local data whose replica record is lost. The repair verifies it.</summary>
internal sealed class BareBytes(IByteSource file, Instant modified, DiskLane lane) : IPeerBytes
{
    private long _at;

    public Instant Modified => modified;

    public int? Stripe => null;

    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        var read = await lane.RunAsync(() => DiskFault.Guard(() => file.Read(into.Span, _at)), cancel);
        _at += read;
        return read;
    }

    public void Dispose() => file.Dispose();
}
