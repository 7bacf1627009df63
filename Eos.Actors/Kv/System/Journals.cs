using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// Stores the events of persistent actors. Each persistence id has one writer: the current holder of the lease that
/// claimed it last. Trimming never lowers a journal's highest sequence number.
/// </summary>
internal sealed class Journals(KeySpace rows, SystemLeases leases, Indexes indexes, SystemConfiguration configuration)
{
    private const int MaxPage = 16 << 20;

    /// <summary>A journal's header row: its highest and first sequence numbers, and its writer's fence.</summary>
    private readonly record struct JournalHeader(long Highest, long First, ulong Token, ReadOnlyMemory<byte> Lease)
    {
        public static readonly JournalHeader None = new(0, 1, 0, default);

        public static JournalHeader Parse(ReadOnlyMemory<byte> row) =>
            new((long)Keys.Number(row.Span), (long)Keys.Number(row.Span[8..]), Keys.Number(row.Span[16..]), row[24..]);

        public byte[] ToBytes()
        {
            var row = new byte[24 + Lease.Length];
            BinaryPrimitives.WriteInt64BigEndian(row, Highest);
            BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(8), First);
            BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(16), Token);
            Lease.CopyTo(row.AsMemory(24));
            return row;
        }
    }

    private bool InheritsClaims => configuration.Format >= Levels.InheritedClaimsFormat;

    public IAnswer Claim(ClaimJournal entry, Moment at)
    {
        var id = SystemKeys.Bytes(entry.PersistenceId);
        var lease = SystemKeys.Bytes(entry.Fence.Lease);
        if (!leases.Holds(lease, entry.Fence.Token, at.Now))
            return new Refused(Errno.Stale, leases.DescribeStaleFence(entry.Fence, at.Now));
        var end = Find(id) with { Token = entry.Fence.Token, Lease = lease };
        rows.Put(SystemKeys.Journal(id), end.ToBytes());
        return new Claimed(end.Highest);
    }

    public IAnswer Append(AppendJournal entry, Moment at)
    {
        var id = SystemKeys.Bytes(entry.PersistenceId);
        var end = Find(id);
        if (IsClaimedByAppending(end, at.Now))
            end = end with { Token = entry.Fence.Token, Lease = SystemKeys.Bytes(entry.Fence.Lease) };
        if (ValidateWriter(end, entry.PersistenceId, entry.Fence, at.Now) is { } refused)
            return refused;
        if (end.Highest != entry.ExpectedSequenceNr)
            return new Refused(
                Errno.Stale,
                $"journal '{entry.PersistenceId}' ends at {end.Highest}, not at {entry.ExpectedSequenceNr}"
            );
        if (indexes.Validate(entry.Index) is { } late)
            return late;

        var number = end.Highest;
        var key = SystemKeys.Event(id, 0);
        foreach (var bytes in entry.Events)
        {
            BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(key.Length - 8), ++number);
            rows.Add(key, bytes.Span);
        }
        if (number > end.Highest)
            rows.Put(SystemKeys.Journal(id), (end with { Highest = number }).ToBytes());
        if (!entry.Index.IsEmpty)
            indexes.Apply(id, entry.Index, at.Index);
        return Done.Instance;
    }

    public IAnswer Trim(TrimJournal entry, Moment at)
    {
        var id = SystemKeys.Bytes(entry.PersistenceId);
        var end = Find(id);
        if (ValidateWriter(end, entry.PersistenceId, entry.Fence, at.Now) is { } refused)
            return refused;
        var first = Math.Min(entry.ToSequenceNr, end.Highest) + 1;
        if (first <= end.First)
            return Done.Instance;
        for (var number = end.First; number < first; number++)
            rows.Delete(SystemKeys.Event(id, number));
        rows.Put(SystemKeys.Journal(id), (end with { First = first }).ToBytes());
        return Done.Instance;
    }

    /// <summary>Returns as many events as fit in the size limit, and at least one if any exist.</summary>
    public IAnswer Read(ReadJournal question)
    {
        var id = SystemKeys.Bytes(question.PersistenceId);
        var end = Find(id);
        var page = Read(question, id, end);
        return InheritsClaims ? page with { Lease = SystemKeys.Text(end.Lease.Span) } : page;
    }

    private JournalEvents Read(ReadJournal question, byte[] id, JournalHeader end)
    {
        var from = Math.Max(question.From, end.First);
        var to = Math.Min(question.To, end.Highest);
        if (from > to)
            return new JournalEvents([], end.Highest, false);
        var events = ImmutableArray.CreateBuilder<JournalEvent>();
        var room = (long)Math.Min(question.MaxBytes, MaxPage);
        foreach (var row in rows.Under(SystemKeys.Events(id), Keys.Number((ulong)from)))
        {
            var number = (long)Keys.Number(row.Key.Span);
            if (number > to)
                break;
            room -= row.Value.Length;
            if (room < 0 && events.Count > 0)
                return new JournalEvents(events.ToImmutable(), end.Highest, true);
            events.Add(new JournalEvent(number, row.Value));
        }
        return new JournalEvents(events.ToImmutable(), end.Highest, false);
    }

    /// <summary>Lazily lists the journals after the given id, in row order, with their last sequence numbers.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Id, long Highest)> ListAfter(string after)
    {
        var from =
            after.Length == 0
                ? default
                : (ReadOnlyMemory<byte>)KeySpace.Successor(SystemKeys.Journal(SystemKeys.Bytes(after)).AsMemory(1));
        return rows.Under(SystemKeys.Journals, from)
            .Select(row => (row.Key[2..], JournalHeader.Parse(row.Value).Highest));
    }

    /// <summary>Returns an error if the fence may not write for the persistence id, or null if it may.</summary>
    public Refused? ValidateWriter(ReadOnlySpan<byte> id, string name, Fence fence, TimeSpan now) =>
        ValidateWriter(Find(id), name, fence, now);

    private Refused? ValidateWriter(JournalHeader end, string name, Fence fence, TimeSpan now)
    {
        var lease = SystemKeys.Bytes(fence.Lease);
        if (!end.Lease.Span.SequenceEqual(lease) || (end.Token != fence.Token && !InheritsClaims))
        {
            var owner =
                end.Token == 0 ? "nobody" : $"lease '{SystemKeys.Text(end.Lease.Span)}' under token {end.Token}";
            return new Refused(
                Errno.Stale,
                $"journal '{name}' is claimed by {owner}, not by lease '{fence.Lease}' under token {fence.Token}"
            );
        }
        return leases.Holds(lease, fence.Token, now)
            ? null
            : new Refused(Errno.Stale, leases.DescribeStaleFence(fence, now));
    }

    /// <summary>Checks for an empty journal without a valid writer, which needs no separate claim.</summary>
    private bool IsClaimedByAppending(JournalHeader end, TimeSpan now) =>
        end.Highest == 0
        && configuration.Format >= Levels.DeferredEventsFormat
        && !leases.Holds(end.Lease.Span, end.Token, now);

    private JournalHeader Find(ReadOnlySpan<byte> id) =>
        rows.Get(SystemKeys.Journal(id)) is { } row ? JournalHeader.Parse(row) : JournalHeader.None;
}
