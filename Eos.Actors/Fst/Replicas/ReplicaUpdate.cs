using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Fst;

/// <summary>
/// What an update changed of a replica, while its blocks still lie beside the older bytes. With both, the new bytes can
/// be read; moving the changed blocks into the older ones can be repeated.
/// </summary>
/// <param name="Basis">The open that wrote the older bytes.</param>
/// <param name="BasisEnd">From here on nothing of the older bytes counts.</param>
/// <param name="Runs">Blocks that were written: the first of a run, then how many, in order.</param>
public sealed record ReplicaUpdate(OpenId Basis, long BasisEnd, ImmutableArray<ulong> Runs)
{
    internal static readonly Shape<ReplicaUpdate> Codec = new(
        "replica-update",
        (v, w) =>
        {
            w.Value(1, KernelShapes.Open, v.Basis);
            w.UInt(2, (ulong)v.BasisEnd);
            w.UInts(3, v.Runs);
        },
        r => new ReplicaUpdate(r.Part(1, KernelShapes.Open), (long)r.UInt(2), r.UInts(3))
    );

    /// <summary>Blocks in order as runs.</summary>
    public static ImmutableArray<ulong> RunsOf(IEnumerable<long> blocks)
    {
        var runs = ImmutableArray.CreateBuilder<ulong>();
        foreach (var block in blocks)
        {
            if (runs.Count > 0 && runs[^2] + runs[^1] == (ulong)block)
                runs[^1]++;
            else
                runs.AddRange((ulong)block, 1);
        }
        return runs.ToImmutable();
    }

    /// <summary>The numbers of the blocks that were written.</summary>
    public IEnumerable<long> Written
    {
        get
        {
            for (var run = 0; run < Runs.Length; run += 2)
            for (var block = Runs[run]; block < Runs[run] + Runs[run + 1]; block++)
                yield return (long)block;
        }
    }

    /// <summary>Whether the bytes of the block are the update's.</summary>
    public bool Changes(long block, int blockSize) => block * blockSize >= BasisEnd || IsInRun((ulong)block);

    public bool Equals(ReplicaUpdate? other) =>
        other is not null && Basis == other.Basis && BasisEnd == other.BasisEnd && Runs.SequenceEqual(other.Runs);

    public override int GetHashCode() => HashCode.Combine(Basis, BasisEnd);

    private bool IsInRun(ulong block)
    {
        var (low, high) = (0, (Runs.Length / 2) - 1);
        while (low <= high)
        {
            var middle = (low + high) / 2;
            var first = Runs[2 * middle];
            if (block < first)
                high = middle - 1;
            else if (block >= first + Runs[(2 * middle) + 1])
                low = middle + 1;
            else
                return true;
        }
        return false;
    }
}
