using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads small ranges of an erasure-coded file from just the cells that hold them. Different stripes are read in
/// parallel. Not thread-safe.
/// </summary>
/// <param name="first">The set for the first stripe of each read. It belongs to the caller.</param>
/// <param name="createSet">Creates a set for each further stripe, because a set runs one read at a time.</param>
internal sealed class CellReader(StripeGeometry geometry, StripeSet first, Func<StripeSet> createSet) : IDisposable
{
    private readonly List<StripeSet> _sets = [first];

    public Task ReadAsync(IEnumerable<ReadTarget> ranges, CancellationToken cancel)
    {
        var stripes = ranges.SelectMany(Split).GroupBy(cell => cell.Stripe, cell => cell.Part).ToList();
        while (_sets.Count < stripes.Count)
            _sets.Add(createSet());
        return Task.WhenAll(stripes.Zip(_sets, (parts, set) => ReadStripeAsync(set, parts.Key, parts, cancel)));
    }

    public void Dispose()
    {
        foreach (var set in _sets.Skip(1))
            set.Dispose();
    }

    private static async Task ReadStripeAsync(
        StripeSet set,
        int stripe,
        IEnumerable<ReadTarget> parts,
        CancellationToken cancel
    )
    {
        foreach (var part in parts.OrderBy(part => part.At))
        {
            var stripes = await set.ReadAsync(part.At, part.Into.Length, part.End, [stripe], cancel);
            stripes[stripe].CopyTo(part.Into);
        }
    }

    /// <summary>Splits a range of the file into one part per cell, with offsets in the stripes.</summary>
    private IEnumerable<(int Stripe, ReadTarget Part)> Split(ReadTarget range)
    {
        for (var done = 0; done < range.Into.Length; )
        {
            var (stripe, at, rest) = geometry.Locate(range.At + done);
            var length = Math.Min(rest, range.Into.Length - done);
            yield return (stripe, new ReadTarget(at, range.Into.Slice(done, length)));
            done += length;
        }
    }
}
