using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>A repair source that reads local data whose replica record is lost. The repair verifies it.</summary>
internal sealed class BareBytes(IByteSource file, Instant modified) : IPeerBytes
{
    private long _at;

    public Instant Modified => modified;

    public int? Stripe => null;

    public ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        var read = DiskFault.Guard(() => file.Read(into.Span, _at));
        _at += read;
        return new(read);
    }

    public void Dispose() => file.Dispose();
}
