using System.Collections.Immutable;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>
/// The most recent state digests at log indexes that are multiples of the interval. One thread writes; any thread may
/// read.
/// </summary>
internal sealed class DigestRing(ulong interval)
{
    private const int Capacity = 64;

    private ImmutableQueue<(LogIndex Index, KvDigest Digest)> _known = [];
    private int _count;

    public void Record(LogIndex index, KvDigest digest)
    {
        if (index.Value % interval != 0)
            return;
        var next = _known.Enqueue((index, digest));
        if (++_count > Capacity)
        {
            next = next.Dequeue();
            _count = Capacity;
        }
        Volatile.Write(ref _known, next);
    }

    /// <summary>Discards the digests after the state has been replaced.</summary>
    public void Clear()
    {
        _count = 0;
        Volatile.Write(ref _known, []);
    }

    public string? At(LogIndex index)
    {
        foreach (var (at, digest) in Volatile.Read(ref _known))
            if (at == index)
                return digest.ToString();
        return null;
    }
}
