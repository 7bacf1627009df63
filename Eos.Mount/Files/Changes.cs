using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using Eos.Wire;

namespace Eos.Mount;

/// <summary>Identifies one version of a file's stored data.</summary>
internal sealed record StoredVersion(ulong File, ulong Size, Instant Modified)
{
    public static StoredVersion Of(Gateway.GatewayProtocol.Entry entry) =>
        new(entry.Id, entry.Size, entry.Attributes.Times.Modified);
}

/// <summary>
/// Holds the uncommitted changes of a file. The data is in a spool file, and the metadata is in the journal.
/// </summary>
internal sealed class Changes(ulong node, MountContext mount, Spool spool, EosClient writer) : IDisposable
{
    private static readonly Shape<(long Start, long End)> RangeCodec = new(
        "mount-range",
        (v, w) =>
        {
            w.Int(1, v.Start);
            w.Int(2, v.End);
        },
        r => (r.Int(1), r.Int(2))
    );

    private static readonly Shape<IEnumerable<(long Start, long End)>> RangesCodec = new(
        "mount-ranges",
        (v, w) => w.Parts(1, RangeCodec, v),
        r => r.Parts(1, RangeCodec)
    );

    /// <summary>The length set by the last truncate, or null if there was none.</summary>
    private long? _length;

    /// <summary>The number of ranges appended to the journal since the full list was last written.</summary>
    private int _appended;

    private bool _hasOnlyAppends = true;

    public Extents Written { get; } = new();

    /// <summary>The client that made the last change.</summary>
    public EosClient Writer { get; set; } = writer;

    /// <summary>The smallest length to which the stored data was truncated, or null if it was not.</summary>
    public long? RetainedLength { get; private set; }

    /// <summary>The version that a deferred truncate to 0 applies to, or null if there is no such truncate.</summary>
    public StoredVersion? EmptiedVersion { get; private set; }

    /// <summary>Whether the changes set the file length.</summary>
    public bool HasLength => _length is not null;

    /// <summary>False if there are at most <see cref="Settings"/>.</summary>
    public bool HasData => HasLength || Written.Bytes > 0;

    /// <summary>Whether all changes are contiguous appends, which are committed at the current end of file.</summary>
    public bool AreAppends => _hasOnlyAppends && Written.Bytes > 0;

    /// <inheritdoc cref="OpenHandle.Unwritten"/>
    public string Unwritten => AreAppends ? "" : Holes.Between(Written.All);

    /// <summary>The last attempt to commit exactly these changes, or null.</summary>
    public CommitAttempt? PendingAttempt { get; private set; }

    /// <summary>The attributes to set with the commit, or null if there are none.</summary>
    public FileSettings? Settings { get; private set; }

    public Instant Modified { get; private set; } = SystemClock.Instance.Now;

    /// <summary>The time of the first change or of the last failed commit.</summary>
    public Instant WaitingSince { get; set; } = SystemClock.Instance.Now;

    /// <summary>Restores the changes that the previous worker left, keyed by node id.</summary>
    public static Dictionary<ulong, Changes> Inherit(MountContext parts)
    {
        var ranges = parts.Journal.Inherited(Table.Ranges, RangesCodec);
        return parts
            .Journal.Inherited(Table.Changes, Row.Codec)
            .ToDictionary(row => row.Key, row => Of(row.Key, row.Value));

        Changes Of(ulong node, Row row)
        {
            var changes = new Changes(node, parts, parts.Spools.Inherit(row.Spool), parts.Callers.ClientOf(row.Writer))
            {
                _length = row.Length,
                RetainedLength = row.RetainedLength,
                EmptiedVersion = row.EmptiedVersion,
                _hasOnlyAppends = row.AreAppends,
                PendingAttempt = row.IsAttemptCurrent || row.AreAppends ? row.PendingAttempt : null,
                Settings = row.Settings,
                Modified = row.Modified,
            };
            foreach (var (start, end) in ranges.GetValueOrDefault(node, []))
                changes.Written.Add(start, end);
            return changes;
        }
    }

    /// <summary>Returns the file length with the changes applied.</summary>
    public long ResultingLength(ulong stored) =>
        Math.Max(Math.Max(_length ?? 0, RetainedLength is null ? (long)stored : 0), Written.End);

    public FuseAttributes ApplyTo(FuseAttributes stored) =>
        stored with
        {
            Mode = (Settings?.Mode | (stored.Mode & Modes.TypeBits)) ?? stored.Mode & ~SetIds.Both,
            Accessed = Settings?.Accessed ?? stored.Accessed,
            Size = (ulong)ResultingLength(stored.Size),
            Holes =
                AreAppends || (Written.All is [(0, _)] && !HasLength && stored.Holes.Length == 0)
                    ? stored.Holes
                    : Holes.After(stored.Holes, stored.Size, Unwritten, (ulong)ResultingLength(stored.Size)),
            Times = HasData ? stored.Times.ModifiedAt(Modified) : stored.Times,
        };

    public void Write(long offset, ReadOnlySpan<byte> bytes, bool isAppend)
    {
        spool.Write(offset, bytes);
        Written.Add(offset, offset + bytes.Length);
        _hasOnlyAppends &= isAppend;
        if (++_appended > 1024 + Written.All.Count)
            JournalRanges();
        else
            mount.Journal.Append(Table.Ranges, node, RangesCodec, [(offset, offset + bytes.Length)]);
        OnDataChanged();
    }

