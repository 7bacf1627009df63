using System.Collections.Immutable;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Estimates the sizes of the metadata store's log entries.</summary>
internal static class KvEntryWire
{
    /// <summary>
    /// Estimates an entry's encoded size. For entries that can be large, the estimate is an upper bound, so that they
    /// are written without growing the buffer.
    /// </summary>
    public static int EstimateSize(IEntry entry) =>
        entry switch
        {
            UserCommands x => EstimateSize(x),
            AppendJournal x => 64
                + 3 * x.PersistenceId.Length
                + 3 * x.Fence.Lease.Length
                + EstimateSize(x.Events)
                + x.Index.Sum(i => 32 + 3 * i.Index.Length + i.Key.Length + i.Value.Length),
            PutSnapshot x => 96 + 3 * x.PersistenceId.Length + 3 * x.Fence.Lease.Length + x.Bytes.Length,
            PutPages x => 96
                + 3 * x.PersistenceId.Length
                + 3 * x.Fence.Lease.Length
                + x.Pages.Sum(p => 16 + p.Bytes.Length),
            ClearKeys x => 32 + x.From.Length,
            Once x => 48 + EstimateSize(x.Entry),
            _ => 128,
        };

    private static int EstimateSize(UserCommands entry)
    {
        var room = 16 + entry.Requests.Length;
        foreach (var request in entry.Requests)
            room += EstimateSize(request.Words);
        return room;
    }

    private static int EstimateSize(ImmutableArray<ReadOnlyMemory<byte>> args)
    {
        var room = 0;
        foreach (var arg in args)
            room += arg.Length + (arg.Length < 128 ? 1 : 5);
        return room;
    }
}
