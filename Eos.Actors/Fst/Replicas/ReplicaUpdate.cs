using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Describes an update whose blocks are still stored apart from the replica's older data. Reads combine the two, and
/// merging the changed blocks into the older data is idempotent.
/// </summary>
/// <param name="Basis">The open that wrote the older data.</param>
/// <param name="BasisEnd">The offset from which the older data is no longer valid.</param>
/// <param name="Runs">The written blocks, as ascending pairs of first block and block count.</param>
[Wire("replica-update")]
public sealed partial record ReplicaUpdate(
    [Field(1)] OpenId Basis,
    [Field(2, Signed = false)] long BasisEnd,
    [Field(3)] ImmutableArray<ulong> Runs
)
{
    /// <summary>Encodes ascending block numbers as pairs of first block and block count.</summary>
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

    /// <summary>Checks whether a block is read from the update instead of the older data.</summary>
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
