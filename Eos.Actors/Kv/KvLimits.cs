using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;
using Eos.Kernel;
using static Eos.Kv.KvProtocol;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>
/// The size limits of log entries. They are checked before an entry is logged, and again by the state machine. They
/// affect how the log is applied, so they can't be settings, and changing one is a format change.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class KvLimits
{
    /// <summary>The max size of a value, key or event, in bytes.</summary>
    public const int MaxValue = 1 << 20;

    /// <summary>The max bytes of events in one append.</summary>
    public const int MaxAppend = 16 << 20;

    /// <summary>
    /// The max memory for the replies to one entry (<see cref="Reply.Size"/>). A larger reply becomes an error, and a
    /// pop then does not remove its value.
    /// </summary>
    public const int MaxReplies = 16 << 20;

    /// <summary>The max size of a scan page in bytes, regardless of the requested count.</summary>
    public const int MaxPage = 8 << 20;

    /// <summary>
    /// The max UTF-8 length of a lease, holder, journal, index, counter, configuration key or directory name.
    /// </summary>
    public const int MaxName = 1_024;

    /// <summary>The max size of an index key, in bytes.</summary>
    public const int MaxIndexKey = 4_096;

    /// <summary>The max number of chunks in a snapshot.</summary>
    public const int MaxChunks = 65_536;

    /// <summary>The max duration of a lease.</summary>
    public static readonly TimeSpan MaxLease = TimeSpan.FromDays(1);

    /// <summary>Returns an error if a data command is too large, or else null.</summary>
    public static Reply.ErrorReply? Refusal(Request request)
    {
        foreach (var arg in request.Words)
            if (arg.Length > MaxValue)
                return new Reply.ErrorReply(
                    $"ERR {Errno.FileTooLarge.Text()}: an argument has {arg.Length} bytes, the limit is {MaxValue}"
                );
        return null;
    }

    /// <summary>Validates an entry. Returns EFBIG, ENAMETOOLONG or EINVAL, or null if it is valid.</summary>
    public static Refused? Refusal(IEntry entry) =>
        entry switch
        {
            UserCommands x => x
                .Requests.SelectMany(r => r.Words)
                .Select(arg => ValidateValue("an argument", arg))
                .FirstOrDefault(refused => refused is not null),
            Once x => Refusal(x.Entry),
            AcquireLease x => ValidateName("lease", x.Name)
                ?? ValidateName("holder", x.Holder)
                ?? ValidateDuration(x.Duration),
            AcquireRole x => ValidateName("lease", x.Name)
                ?? ValidateName("holder", x.Holder)
                ?? ValidateDuration(x.Duration)
                ?? ValidateName("session", x.Sessions + x.Holder),
            RenewLease x => ValidateName("lease", x.Name) ?? ValidateDuration(x.Duration),
            AcquireBound x => ValidateName("lease", x.Name)
                ?? ValidateName("holder", x.Holder)
                ?? ValidateName("session", x.Session.Lease),
            ReleaseLease x => ValidateName("lease", x.Name),
            ClaimJournal x => ValidateWriter(x.PersistenceId, x.Fence),
            AppendJournal x => ValidateWriter(x.PersistenceId, x.Fence)
                ?? ValidateEvents(x.Events)
                ?? ValidateIndex(x.Index),
            TrimJournal x => ValidateWriter(x.PersistenceId, x.Fence),
            PutSnapshot x => ValidateWriter(x.PersistenceId, x.Fence) ?? ValidateChunk(x),
            DropSnapshots x => ValidateWriter(x.PersistenceId, x.Fence),
            PutPages x => ValidateWriter(x.PersistenceId, x.Fence) ?? ValidateEvents([.. x.Pages.Select(p => p.Bytes)]),
            DropPages x => ValidateWriter(x.PersistenceId, x.Fence),
            TakeNumbers x => ValidateName("counter", x.Counter)
                ?? (x.Count == 0 ? Invalid("no numbers are asked for") : null),
            SetConfiguration x => ValidateChanges(x.Changes),
            _ => null,
        };

    private static Refused? ValidateWriter(string id, Fence fence) =>
        ValidateName("persistence id", id) ?? ValidateName("lease", fence.Lease);

    private static Refused? ValidateEvents(ImmutableArray<ReadOnlyMemory<byte>> events)
    {
        var sum = 0L;
        foreach (var bytes in events)
        {
            if (bytes.Length > MaxValue)
                return ValidateValue("an event", bytes);
            sum += bytes.Length;
        }
        return sum > MaxAppend
            ? new Refused(Errno.FileTooLarge, $"the events have {sum} bytes, the limit is {MaxAppend}")
            : null;
    }

    private static Refused? ValidateIndex(ImmutableArray<IndexOp> changes)
    {
        foreach (var change in changes)
        {
            if (ValidateName("index", change.Index) is { } wrong)
                return wrong;
            if (change.Key.Length is 0 or > MaxIndexKey)
                return Invalid($"a key of an index has 1 to {MaxIndexKey} bytes, not {change.Key.Length}");
            if (ValidateValue("a row of an index", change.Value) is { } large)
                return large;
        }
        return null;
    }

    private static Refused? ValidateChunk(PutSnapshot x)
    {
        if (x.Chunks is < 1 or > MaxChunks || x.Chunk < 0 || x.Chunk >= x.Chunks)
            return Invalid($"chunk {x.Chunk} of {x.Chunks} can't be; the limit is {MaxChunks}");
        return x.SequenceNr < 0 ? Invalid($"snapshot {x.SequenceNr} can't be") : ValidateValue("a chunk", x.Bytes);
    }

    private static Refused? ValidateChanges(ImmutableSortedDictionary<string, string?> changes)
    {
        foreach (var (key, value) in changes)
        {
            if (ValidateName("key of the configuration", key) is { } wrong)
                return wrong;
            if (value is not null && Encoding.UTF8.GetByteCount(value) is > MaxValue and var size)
                return TooLarge("a value of the configuration", size);
        }
        return null;
    }

    private static Refused? ValidateName(string what, string name)
    {
        if (name.Length == 0)
            return Invalid($"the {what} is empty");
        return name.Length * 3 > MaxName && Encoding.UTF8.GetByteCount(name) is > MaxName and var size
            ? new Refused(Errno.NameTooLong, $"the {what} has {size} bytes, the limit is {MaxName}")
            : null;
    }

    private static Refused? ValidateDuration(TimeSpan duration) =>
        duration <= TimeSpan.Zero || duration > MaxLease
            ? Invalid($"a lease of {duration.TotalSeconds} s can't be; the limit is {MaxLease.TotalSeconds} s")
            : null;

    private static Refused? ValidateValue(string what, ReadOnlyMemory<byte> value) =>
        value.Length > MaxValue ? TooLarge(what, value.Length) : null;

    private static Refused TooLarge(string what, int size) =>
        new(Errno.FileTooLarge, $"{what} has {size} bytes, the limit is {MaxValue}");

    private static Refused Invalid(string text) => new(Errno.Invalid, text);
}
