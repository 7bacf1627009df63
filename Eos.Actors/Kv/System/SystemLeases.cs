using System.Buffers.Binary;
using Eos.Kernel;
using Eos.Raft;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>A log entry's index, which is also the token of any lease it grants, and its log time.</summary>
internal readonly record struct Moment(LogIndex Index, TimeSpan Now);

/// <summary>
/// Manages leases in log time. Expiry depends only on a lease's row and the time: there is no cleanup, and an expired
/// row remains until the next holder overwrites it. A token is never granted twice.
/// </summary>
/// <remarks>
/// An expired node session is only suspended: its holder may renew it. Whoever takes one of its leases or roles ends it
/// in the same entry, so a node that renews its session still has all that it had.
/// </remarks>
/// <param name="format">Returns the storage format of the instance.</param>
internal sealed class SystemLeases(KeySpace rows, Func<int> format)
{
    public const string SessionPrefix = "node-session/";

    private static readonly byte[] Sessions = SystemKeys.Bytes(SessionPrefix);

    /// <summary>
    /// A lease row. A bound lease stores its session's name and token, and expires with that session.
    /// </summary>
    private readonly record struct LeaseRecord(
        ulong Token,
        TimeSpan Until,
        ulong SessionToken,
        ReadOnlyMemory<byte> Session,
        ReadOnlyMemory<byte> Holder
    )
    {
        public bool Bound => SessionToken != 0;

        public static LeaseRecord Parse(ReadOnlyMemory<byte> row)
        {
            var session = 26 + BinaryPrimitives.ReadUInt16BigEndian(row.Span[24..]);
            return new LeaseRecord(
                Keys.Number(row.Span),
                new TimeSpan((long)Keys.Number(row.Span[8..])),
                Keys.Number(row.Span[16..]),
                row[26..session],
                row[session..]
            );
        }

        public byte[] ToBytes()
        {
            var length = new byte[2];
            BinaryPrimitives.WriteUInt16BigEndian(length, (ushort)Session.Length);
            return
            [
                .. Keys.Number(Token),
                .. Keys.Number((ulong)Until.Ticks),
                .. Keys.Number(SessionToken),
                .. length,
                .. Session.Span,
                .. Holder.Span,
            ];
        }
    }

    public IAnswer Acquire(AcquireLease entry, Moment at) =>
        Acquire(entry, Current(SystemKeys.Bytes(entry.Name), at.Now), at);

    public IAnswer AcquireRole(AcquireRole entry, Moment at)
    {
        if (!HasSession(entry.Sessions, SystemKeys.Bytes(entry.Holder), at.Now))
            return new Refused(Errno.Stale, $"the session of '{entry.Holder}' is over");
        var held = Current(SystemKeys.Bytes(entry.Name), at.Now);
        if (held is { } current && !HasSession(entry.Sessions, current.Holder.Span, at.Now))
        {
            EndSession([.. SystemKeys.Bytes(entry.Sessions), .. current.Holder.Span]);
            held = null;
        }
        return Acquire(new AcquireLease(entry.Name, entry.Holder, entry.Duration), held, at);
    }

    public IAnswer Renew(RenewLease entry, Moment at)
    {
        var name = SystemKeys.Bytes(entry.Name);
        if (Find(name) is not { Bound: false } held || !Holds(name, entry.Token, at.Now))
            return new Refused(Errno.Stale, DescribeStaleFence(new Fence(entry.Name, entry.Token), at.Now));
        if (held.Until <= at.Now)
            ExtendSessions(held.Until - entry.Duration, at.Now + entry.Duration);
        return Extend(entry.Name, name, held, at.Now + entry.Duration);
    }

    /// <summary>Acquires a lease bound to a session. The same holder in the same session keeps its token.</summary>
    public IAnswer Bind(AcquireBound entry, Moment at)
    {
        var name = SystemKeys.Bytes(entry.Name);
        var holder = SystemKeys.Bytes(entry.Holder);
        var session = SystemKeys.Bytes(entry.Session.Lease);
        if (Current(session, at.Now) is not { } node || node.Token != entry.Session.Token)
            return new Refused(Errno.Stale, DescribeStaleFence(entry.Session, at.Now));
        if (node.Bound)
            return new Refused(Errno.Invalid, $"lease '{entry.Session.Lease}' is bound itself and can't bind others");
        if (Current(name, at.Now) is not { } held)
        {
            if (Find(name) is { } expired && SessionOf(expired) is not null)
                EndSession(expired.Session.Span);
            return Grant(
                entry.Name,
                name,
                new LeaseRecord(at.Index.Value, node.Until, entry.Session.Token, session, holder)
            );
        }
        var same =
            held.SessionToken == entry.Session.Token
            && held.Session.Span.SequenceEqual(session)
            && held.Holder.Span.SequenceEqual(holder);
        return same ? new LeaseGranted(entry.Name, held.Token, node.Until) : Busy(entry.Name, held, at.Now);
    }

    public IAnswer Release(ReleaseLease entry)
    {
        var name = SystemKeys.Bytes(entry.Name);
        if (Find(name) is { } held && held.Token == entry.Token)
            rows.Delete(SystemKeys.Lease(name));
        return Done.Instance;
    }

