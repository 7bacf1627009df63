using Eos.Kernel;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Deduplicates retried log entries. Each result is kept until its client acknowledges it, or for ten minutes of log
/// time. The client's floor then rises above that operation number, and a retry gets <c>NotKept</c>. A session without
/// results is removed after another ten minutes.
/// </summary>
/// <remarks>
/// Each result row carries the client's AnsweredBelow, so the floor is the max of those values and the one in the
/// session row. Expiry is checked when scheduled, not on every entry. A session is loaded from its rows on first use.
/// </remarks>
internal sealed class Sessions(KeySpace rows)
{
    public const int MaxKept = 1_024;
    public const int MaxOutcome = 64 << 10;
    public static readonly TimeSpan ResultLifetime = TimeSpan.FromMinutes(10);

    private const int HeaderLength = 16;
    private readonly Dictionary<Guid, Session> _sessions = [];
    private TimeSpan? _nextExpiryCheck = TimeSpan.MinValue;

    private sealed class Session
    {
        /// <summary>The floor: lower operation numbers without a stored result are never run.</summary>
        public ulong Floor { get; set; }

        /// <summary>The log time at which each stored result was created, by operation number.</summary>
        public SortedDictionary<ulong, TimeSpan> ResultTimes { get; } = [];
    }

    /// <summary>Runs the entry unless it is a duplicate.</summary>
    public Outcome Run(Once entry, Moment at, Func<IEntry, Outcome> run)
    {
        Expire(at.Now);
        var client = entry.Op.Client;
        var number = entry.Op.Number;
        var session = Find(client);
        if (session is not null && session.ResultTimes.ContainsKey(number))
            return new Outcome(
                KvWire.DecodeAnswer(rows.Get(SystemKeys.Outcome(client, number))!.Value[HeaderLength..]),
                []
            );
        if (entry.Entry is Once)
            return Reject(Errno.Invalid, "an entry that happens once can't hold another");
        if (session is not null && number < session.Floor)
            return new Outcome(NotKept.Instance, []);
        var below = Math.Max(session?.Floor ?? 0, Math.Min(entry.AnsweredBelow, number));
        var over = session is null ? [] : session.ResultTimes.Keys.TakeWhile(n => n < below).ToArray();
        if (session?.ResultTimes.Count - over.Length >= MaxKept)
            return Reject(
                Errno.TryAgain,
                $"client {client:n} has {MaxKept} outcomes that it does not say to have seen"
            );
        session ??= Open(client, at.Now);
        foreach (var n in over)
            RemoveResult(client, session, n);
        var outcome = run(entry.Entry);
        // The stored answer is part of the digest, error texts included. If a text is reworded, members of different
        // releases, or a replay of an old log, compute different digests.
        var answer = KvWire.Encode(outcome.Answer);
        if (answer.Length > MaxOutcome)
            answer = KvWire.Encode((IAnswer)NotKept.Instance);
        rows.Add(
            SystemKeys.Outcome(client, number),
            [.. SystemKeys.Time(at.Now), .. Keys.Number(below), .. answer.Span]
        );
        session.ResultTimes.Add(number, at.Now);
        session.Floor = below;
        return outcome;
    }

    /// <summary>Expires the results and sessions whose scheduled check is due.</summary>
    private void Expire(TimeSpan now)
    {
        if (_nextExpiryCheck is not { } due || due > now)
            return;
        foreach (
            var row in rows.Under(SystemKeys.ExpiryChecks)
                .TakeWhile(row => SystemKeys.Time(row.Key.Span) <= now.Ticks)
                .ToList()
        )
        {
            rows.Delete([.. SystemKeys.ExpiryChecks, .. row.Key.Span]);
            Expire(new Guid(row.Key.Span[8..], bigEndian: true), now);
        }
        _nextExpiryCheck = rows.Under(SystemKeys.ExpiryChecks)
            .Select(row => (TimeSpan?)new TimeSpan(SystemKeys.Time(row.Key.Span)))
            .FirstOrDefault();
    }

    private void Expire(Guid client, TimeSpan now)
    {
        var session = Find(client)!;
        if (session.ResultTimes.Count == 0)
        {
            rows.Delete(SystemKeys.Session(client));
            _sessions.Remove(client);
            return;
        }
        var over = session
            .ResultTimes.Where(kept => kept.Value + ResultLifetime <= now)
            .Select(kept => kept.Key)
            .ToArray();
        if (over.Length > 0)
        {
            session.Floor = Math.Max(session.Floor, over[^1] + 1);
            rows.Put(SystemKeys.Session(client), Keys.Number(session.Floor));
            foreach (var number in over)
                RemoveResult(client, session, number);
        }
        Schedule(client, (session.ResultTimes.Count == 0 ? now : session.ResultTimes.Values.Min()) + ResultLifetime);
    }

    private Session? Find(Guid client)
    {
        if (_sessions.TryGetValue(client, out var session))
            return session;
        if (rows.Get(SystemKeys.Session(client)) is not { } floor)
            return null;
        session = new Session { Floor = Keys.Number(floor.Span) };
        foreach (var row in rows.Under(SystemKeys.Outcomes(client)))
        {
            session.ResultTimes.Add(Keys.Number(row.Key.Span), new TimeSpan(SystemKeys.Time(row.Value.Span)));
            session.Floor = Math.Max(session.Floor, Keys.Number(row.Value.Span[8..]));
        }
        return _sessions[client] = session;
    }

    private Session Open(Guid client, TimeSpan now)
    {
        rows.Put(SystemKeys.Session(client), Keys.Number(0UL));
        Schedule(client, now + ResultLifetime);
        return _sessions[client] = new Session();
    }

    private void Schedule(Guid client, TimeSpan at)
    {
        rows.Put(SystemKeys.ExpiryCheck(at, client), default);
        if (_nextExpiryCheck is null || at < _nextExpiryCheck)
            _nextExpiryCheck = at;
    }

    private void RemoveResult(Guid client, Session session, ulong number)
    {
        rows.Delete(SystemKeys.Outcome(client, number));
        session.ResultTimes.Remove(number);
    }

    private static Outcome Reject(Errno why, string text) => new(new Refused(why, text), []);
}
