using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Reads the older data of a fill from the filesystems that have it, in steps that begin at a block.</summary>
internal sealed class FillSources(IFilesystemGate gate, IPeers peers)
{
    /// <param name="stripe">The index of the stripe to read or compute, or null for a replica.</param>
    /// <returns>The steps, each valid until the next, with the holes that the sources report.</returns>
    public IAsyncEnumerable<(ReadOnlyMemory<byte> Bytes, BlockHoles Holes)> ReadAsync(RestoreJob job, int? stripe) =>
        stripe is { } index ? ReadStripeAsync(job, index) : ReadReplicaAsync(job);

    private static IEnumerable<ChainGrant> PlacesOf(RestoreJob job) => (job.Grant with { Position = -1 }).Others;

    /// <remarks>
    /// The stripes may be of different versions. An update rewrites the same cells in all of them, so a cell that is
    /// computed from mixed versions is one that the log overwrites.
    /// </remarks>
    private async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> ReadStripeAsync(RestoreJob job, int index)
    {
        var layout = job.Grant.Capability.Content.Layout;
        using var set = new StripeSet(peers, gate, PlacesOf(job), layout, peers.Patience, (_, _) => { });
        await foreach (var stripes in StripeMaker.ComputeAsync(job, set, [index], isCopy: true))
            yield return (stripes[index], set.Holes);
    }

    private async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> ReadReplicaAsync(RestoreJob job)
    {
        var length = ChangingReplica.LengthOf(job.Grant.Capability.Content);
        var readers = PlacesOf(job).Select(place => new PeerReader(peers, place, length)).ToList();
        var step = new byte[Math.Min(length, Copier.StepBytes)];
        var holes = BlockHoles.None;
        try
        {
            for (var at = 0L; at < length; at += step.Length)
            {
                var bytes = step.AsMemory(0, (int)Math.Min(step.Length, length - at));
                try
                {
                    await readers[0].ReadAsync(bytes, at, length, job.Cancel);
                    holes = at == 0 ? readers[0].Metadata.Holes : holes;
                }
                catch (PeerFault)
                {
                    for (var done = 0; done < bytes.Length; done += BlockTable.UsualBlockSize)
                    {
                        var block = bytes.Slice(done, Math.Min(BlockTable.UsualBlockSize, bytes.Length - done));
                        await ReadAnywhereAsync(readers, block, at + done, job.Cancel);
                    }
                }
                yield return (bytes, holes);
            }
        }
        finally
        {
            readers.ForEach(reader => reader.Dispose());
        }
    }

    /// <summary>Reads a block from the first source that has it intact, and moves those that fail to the end.</summary>
    private static async Task ReadAnywhereAsync(
        List<PeerReader> readers,
        Memory<byte> block,
        long at,
        CancellationToken cancel
    )
    {
        for (var tries = 1; ; tries++)
        {
            var reader = readers[0];
            reader.Dispose();
            try
            {
                await reader.ReadAsync(block, at, at + block.Length, cancel);
                return;
            }
            catch (PeerFault) when (tries < readers.Count)
            {
                reader.Dispose();
                readers.RemoveAt(0);
                readers.Add(reader);
            }
        }
    }
}
