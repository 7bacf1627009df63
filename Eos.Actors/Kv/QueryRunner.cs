using System.Diagnostics;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>Queries that wait for the same log index; see <see cref="IStateMachine.Read"/>.</summary>
internal sealed record QueuedQuery(
    LogIndex At,
    TimeSpan LogTime,
    IReadOnlyList<IReading> Readings,
    Func<bool> Current,
    Action<IReadOnlyList<IReading>> Stale
);

/// <summary>
/// Answers queries whose log index is applied. They run on reading threads, so that they wait for the disk in parallel
/// and delay no entry.
/// </summary>
/// <param name="requeue">Receives a query whose state file was closed before it ran.</param>
/// <param name="failed">Receives an exception from a reading thread.</param>
internal sealed class QueryRunner(Action<QueuedQuery> requeue, Action<Exception> failed) : IDisposable
{
    private readonly StateWorker _readers = new(failed, "kv-reader", StateViews.MaxReaders);

    /// <summary>Call it on the applying thread, between two batches.</summary>
    public void Run(QueuedQuery query, KvMachine machine, StateViews views)
    {
        List<IReading> inline = [];
        foreach (var reading in query.Readings)
        {
            if (RunsInline(((KvReading)reading).Question))
                inline.Add(reading);
            else
                _readers.Run(() => Read(query with { Readings = [reading] }, views));
        }
        if (inline.Count == 0)
            return;

        var answers = inline.ConvertAll(reading => Answer(machine, reading, query.LogTime));
        Complete(query with { Readings = inline }, answers);
    }

    /// <summary>Waits for the running queries and discards the queued ones.</summary>
    public void Dispose() => _readers.Dispose();

    /// <summary>
    /// Leases show which nodes are alive, so they never queue behind other reads. Redis commands depend on their order,
    /// for reply budgets and scan cursors.
    /// </summary>
    private static bool RunsInline(IQuestion question) => question is LookAtLeases or UserReads;

    private static IAnswer Answer(KvMachine machine, IReading reading, TimeSpan logTime)
    {
        var asked = (KvReading)reading;
        return machine.Answer(asked.Question, logTime, asked.Room);
    }

    private void Read(QueuedQuery query, StateViews views)
    {
        var start = Stopwatch.GetTimestamp();

        // A machine caches facts about its rows, so each view gets its own.
        if (!views.TryRead(view => Answer(new KvMachine(view), query.Readings[0], query.LogTime), out var answer))
        {
            requeue(query);
            return;
        }
        KvMeter.CountRead(start);
        Complete(query, [answer]);
    }

    /// <summary>Sends the responses if this member was still the leader after they were computed.</summary>
    private static void Complete(QueuedQuery query, List<IAnswer> answers)
    {
        if (!query.Current())
        {
            query.Stale(query.Readings);
            return;
        }
        for (var i = 0; i < answers.Count; i++)
            query.Readings[i].Answered(answers[i]);
    }
}
