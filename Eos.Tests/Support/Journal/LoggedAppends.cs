using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.SystemProtocol;

namespace Eos.Tests.Support;

/// <summary>
/// Finds the journal commits in a Raft log. Tests count their own commits among these, because the log also grows with
/// time.
/// </summary>
internal static class LoggedAppends
{
    public static List<AppendJournal> In(IEnumerable<LogBatch> batches, LogIndex from)
    {
        var appends = new List<AppendJournal>();
        foreach (var batch in batches.Where(one => one.Kind is not (BatchKind.Marker or BatchKind.Membership)))
        {
            var rest = batch.Payload;
            for (var index = batch.First; EntryFrames.TryRead(ref rest, out var bytes); index = index.Next)
            {
                var entry = KvWire.DecodeEntry(bytes);
                if (index >= from && (entry is Once once ? once.Entry : entry) is AppendJournal append)
                    appends.Add(append);
            }
        }

        return appends;
    }

    /// <summary>Reads the journal commits from the log file of a stopped node.</summary>
    public static async Task<List<AppendJournal>> ReadAsync(string file)
    {
        var found = new TaskCompletionSource<RaftLogSlice>(TaskCreationOptions.RunContinuationsAsynchronously);
        var owner = RaftLogFile.OwnerOf(file, RaftLogs.LogSettings);
        using var log = RaftLog.Open(file, owner, create: false, RaftLogs.LogSettings, trouble =>
        {
            if (trouble is not null)
                found.TrySetException(trouble);
        });
        var first = new LogIndex(1);
        log.Read(first, ulong.MaxValue, slice => found.TrySetResult(slice));
        return In((await found.Task.WaitAsync(Eventually.Timeout)).Batches, first);
    }
}
