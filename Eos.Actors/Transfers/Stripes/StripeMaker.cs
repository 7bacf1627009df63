using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Creates a stripe on this filesystem by copying it from the replaced location or computing it in chunks from other
/// stripes. A computed stripe is kept only if the file's checksum matches.
/// </summary>
internal sealed class StripeMaker(IFilesystemGate gate, IPeers peers)
{
    /// <summary>The number of bytes of each stripe that are held in memory at a time.</summary>
    private const int ChunkSize = 16 * StripeGeometry.CellSize;

    /// <summary>Creates the stripe and returns its record, which contains the stripe index.</summary>
    /// <param name="hasLeftover">
    /// Whether an earlier attempt left an intact local stripe. It is reused if its index is chosen, but does not affect
    /// the choice, since another filesystem may be creating the same one.
    /// </param>
    /// <exception cref="EosException">
    /// EAGAIN if the index cannot be determined yet, EEXIST if no stripe is missing, EIO if too few other stripes are
    /// readable or they do not match the file.
    /// </exception>
    public async Task<ReplicaRecord> MakeAsync(RestoreJob job, bool hasLeftover)
    {
        var capability = job.Grant.Capability;
        var others = job.Grant.Others.Where(place => place.Place.Fs != gate.Id).ToList();
        var found = await Task.WhenAll(others.Select(FindAsync));
        var lane = gate.Meter.Scheduler.For(capability);
        var (own, isUnread) = await lane.RunAsync(() => ReadOwnRecord(capability), job.Cancel);
        var ownIndex = own?.Stripe?.Index;
        var index = StripeRules.Choose(
            new StripeChoiceInput(capability.Content.Layout.Stripes, gate.Id, [.. found], hasLeftover ? null : ownIndex)
            {
                Replaces = job.Replaces,
                Ordinal = job.Ordinal,
                IsExistingLocation = capability.Locations.Contains(gate.Id),
                IsOwnUnreadable = isUnread,
            }
        );
        if (hasLeftover && ownIndex == index)
        {
            var kept = await lane.RunAsync(() => gate.Disk.FindRecord(capability.File), job.Cancel);
            if (kept?.Open != capability.Open)
                return own!;
        }
        if (own is not null && !capability.Locations.Contains(gate.Id) && (hasLeftover || ownIndex != index))
            await CheckOwnIsStrayAsync(capability);
        if (hasLeftover)
            await lane.RunAsync(() => gate.Disk.Discard(capability.File, capability.Open));

        var sources = others.Zip(found).Where(place => place.Second.Index is not null).Select(place => place.First);
        // The damaged local stripe is tried last. Its intact cells help where other stripes are damaged too.
        if (job.Grant.Position >= 0 && ownIndex == index && own?.Blocks is not null)
            sources = sources.Append(job.Grant);
        using var set = new StripeSet(peers, gate, sources, capability.Content.Layout, peers.Patience, (_, _) => { });
        var isCopy = found.Any(place => place.Index == index);
        return await StoreAsync(job, set, index, isCopy);
    }

    /// <summary>Yields the stripes in chunks, by index, then throws EIO if the file's checksum differs.</summary>
    /// <param name="isCopy">Whether to read only the existing stripes and skip the file's checksum.</param>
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
        for (var at = 0L; at < geometry.StripeLength; at += ChunkSize)
        {
            var length = (int)Math.Min(ChunkSize, geometry.StripeLength - at);
            var stripes = await set.ReadAsync(at, length, geometry.StripeLength, wanted, job.Cancel);
            foreach (var cell in isCopy ? [] : geometry.CellsIn(at, length))
                fileSum.Append(stripes[cell.Stripe].Span.Slice(cell.Offset, cell.Length));
            yield return stripes;
        }

        if (!isCopy && fileSum.FinishValue() is var sum && sum != content.Checksum)
            throw new EosException(
                Errno.InputOutput,
                $"the file reconstructed from the other stripes has checksum {sum.Hex}, but {content.Checksum.Hex} is expected"
            );
    }

    public static ReplicaRecord RecordOf(Capability file, int index, ulong length, Checksum sum, Instant modified) =>
        new(file.File, file.Directory, file.Open, length, sum, file.Content.Layout, modified, file.Grant.Uid)
        {
            Generation = file.Generation,
            Lineage = file.Lineage,
            Stripe = new StripeMark(index, StripeGeometry.Format),
            OfFile = (file.Content.Size ?? 0, file.Content.Checksum),
        };

    /// <summary>
    /// Confirms with the directory that the local stripe is not in use before overwriting it. The order may be older
    /// than that stripe, and both stripes would have the same open id, so they could not be distinguished later. After
    /// this query, the directory rejects earlier attach requests.
    /// </summary>
    private async Task CheckOwnIsStrayAsync(Capability c)
    {
        var question = new FstProtocol.WhoOwns(c.Directory, OpSource.Fresh().Next(), gate.Id, [new(c.File, c.Open)])
        {
            IsBeforeOverwrite = true,
        };
        if (await gate.AskDirectoryAsync(question) is not { Verdicts: [FstProtocol.Ownership.Unknown] })
            throw new EosException(
                Errno.TryAgain,
                "the filesystem holds another stripe of the file, which may be in use by now"
            );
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

    /// <summary>Queries which stripe another location holds.</summary>
    private async Task<StripeLocation> FindAsync(ChainGrant place)
    {
        try
        {
            return new StripeLocation(
                place.Place.Fs,
                await peers.FindStripeAsync(place, CancellationToken.None),
                false
            );
        }
        catch (PeerFault fault)
        {
            var isSilent = fault.Why is not (Errno.InputOutput or Errno.NoEntry);
            return new StripeLocation(place.Place.Fs, null, isSilent);
        }
    }

    /// <summary>Reads the record of the local stripe, even a broken one. It is null if missing or unreadable.</summary>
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
