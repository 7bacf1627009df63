using System.ComponentModel;

namespace Eos.Operations;

/// <summary>
/// Computes order-independent checksums of index rows. Keys are hashed into buckets, which locates the differences
/// between two sets without storing either. Mutable, and comparable only within one process.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RowSums
{
    public const int Buckets = 4096;
    private readonly (ulong Count, ulong Sum)[] _buckets = new (ulong, ulong)[Buckets];

    public ulong Count { get; private set; }

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        ref var bucket = ref _buckets[BucketOf(key)];
        bucket = (bucket.Count + 1, unchecked(bucket.Sum + Hash(key, value)));
        Count++;
    }

    /// <summary>Returns the buckets in which the two sets differ.</summary>
    public IReadOnlySet<int> Differences(RowSums other) =>
        Enumerable.Range(0, Buckets).Where(b => _buckets[b] != other._buckets[b]).ToHashSet();

    public static int BucketOf(ReadOnlySpan<byte> key)
    {
        var hash = new HashCode();
        hash.AddBytes(key);
        return (int)((uint)hash.ToHashCode() % Buckets);
    }

    private static ulong Hash(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var low = new HashCode();
        var high = new HashCode();
        low.AddBytes(key);
        low.AddBytes(value);
        high.Add(1);
        high.AddBytes(value);
        high.AddBytes(key);
        return ((ulong)(uint)high.ToHashCode() << 32) | (uint)low.ToHashCode();
    }
}
