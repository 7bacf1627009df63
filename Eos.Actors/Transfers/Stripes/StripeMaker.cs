using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Makes a stripe of a file on this filesystem: copied, if the place that it takes over still has it, else computed
/// from others, part by part. Where the whole file passes by, its checksum is compared before anything is kept.
/// </summary>
internal sealed class StripeMaker(IFilesystemGate gate, IPeers peers)
{
    /// <summary>Bytes of each stripe that are in memory at a time.</summary>
    private const int PartSize = 4 * StripeGeometry.CellSize;

    /// <summary>Makes the stripe; its record says which it is.</summary>
    /// <param name="hasLeftover">A sound stripe of an earlier try lies here. It is used if it is the wanted one, but
    ///     has no say in the choice: another filesystem may be making the same.</param>
    /// <exception cref="EosException">EAGAIN: it can't be told yet which stripe is wanted. EEXIST: none is missing.
    ///     EIO: too few others can be read, or they do not give the file.</exception>
    public async Task<ReplicaRecord> MakeAsync(RestoreJob job, bool hasLeftover)
    {
        var capability = job.Grant.Capability;
        var others = job.Grant.Others.Where(place => place.Place.Fs != gate.Id).ToList();
        var found = await Task.WhenAll(others.Select(FindAsync));
        var (own, isUnread) = ReadOwnRecord(capability);
        var ownIndex = own?.Stripe?.Index;
        var index = StripeRules.Choose(
            new StripeQuestion(capability.Content.Layout.Stripes, gate.Id, [.. found], hasLeftover ? null : ownIndex)
            {
                Replaces = job.Replaces,
                Ordinal = job.Ordinal,
                IsPlace = capability.Locations.Contains(gate.Id),
                IsOwnUnread = isUnread,
            }
        );
        if (hasLeftover && ownIndex == index && gate.Disk.FindRecord(capability.File)?.Open != capability.Open)
            return own!;
        if (own is not null && !capability.Locations.Contains(gate.Id) && (hasLeftover || ownIndex != index))
            await CheckOwnIsStrayAsync(capability);
        if (hasLeftover)
            gate.Disk.Discard(capability.File, capability.Open);

        var sources = others.Zip(found).Where(place => place.Second.Index is not null).Select(place => place.First);
        // The damaged stripe here is asked last. Its intact cells count where others are damaged too.
        if (job.Grant.Position >= 0 && ownIndex == index && own?.Blocks is not null)
            sources = sources.Append(job.Grant);
        using var set = new StripeSet(peers, gate, sources, capability.Content.Layout, peers.Patience, (_, _) => { });
        var isCopy = found.Any(place => place.Index == index);
        return await StoreAsync(job, set, index, isCopy);
    }

    /// <summary>Gives the stripes part by part, by index. EIO after the last part: they are not the file's.</summary>
    /// <param name="isCopy">The stripes exist. Only they are read, so the file's checksum is not compared.</param>
    public static async IAsyncEnumerable<IReadOnlyList<Memory<byte>>> ComputeAsync(
        RestoreJob job,
        StripeSet set,
        IEnumerable<int> indexes,
        bool isCopy = false
    )
    {
        var content = job.Grant.Capability.Content;
        var geometry = StripeGeometry.Of(content.Layout, content.Size ?? 0);
        int[] wanted = [.. Enumerable.Range(0, isCopy ? 0 : geometry.Data).Union(indexes)];
        using var fileSum = ChecksumStream.Create(content.Checksum.Type);
        for (var at = 0L; at < geometry.StripeLength; at += PartSize)
        {
            var length = (int)Math.Min(PartSize, geometry.StripeLength - at);
            var stripes = await set.ReadAsync(at, length, wanted, job.Cancel);
            foreach (var cell in isCopy ? [] : geometry.CellsIn(at, length))
                fileSum.Append(stripes[cell.Stripe].Span.Slice(cell.Offset, cell.Length));
            yield return stripes;
        }

        if (!isCopy && fileSum.FinishValue() is var sum && sum != content.Checksum)
            throw new EosException(
                Errno.InputOutput,
                $"the other stripes give a file with checksum {sum.Hex}, it has {content.Checksum.Hex}"
            );
    }

    public static ReplicaRecord RecordOf(Capability file, int index, ulong length, Checksum sum, Instant modified) =>
        new(file.File, file.Directory, file.Open, length, sum, file.Content.Layout, modified, file.Grant.Uid)
        {
            Generation = file.Generation,
            Stripe = new StripeMark(index, StripeGeometry.Format),
            OfFile = (file.Content.Size ?? 0, file.Content.Checksum),
        };

    /// <summary>
    /// The order may be older than the stripe that lies here. Both stripes would have the same open, so nobody could
    /// tell later which of them the directory counts: it is asked before anything is written, and then accepts no
    /// earlier attachment any more.
    /// </summary>
    private async Task CheckOwnIsStrayAsync(Capability c)
    {
        var question = new FstProtocol.WhoOwns(c.Directory, OpSource.Fresh().Next(), gate.Id, [new(c.File, c.Open)])
        {
            IsBeforeOverwrite = true,
        };
        if (await gate.AskDirectoryAsync(question) is not { Verdicts: [FstProtocol.Ownership.Unknown] })
            throw new EosException(Errno.TryAgain, "it has another stripe, which the file may count by now");
    }

    private Task<ReplicaRecord> StoreAsync(RestoreJob job, StripeSet set, int index, bool isCopy)
    {
        var capability = job.Grant.Capability;
        var length = StripeGeometry.Of(capability.Content.Layout, capability.Content.Size ?? 0).StripeLength;
        return Copier.StoreAsync(gate, job, ((ulong)length, StripeMark.Checksum), PartsAsync(), (size, sum) =>
            RecordOf(capability, index, size, sum, size == 0 ? Instant.Epoch : set.Modified)
        );

        async IAsyncEnumerable<(ReadOnlyMemory<byte>, BlockHoles)> PartsAsync()
        {
            await foreach (var stripes in ComputeAsync(job, set, [index], isCopy))
                yield return (stripes[index], set.Holes);
        }
    }

    /// <summary>Which stripe another place has.</summary>
    private async Task<StripePlace> FindAsync(ChainGrant place)
    {
        try
        {
            return new StripePlace(place.Place.Fs, await peers.FindStripeAsync(place, CancellationToken.None), false);
        }
        catch (PeerFault fault)
        {
            var isSilent = fault.Why is not (Errno.InputOutput or Errno.NoEntry);
            return new StripePlace(place.Place.Fs, null, isSilent);
        }
    }

    /// <summary>The record of the stripe that lies here, broken or not; null: there is none.</summary>
    private (ReplicaRecord? Record, bool IsUnread) ReadOwnRecord(Capability capability)
    {
        try
        {
            using var stored = gate.Disk.Open(capability.File, capability.Open);
            return (stored.Record, false);
        }
        catch (DiskFault fault)
        {
            return (null, fault.Why != Errno.NoEntry);
        }
    }
}
