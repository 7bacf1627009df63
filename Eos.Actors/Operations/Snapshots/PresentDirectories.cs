using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <param name="Epoch">The epoch of the latest snapshot before the departure.</param>
/// <param name="Order">The value of <see cref="UndoRow.Order"/>.</param>
internal sealed record StoredDeparture(ulong Epoch, ulong Order, Departure Value);

/// <summary>What has become of a directory.</summary>
/// <param name="Today">The directory's current record, or null if it has been removed.</param>
internal sealed record PresentDirectory(DirectoryId Id, DirectoryId Mark, DirectoryRecord? Today)
{
    /// <summary>The directory's departures, newest first, or null if they have not been read yet.</summary>
    public List<StoredDeparture>? Departures { get; set; }
}

/// <summary>Reads the present state of the directories that snapshots show, through the gateway's cache.</summary>
internal sealed class PresentDirectories(OperationFacts facts, IOperationContext context)
{
    private TreeSnapshotCache Cache => facts.Cache.Snapshots;

    public async ValueTask<PresentDirectory> ReadAsync(DirectoryId id) =>
        Cache.Find<PresentDirectory>(id, facts.Now)
        ?? Observe(id, await TreeSnapshotReader.LookupLiveAsync(new(id, ""), facts, context));

    /// <summary>Returns the state in a directory's reply, which replaces a cached one that differs.</summary>
    public PresentDirectory Observe(DirectoryId id, IReply? live)
    {
        var fresh = new PresentDirectory(
            id,
            TreeSnapshotReader.MarkOf(live),
            (live as Found)?.Self ?? (live as Page)?.Self
        );
        return Cache.Find<PresentDirectory>(id, facts.Now) is { } known && IsSame(known, fresh)
            ? known
            : Cache.Add(id, fresh, facts.Now + facts.Cache.TimeToLive);
    }

    public async ValueTask<List<StoredDeparture>> ReadDeparturesAsync(PresentDirectory directory) =>
        directory.Departures ??= await ReadDeparturesAsync(UndoKeys.DirectoryDepartures(directory.Mark, directory.Id));

    /// <summary>Reads the departures with a key prefix, newest first.</summary>
    public async Task<List<StoredDeparture>> ReadDeparturesAsync(byte[] prefix)
    {
        var departures = new List<StoredDeparture>();
        await foreach (var page in UndoPage.ReadAllAsync(context, prefix))
            departures.AddRange(
                from stored in page.Rows
                let row = UndoRow.Codec.Decode(stored.Value)
                select new StoredDeparture(
                    UndoKeys.EpochOf(stored.Key.Span),
                    row.Order,
                    Departure.Codec.Decode(row.Previous)
                )
            );

        // Within one commit, an entry's move out of a directory is its last change there.
        return [.. departures.OrderByDescending(one => (one.Order, one.Value.Target.Value))];
    }

    private static bool IsSame(PresentDirectory x, PresentDirectory y) =>
        (x.Mark, x.Today?.Parent) == (y.Mark, y.Today?.Parent)
        && (x.Today is null || UndoRules.HasSameSettings(x.Today, y.Today!));
}
