using System.Collections.Immutable;
using System.ComponentModel;
using System.Runtime.InteropServices;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// The deterministic state machine that every member runs. The same entries at the same indexes and log times produce
/// the same rows, replies and digest on all members. Not thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class KvMachine
{
    /// <summary>Replies up to this size may exceed the budget, because they report a write's result.</summary>
    private const int SmallReply = 256;

    private readonly IKvStore _store;
    private readonly DigestTrackingStore _rows;
    private readonly UserSpace _user;
    private readonly SystemSpace _system;

    /// <summary>Resumes from the store's last applied entry.</summary>
    public KvMachine(IKvStore store)
    {
        _store = store;
        _rows = new DigestTrackingStore(store);
        _user = new UserSpace(new KeySpace(_rows, KeySpace.User));
        _system = new SystemSpace(new KeySpace(_rows, KeySpace.System));
    }

    /// <summary>The last applied entry and the digest of all rows.</summary>
    public KvMark Mark => _store.Mark;

    /// <summary>The storage format of the instance, or 0 until a node has set it.</summary>
    internal int Format => _system.Format;

    /// <summary>Applies an entry and commits it with its log position.</summary>
    /// <param name="index">Must exceed all earlier indexes. Indexes without commands may be skipped.</param>
    /// <param name="logTime">
    /// The entry's log time. If it is earlier than the previous one, that is used instead.
    /// </param>
    public Outcome Apply(LogIndex index, TimeSpan logTime, IEntry entry)
    {
        if (index <= Mark.Applied)
            throw new InvalidOperationException($"entry {index} is not after the last applied entry {Mark.Applied}");
        var time = logTime > Mark.LogTime ? logTime : Mark.LogTime;
        _user.Begin(Milliseconds(time));
        var at = new Moment(index, time);
        var outcome = entry is Once once ? _system.Once(once, at, inner => Run(inner, at)) : Run(entry, at);
        _store.Commit(new KvMark(index, time, _rows.Digest));
        return outcome;
    }

    /// <summary>Answers a query from the current state.</summary>
    /// <param name="logTime">The estimated current log time, used for the remaining time of leases.</param>
    /// <param name="room">Limits the replies to data commands; see <see cref="KvReading"/>.</param>
    public IAnswer Answer(IQuestion question, TimeSpan logTime, IReplyRoom? room = null)
    {
        var now = logTime > Mark.LogTime ? logTime : Mark.LogTime;
        if (question is not UserReads reads)
            return _system.Answer(question, now);
        _user.BeginRead(Milliseconds(Mark.LogTime), Milliseconds(now));
        return room is null ? Run(reads.Requests, Access.Read) : Run(reads.Requests, room);
    }

    private Outcome Run(IEntry entry, Moment at) =>
        entry switch
        {
            UserCommands x => new Outcome(Run(x.Requests, Access.Write), _user.Publications()),
            ClearKeys x => new Outcome(
                new Replies([
                    Reply.BulkOrNil(KeyRemoval.Remove(_user.Rows, x.From, new DeletionBudget(x.Rows, x.Bytes))),
                ]),
                []
            ),
            _ => new Outcome(_system.Apply(entry, at), []),
        };

    private Replies Run(ImmutableArray<Request> requests, Access access)
    {
        var replies = new Reply[requests.Length];
        var room = (long)KvLimits.MaxReplies;
        for (var i = 0; i < replies.Length; i++)
        {
            _user.ReplyBudget = room;
            var reply = CommandTable.Run(_user, requests[i], access);
            if (reply.Size is > SmallReply and var size && size > room)
                reply = UserSpace.TooLarge;
            room -= reply.Size;
            replies[i] = reply;
        }
        return new Replies(ImmutableCollectionsMarshal.AsImmutableArray(replies));
    }

    /// <summary>Runs read commands in order, for as long as their replies fit in the budget.</summary>
    private Replies Run(ImmutableArray<Request> requests, IReplyRoom room)
    {
        var replies = new Reply[requests.Length];
        var count = 0;
        var max = room.Open();
        var taken = 0L;
        for (; count < replies.Length; count++)
        {
            _user.ReplyBudget = max - taken;
            var reply =
                _user.ReplyBudget > 0 ? CommandTable.Run(_user, requests[count], Access.Read) : UserSpace.TooLarge;
            if (ReferenceEquals(reply, UserSpace.TooLarge) || reply.Size > max - taken)
                break;
            taken += reply.Size;
            replies[count] = reply;
        }
        room.Take(taken);
        return new Replies(
            count == replies.Length
                ? ImmutableCollectionsMarshal.AsImmutableArray(replies)
                : ImmutableArray.Create(replies, 0, count)
        );
    }

    private static ulong Milliseconds(TimeSpan time) => (ulong)(time.Ticks / TimeSpan.TicksPerMillisecond);
}