    /// <param name="stored">The current version on the server. Data that others add later is not truncated.</param>
    /// <param name="isDeferred">Whether the system call returns before the commit.</param>
    public void Truncate(long length, StoredVersion stored, bool isDeferred)
    {
        Written.Truncate(length);
        if (length < (long)stored.Size)
            RetainedLength = Math.Min(length, RetainedLength ?? length);
        if (length == 0)
            EmptiedVersion = isDeferred && RetainedLength == 0 ? stored : null;
        _length = length;
        _hasOnlyAppends =
            Written.Bytes == 0 && (length == 0 || (RetainedLength is null && length == (long)stored.Size));
        JournalRanges();
        OnDataChanged();
    }

    /// <summary>Extends the file to at least the given length, without ever shrinking it.</summary>
    public void Extend(long length)
    {
        (_length, _hasOnlyAppends) = (Math.Max(length, _length ?? 0), false);
        OnDataChanged();
    }

    /// <summary>Clears the pending truncation once it is applied or another writer has replaced the data.</summary>
    public void ClearTruncation()
    {
        RetainedLength = null;
        EmptiedVersion = null;
        JournalState();
    }

    public void Defer(Func<FileSettings, FileSettings> change)
    {
        Settings = change(Settings ?? new(null, null)) is not (null, null) and var settings ? settings : null;
        JournalState();
    }

    public void SetModified(Instant time)
    {
        Modified = time;
        if (!AreAppends) // The next attempt must store the time, but appends must never be stored twice.
            PendingAttempt = null;
        JournalState();
    }

    /// <summary>Journals a commit attempt before its data is sent, so that the next worker can check it.</summary>
    public void SetPendingAttempt(CommitAttempt? doubt)
    {
        PendingAttempt = doubt;
        JournalState();
        mount.Save();
    }

    /// <summary>Copies the uncommitted writes over a buffer of stored data that starts at the given offset.</summary>
    public void Overlay(long offset, Span<byte> bytes)
    {
        foreach (var (start, end) in Written.Within(offset, offset + bytes.Length))
            spool.Read(start, bytes[(int)(start - offset)..(int)(end - offset)]);
    }

    /// <inheritdoc cref="Spool.Keep"/>
    public string? Keep() => spool.Keep(Written.All);

    /// <inheritdoc cref="Spool.RemoveKept"/>
    public string? RemoveKept() => spool.RemoveKept();

    public void Dispose()
    {
        mount.Journal.Remove(Table.Changes, node);
        mount.Journal.Remove(Table.Ranges, node);
        mount.Save();
        spool.Dispose();
    }

    private void OnDataChanged()
    {
        PendingAttempt = null; // It lacks this change.
        SetModified(SystemClock.Instance.Now);
    }

    private void JournalRanges()
    {
        mount.Journal.Put(Table.Ranges, node, RangesCodec, Written.All);
        _appended = 0;
    }

    private void JournalState()
    {
        var row = new Row(
            spool.Id,
            mount.Callers.LoginOf(Writer),
            _length,
            RetainedLength,
            _hasOnlyAppends,
            Modified,
            PendingAttempt
        )
        {
            EmptiedVersion = EmptiedVersion,
            Settings = Settings,
            IsAttemptCurrent = true,
        };
        mount.Journal.Put(Table.Changes, node, Row.Codec, row);
    }

    private sealed record Row(
        MessageKind Spool,
        Login Writer,
        long? Length,
        long? RetainedLength,
        bool AreAppends,
        Instant Modified,
        CommitAttempt? PendingAttempt
    )
    {
        public StoredVersion? EmptiedVersion { get; init; }

        public FileSettings? Settings { get; init; }

        /// <summary>False for an older worker, which keeps an attempt after more changes, except for appends.</summary>
        public bool IsAttemptCurrent { get; init; }

        public static readonly Shape<Row> Codec = new(
            "mount-changes",
            (v, w) =>
            {
                w.UInt(1, (ulong)v.Spool);
                w.Part(2, Login.Codec, v.Writer);
                w.Optional(3, (ulong?)v.Length);
                w.Optional(4, (ulong?)v.RetainedLength);
                w.Flag(5, v.AreAppends);
                w.At(6, v.Modified);
                w.Optional(7, (ulong?)v.PendingAttempt?.Offset);
                w.UInt(8, v.PendingAttempt?.Mark ?? 0);
                w.UInt(9, v.PendingAttempt?.Upload.Value ?? 0);
                w.Optional(10, v.EmptiedVersion?.File);
                w.UInt(11, v.EmptiedVersion?.Size ?? 0);
                w.At(12, v.EmptiedVersion?.Modified ?? Instant.Epoch);
                w.Part(13, FileSettings.Codec, v.Settings);
                w.UInt(14, v.PendingAttempt?.Generation ?? 0);
                w.UInt(15, v.PendingAttempt?.File.Value ?? 0);
                w.Flag(16, v.PendingAttempt?.MarksMount ?? false);
                w.Flag(17, v.PendingAttempt?.HasFailed ?? false);
                w.Flag(18, v.IsAttemptCurrent);
            },
            r => new Row(
                (MessageKind)r.UInt(1),
                r.Part(2, Login.Codec),
                (long?)r.Optional(3),
                (long?)r.Optional(4),
                r.Flag(5),
                r.At(6),
                r.Optional(7) is { } offset
                    ? new CommitAttempt((long)offset, r.UInt(8), new FileId(r.UInt(9)))
                    {
                        Generation = (uint)r.UInt(14),
                        File = new FileId(r.UInt(15)),
                        MarksMount = r.Flag(16),
                        HasFailed = r.Flag(17),
                    }
                    : null
            )
            {
                EmptiedVersion = r.Optional(10) is { } file ? new StoredVersion(file, r.UInt(11), r.At(12)) : null,
                Settings = r.OptionalPart(13, FileSettings.Codec),
                IsAttemptCurrent = r.Flag(18),
            }
        );
    }
}
