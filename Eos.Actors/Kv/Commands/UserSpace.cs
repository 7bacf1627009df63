using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;

namespace Eos.Kv;

/// <summary>A message that a write publishes on a channel, such as a change to a versioned hash.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Publication(string Channel, Reply Payload);

/// <summary>
/// The context of data commands: the user key space, the state machine's clock, and the current transaction's changes
/// to versioned hashes.
/// </summary>
internal sealed class UserSpace(KeySpace rows)
{
    /// <summary>The error that replaces a reply larger than <see cref="ReplyBudget"/>.</summary>
    public static readonly Reply TooLarge = Reply.Err(
        $"reply too large: the replies to what happens together take at most {KvLimits.MaxReplies} bytes"
    );

    private readonly Dictionary<string, Dictionary<string, byte[]>> _changes = new(StringComparer.Ordinal);
    private ulong? _nextExpiry = 0;

    public KeySpace Rows => rows;

    public ScanCursors Cursors { get; } = new();

    /// <summary>The max memory for the current command's reply, in bytes.</summary>
    public long ReplyBudget { get; set; } = long.MaxValue;

    /// <summary>The log time in milliseconds. Only log entries advance it.</summary>
    public ulong Clock { get; private set; }

    /// <summary>The reader's estimate of the current log time, in milliseconds; at least <see cref="Clock"/>.</summary>
    public ulong DynamicClock { get; private set; }

    /// <summary>Begins a transaction at the given log time, after removing expired leases.</summary>
    public void Begin(ulong now)
    {
        Clock = now;
        DynamicClock = now;
        _changes.Clear();
        if (_nextExpiry is not { } soonest || soonest > now)
            return;
        var over = rows.Under(Keys.Expirations)
            .TakeWhile(row => Keys.Number(row.Key.Span) <= now)
            .Select(row => row.Key[8..])
            .ToList();
        foreach (var key in over)
            Remove(key.Span);
        _nextExpiry = rows.Under(Keys.Expirations).Select(row => (ulong?)Keys.Number(row.Key.Span)).FirstOrDefault();
    }

    /// <summary>Begins a read. Reads never remove expired leases.</summary>
    public void BeginRead(ulong applied, ulong now)
    {
        Clock = applied;
        DynamicClock = Math.Max(applied, now);
    }

    /// <summary>
    /// Builds an array reply, or returns <see cref="TooLarge"/> once it exceeds <see cref="ReplyBudget"/>.
    /// </summary>
    public Reply Array(IEnumerable<Reply> items)
    {
        var all = new List<Reply>();
        var size = 64L;
        foreach (var item in items)
        {
            size += item.Size + 8;
            if (size > ReplyBudget)
                return TooLarge;
            all.Add(item);
        }
        return Reply.Array(all);
    }

    /// <summary>Registers the expiry time of a lease.</summary>
    public void RegisterExpiry(ulong deadline) => _nextExpiry = Math.Min(_nextExpiry ?? deadline, deadline);

    public KeyType TypeOf(ReadOnlySpan<byte> key) =>
        rows.Get(Keys.Descriptor(key)) is { } head ? (KeyType)head.Span[0] : KeyType.None;

    /// <summary>Reads a key's descriptor, which is empty for a missing key. Returns false for another type.</summary>
    public bool Open(ReadOnlySpan<byte> key, KeyType type, out KeyDescriptor head)
    {
        head = new KeyDescriptor(type, 0, 0);
        if (rows.Get(Keys.Descriptor(key)) is not { } stored)
            return true;
        if (stored.Span[0] != (byte)type)
            return false;
        head = KeyDescriptor.Parse(stored.Span);
        return true;
    }

    /// <summary>
    /// Stores the descriptor. An empty key is deleted, except a versioned hash, which keeps its version.
    /// </summary>
    public void Save(ReadOnlySpan<byte> key, KeyDescriptor head)
    {
        if (head.Size == 0 && head.Type != KeyType.VersionedHash)
            rows.Delete(Keys.Descriptor(key));
        else
            rows.Put(Keys.Descriptor(key), head.ToBytes());
    }

    /// <summary>
    /// Returns the value of a string or lease, or null if the key is missing. The caller checks the type.
    /// </summary>
    public ReadOnlyMemory<byte>? GetValue(ReadOnlySpan<byte> key) =>
        rows.Get(Keys.Descriptor(key)) is { } row ? row[1..] : default(ReadOnlyMemory<byte>?);

    public void PutValue(ReadOnlySpan<byte> key, KeyType type, ReadOnlySpan<byte> body) =>
        rows.Put(Keys.Descriptor(key), [(byte)type, .. body]);

    public bool Is(ReadOnlySpan<byte> key, KeyType type) =>
        TypeOf(key) is var found && (found == KeyType.None || found == type);

    /// <summary>Removes a key of any type and its contents. Returns whether it existed.</summary>
    public bool Remove(ReadOnlySpan<byte> key)
    {
        if (rows.Get(Keys.Descriptor(key)) is not { } descriptor)
            return false;
        KeyRemoval.Remove(rows, key, descriptor, DeletionBudget.Everything);
        return true;
    }

    /// <summary>
    /// Records a change to a versioned hash. Returns true for the transaction's first, which raises the version.
    /// </summary>
    public bool RecordChange(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, ReadOnlySpan<byte> value)
    {
        var name = Encoding.Latin1.GetString(key);
        var first = !_changes.TryGetValue(name, out var fields);
        if (first)
            _changes[name] = fields = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        fields![Encoding.Latin1.GetString(field)] = value.ToArray();
        return first;
    }

    /// <summary>
    /// Returns this transaction's notifications for subscribers of versioned hashes: the new version and the changed
    /// fields. An empty value means a deleted field.
    /// </summary>
    public ImmutableArray<Publication> Publications() =>
        _changes.Count == 0
            ? []
            :
            [
                .. from change in _changes.OrderBy(c => c.Key, StringComparer.Ordinal)
                let key = Encoding.Latin1.GetBytes(change.Key)
                where TypeOf(key) == KeyType.VersionedHash
                let version = KeyDescriptor.Parse(rows.Get(Keys.Descriptor(key))!.Value.Span).First
                let fields = change
                    .Value.OrderBy(f => f.Key, StringComparer.Ordinal)
                    .SelectMany(f => new[] { Reply.Bulk(Encoding.Latin1.GetBytes(f.Key)), Reply.Bulk(f.Value) })
                select new Publication(
                    "__vhash@" + Encoding.UTF8.GetString(key),
                    Reply.Array(Reply.Integer(version), Reply.Array(fields))
                ),
            ];
}