    public IAnswer List(LookAtLeases question, TimeSpan now) =>
        new Leases(
            [
                .. rows.Under([.. SystemKeys.Leases, .. SystemKeys.Bytes(question.Prefix)])
                    .Select(row =>
                    {
                        var held = LeaseRecord.Parse(row.Value);
                        return new LeaseRow(
                            question.Prefix + SystemKeys.Text(row.Key.Span),
                            SystemKeys.Text(held.Holder.Span),
                            held.Token,
                            ExpiryOf(held) - now
                        );
                    }),
            ],
            now
        );

    /// <summary>Checks whether the lease has this token, and is valid or suspended at the given log time.</summary>
    public bool Holds(ReadOnlySpan<byte> lease, ulong token, TimeSpan now)
    {
        if (Find(lease) is not { } held || held.Token != token)
            return false;
        if (ExpiryOf(held) > now)
            return true;
        return held.Bound ? SessionOf(held) is not null && CanResume(held.Session.Span) : CanResume(lease);
    }

    /// <summary>Returns the error text that explains why a fence may not write.</summary>
    public string DescribeStaleFence(Fence fence, TimeSpan now) =>
        Find(SystemKeys.Bytes(fence.Lease)) switch
        {
            null => $"lease '{fence.Lease}' is held by nobody, not under token {fence.Token}",
            { } held when held.Token != fence.Token =>
                $"lease '{fence.Lease}' has token {held.Token}, not {fence.Token}",
            { } held => $"lease '{fence.Lease}' under token {fence.Token} has been over for "
                + $"{(now - ExpiryOf(held)).TotalMilliseconds:0} ms",
        };

    private IAnswer Acquire(AcquireLease entry, LeaseRecord? current, Moment at)
    {
        var name = SystemKeys.Bytes(entry.Name);
        var holder = SystemKeys.Bytes(entry.Holder);
        if (current is not { } held)
            return Grant(
                entry.Name,
                name,
                new LeaseRecord(at.Index.Value, at.Now + entry.Duration, 0, default, holder)
            );
        return !held.Bound && held.Holder.Span.SequenceEqual(holder)
            ? Extend(entry.Name, name, held, at.Now + entry.Duration)
            : Busy(entry.Name, held, at.Now);
    }

    private bool HasSession(string sessions, ReadOnlySpan<byte> holder, TimeSpan now) =>
        Current([.. SystemKeys.Bytes(sessions), .. holder], now) is not null;

    private bool CanResume(ReadOnlySpan<byte> name) =>
        name.StartsWith(Sessions) && format() >= Levels.ResumedSessionsFormat;

    private void EndSession(ReadOnlySpan<byte> name)
    {
        if (CanResume(name))
            rows.Delete(SystemKeys.Lease(name));
    }

    /// <summary>
    /// Extends the sessions that were valid at a given time. What delayed one renewal may have delayed all, and the
    /// first node to recover would otherwise take over from the others.
    /// </summary>
    private void ExtendSessions(TimeSpan validAt, TimeSpan until)
    {
        foreach (var row in rows.Under([.. SystemKeys.Leases, .. Sessions]).ToList())
        {
            var session = LeaseRecord.Parse(row.Value);
            if (session.Until > validAt && session.Until < until)
                rows.Put(SystemKeys.Lease([.. Sessions, .. row.Key.Span]), (session with { Until = until }).ToBytes());
        }
    }

    private LeaseGranted Grant(string text, byte[] name, LeaseRecord held)
    {
        rows.Put(SystemKeys.Lease(name), held.ToBytes());
        return new LeaseGranted(text, held.Token, held.Until);
    }

    /// <summary>
    /// Extends a lease but never shortens it: renewals may be applied out of order, and the holder relies on each one.
    /// </summary>
    private LeaseGranted Extend(string text, byte[] name, LeaseRecord held, TimeSpan until) =>
        until > held.Until
            ? Grant(text, name, held with { Until = until })
            : new LeaseGranted(text, held.Token, held.Until);

    private LeaseHeld Busy(string name, LeaseRecord held, TimeSpan now) =>
        new(name, SystemKeys.Text(held.Holder.Span), held.Token, ExpiryOf(held) - now);

    private LeaseRecord? Find(ReadOnlySpan<byte> name) =>
        rows.Get(SystemKeys.Lease(name)) is { } row ? LeaseRecord.Parse(row) : null;

    private LeaseRecord? Current(ReadOnlySpan<byte> name, TimeSpan now) =>
        Find(name) is { } held && ExpiryOf(held) > now ? held : null;

    /// <summary>Returns the lease's expiry time, or zero if the session that it is bound to is gone.</summary>
    private TimeSpan ExpiryOf(LeaseRecord held) => held.Bound ? SessionOf(held)?.Until ?? TimeSpan.Zero : held.Until;

    /// <summary>Returns the session that a lease is bound to, expired or not, or null if there is none.</summary>
    private LeaseRecord? SessionOf(LeaseRecord held) =>
        held.Bound && Find(held.Session.Span) is { Bound: false } session && session.Token == held.SessionToken
            ? session
            : null;
}
