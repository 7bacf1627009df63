using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Asks the locations of a file which version they have: that of a capability, or a newer one.</summary>
internal static class VersionSearch
{
    /// <summary>Returns the record of one location without its block checksums, or null if it has none.</summary>
    public static async Task<ReplicaRecord?> DescribeAsync(Admission at, CancellationToken cancel)
    {
        // The reader of a snapshot may not learn anything about the live file.
        if (at.Grant.Capability.Snapshot is not null)
            return null;
        try
        {
            using var stored = await at.Lane.OpenAsync(() => LocalReplica.Open(at.Gate, at.Grant), cancel);
            return stored.Head with { Blocks = null, Update = null };
        }
        catch (Exception failure) when (failure is DiskFault or EosException)
        {
            return null;
        }
    }

    /// <summary>Asks all locations at once, and returns the records that have arrived when one is suitable.</summary>
    /// <returns>The suitable record is the last one. If there is none, all records are returned.</returns>
    public static async Task<List<ReplicaRecord>> CollectAsync(
        IPeers peers,
        Admission from,
        Func<ReplicaRecord, bool> isSuitable,
        CancellationToken cancel
    )
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        ended.CancelAfter(peers.Patience);
        var queries = Enumerable
            .Range(0, from.Grant.Capability.Places.Length)
            .Select(position => from.Grant with { Position = position, Pin = null })
            .Select(place => AskAsync(peers, new Admission(place, from.Gate), ended.Token));
        var records = new List<ReplicaRecord>();
        await foreach (var query in Task.WhenEach(queries))
        {
            if (await query is not { } record)
                continue;
            records.Add(record);
            if (isSuitable(record))
                break;
        }

        await ended.CancelAsync();
        cancel.ThrowIfCancellationRequested();
        return records;
    }

    /// <summary>Checks whether any location knows that the capability's version extends an older one.</summary>
    public static async Task<bool> ExtendsAsync(IPeers peers, Admission from, uint older, CancellationToken cancel)
    {
        // A location's version may be newer still. Its appends then cover the capability's version too.
        return older < from.Grant.Capability.Generation
            && (await CollectAsync(peers, from, Extends, cancel)).Exists(Extends);

        bool Extends(ReplicaRecord record) => record.Extends(older);
    }

    private static async Task<ReplicaRecord?> AskAsync(IPeers peers, Admission at, CancellationToken cancel)
    {
        try
        {
            return await (
                at.Grant.Place.Fs == at.Gate.Id ? DescribeAsync(at, cancel) : peers.DescribeAsync(at.Grant, cancel)
            );
        }
        catch (Exception failure) when (failure is PeerFault or OperationCanceledException)
        {
            return null;
        }
    }
}
