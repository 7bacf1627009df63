using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Kv;

/// <summary>The value of an undo row.</summary>
/// <param name="Previous">The encoded item before the change, or empty if it did not exist.</param>
[Wire("undo-row")]
internal sealed partial record UndoRow([Field(1)] ReadOnlyMemory<byte> Previous)
{
    /// <summary>The key prefixes of the references that exist as long as the row does.</summary>
    [Field(2)]
    public ImmutableArray<ReadOnlyMemory<byte>> References { get; init; } = [];

    /// <summary>The key of the move whose commit dates the change, or empty if the change happens now.</summary>
    [Field(3)]
    public ReadOnlyMemory<byte> Move { get; init; }

    /// <summary>Key prefixes, of which one must exist for a departure to be stored. Empty to store it always.</summary>
    [Field(4)]
    public ImmutableArray<ReadOnlyMemory<byte>> Conditions { get; init; } = [];

    /// <summary>The log index at which a departure was stored, which orders those of different directories.</summary>
    [Field(5)]
    public ulong Order { get; init; }

    /// <summary>The epoch of the first snapshot from which root has purged the entry, or 0.</summary>
    [Field(6)]
    public ulong PurgedFrom { get; init; }

    /// <summary>The epoch of the last such snapshot.</summary>
    [Field(7)]
    public ulong PurgedTo { get; init; }

    /// <summary>The snapshots that do not need the row.</summary>
    [Field(10, 11)]
    public TreeSnapshotExclusion Exclusion { get; init; }
}

/// <summary>The epochs of a tree, in the form of <see cref="TreeSnapshotSettings.Epochs"/>.</summary>
/// <param name="Last">The epoch of the last snapshot that was created, even if it has been removed.</param>
/// <param name="Snapshots">The epochs of the existing snapshots, in ascending order.</param>
internal sealed record UndoEpochs(ulong Last, ImmutableArray<ulong> Snapshots)
{
    public ulong Latest => Snapshots.IsEmpty ? 0 : Snapshots[^1];

    /// <summary>Parses the stored text, which is empty if the tree has no snapshot settings.</summary>
    public static UndoEpochs Parse(ReadOnlySpan<byte> text)
    {
        var numbers = SystemKeys
            .Text(text)
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(number => ulong.Parse(number, CultureInfo.InvariantCulture))
            .ToList();
        return new(numbers.FirstOrDefault(), [.. numbers.Skip(1)]);
    }
}

/// <summary>
/// Stores what directories contained before they changed. A directory sends an undo row with every change. The store
/// keeps only the first after each snapshot, under that snapshot's epoch, so a snapshot reads an item's first row with
/// at least its own epoch, or else the live item. <see cref="UndoKeys"/> lists the keys. For the tree's
/// worker, the store also indexes the rows by epoch, and queues the preserved files whose references change.
/// </summary>
internal sealed class UndoRows(KeySpace rows, SystemConfiguration configuration)
{
    public const string Index = "undo";

    private const byte Tag = (byte)'h';

    private (byte[] Text, UndoEpochs Epochs) _lastParsed = ([], new(0, []));

    /// <summary>The log index of the change that is being applied.</summary>
    private ulong _logIndex;

    private bool HasWorkIndexes => configuration.Format >= Levels.WorkIndexesFormat;

    /// <summary>Returns an operation that rejects its append if the tree has a snapshot after the epoch.</summary>
    public static IndexOp RequireEpoch(DirectoryId mark, ulong epoch) =>
        new(Index, UndoKeys.Tree(mark), IndexChange.Set, default, (long)epoch);

    /// <summary>Returns an operation that puts a key into the queue or the index by epoch.</summary>
    public static IndexOp Note(byte[] key) => new(Index, key, IndexChange.Set, default, 0);

    /// <summary>Returns an operation that deletes a row of the queue, unless it has been queued again.</summary>
    public static IndexOp Dequeue(KvRow row) =>
        new(Index, row.Key, IndexChange.Delete, default, (long)Keys.Number(row.Value.Span));

    public Refused? Validate(ImmutableArray<IndexOp> changes)
    {
        foreach (var change in changes)
            if (
                change is { Index: Index, Key.Length: UndoKeys.MarkLength }
                && EpochsOf(ReadEpochs(change.Key.Span)).Latest > (ulong)change.Number
            )
                return TreeChangedErrors.NewSnapshot;
        return null;
    }

    public void Apply(IndexOp change, ulong logIndex)
    {
        var key = change.Key.Span;
        if (key.Length == UndoKeys.MarkLength)
            return;

        _logIndex = logIndex;
        if (change.Change == IndexChange.Delete)
        {
            if (!IsQueuedAgain(change))
                Delete(key);
        }
        else if (ReadEpochs(key) is not { IsEmpty: false } text)
            return;
        else if (key[UndoKeys.MarkLength] == UndoKeys.QueueKind)
            rows.Put(RowOf(key), Keys.Number(logIndex));
        else if (key[UndoKeys.MarkLength] == UndoKeys.EpochIndexKind)
            AddToIndex(UndoKeys.RowKeyOf(key));
        else if (key[UndoKeys.MarkLength] == UndoKeys.MoveKind)
            rows.Put(RowOf(key), Keys.Number(EpochsOf(text).Latest));
        else if (UndoKeys.IsDeparture(key))
            SetDeparture(key, UndoRow.Codec.Decode(change.Value) with { Order = logIndex }, EpochsOf(text).Latest);
        else
            Add(key, change.Value, EpochsOf(text));
    }

    /// <summary>Reads rows. The first row of the response has no key, and holds the tree's epochs.</summary>
    public IndexRows Scan(ScanIndex question)
    {
        var found = Feeds.Scan(rows, Tag, question);
        return found with { Rows = found.Rows.Insert(0, new KvRow(default, ReadEpochs(question.Prefix.Span))) };
    }

    private static byte[] RowOf(ReadOnlySpan<byte> key) => [Tag, .. key];

    private static byte[] ReferenceOf(ReadOnlyMemory<byte> prefix, ReadOnlySpan<byte> key) =>
        [Tag, .. prefix.Span, .. key[UndoKeys.MarkLength..]];

    private bool IsQueuedAgain(IndexOp deletion) =>
        deletion.Number > 0
        && rows.Get(RowOf(deletion.Key.Span)) is { } queued
        && Keys.Number(queued.Span) > (ulong)deletion.Number;

    private void AddToIndex(byte[] key)
    {
        if (HasWorkIndexes && rows.Has(RowOf(key)))
            rows.Put(RowOf(UndoKeys.IndexKeyOf(key)), []);
    }

    private void Enqueue(ReadOnlyMemory<byte> reference)
    {
        if (HasWorkIndexes && UndoKeys.QueuedFor(reference.Span) is { } key)
            rows.Put(RowOf(key), Keys.Number(_logIndex));
    }

    private void Add(ReadOnlySpan<byte> item, ReadOnlyMemory<byte> value, UndoEpochs epochs)
    {
        if (epochs.Snapshots.IsEmpty)
            return;

        var row = UndoRow.Codec.Decode(value);
        if (row.PurgedFrom > 0)
        {
            Purge(item.ToArray(), row, epochs);
            return;
        }

        var epoch = epochs.Latest;
        if (!row.Move.IsEmpty && rows.Get(RowOf(row.Move.Span)) is { } note)
        {
            var committed = Keys.Number(note.Span);
            epoch = epochs.Snapshots.LastOrDefault(snapshot => snapshot <= committed);
        }

        if (row.Exclusion != default)
            epoch = row.Exclusion.LatestOutside(epochs.Snapshots.Where(snapshot => snapshot <= epoch));

        var key = UndoKeys.At(item, epoch);
        // A row under a later epoch, whose snapshot may be gone, already holds the state at this one.
        if (epoch == 0 || rows.Has(RowOf(key)) || (epoch < epochs.Last && HasRowFrom(item, epoch)))
            return;

        Insert(key, row, value.Span);
    }

    private void Insert(byte[] key, UndoRow row, ReadOnlySpan<byte> encoded)
    {
        rows.Add(RowOf(key), encoded);
        AddToIndex(key);
        foreach (var prefix in row.References)
        {
            rows.Put(ReferenceOf(prefix, key), []);
            Enqueue(prefix);
        }
    }

    /// <summary>Keeps only the last row of an item, which thus serves all snapshots up to the latest.</summary>
    private void SetDeparture(ReadOnlySpan<byte> item, UndoRow row, ulong latest)
    {
        if (
            latest > 0
            && (row.Conditions.IsEmpty || row.Conditions.Any(prefix => rows.Under(RowOf(prefix.Span)).Any()))
        )
        {
            DeleteRange(item, 0, ulong.MaxValue);
            var key = UndoKeys.At(item, latest);
            rows.Add(RowOf(key), UndoRow.Codec.Encode(row with { Conditions = [] }));
            AddToIndex(key);
        }
    }

    /// <summary>Makes a name absent in a range of snapshots, and leaves what all others show.</summary>
    /// <param name="request">The range, and the entry that earlier snapshots show if the name has no row.</param>
    private void Purge(byte[] item, UndoRow request, UndoEpochs epochs)
    {
        var first = request.PurgedFrom;
        var last = epochs.Snapshots.LastOrDefault(epoch => epoch <= request.PurgedTo);
        if (last < first)
            return;

        var earlier = epochs.Snapshots.LastOrDefault(epoch => epoch < first);
        var serving = rows.Under(RowOf(item), Keys.Number(earlier)).Take(1).ToList();
        if (earlier > 0 && serving.TrueForAll(row => Keys.Number(row.Key.Span) >= first))
        {
            var kept = serving is [var row]
                ? UndoRow.Codec.Decode(row.Value)
                : request with
                {
                    PurgedFrom = 0,
                    PurgedTo = 0,
                };
            Insert(UndoKeys.At(item, earlier), kept, UndoRow.Codec.Encode(kept));
        }

        DeleteRange(item, first, last);
        var locations = request.References.Where(prefix => prefix.Span[UndoKeys.MarkLength] == UndoKeys.LocationKind);
        var absent = new UndoRow(ReadOnlyMemory<byte>.Empty)
        {
            References = [.. locations.Select(prefix => new ReadOnlyMemory<byte>(UndoKeys.Purged(prefix.Span)))],
            PurgedFrom = first,
            PurgedTo = last,
        };
        Insert(UndoKeys.At(item, last), absent, UndoRow.Codec.Encode(absent));
    }

    private void DeleteRange(ReadOnlySpan<byte> item, ulong first, ulong last)
    {
        var epochs = rows.Under(RowOf(item), Keys.Number(first)).Select(row => Keys.Number(row.Key.Span));
        foreach (var epoch in epochs.TakeWhile(epoch => epoch <= last).ToList())
            Delete(UndoKeys.At(item, epoch));
    }

    private bool HasRowFrom(ReadOnlySpan<byte> item, ulong epoch) => rows.Under(RowOf(item), Keys.Number(epoch)).Any();

    private void Delete(ReadOnlySpan<byte> key)
    {
        if (key[UndoKeys.MarkLength] == UndoKeys.RowKind && rows.Get(RowOf(key)) is { } value)
        {
            foreach (var prefix in UndoRow.Codec.Decode(value).References)
            {
                rows.Delete(ReferenceOf(prefix, key));
                Enqueue(prefix);
            }

            if (HasWorkIndexes)
                rows.Delete(RowOf(UndoKeys.IndexKeyOf(key)));
        }

        rows.Delete(RowOf(key));
    }

    private ReadOnlyMemory<byte> ReadEpochs(ReadOnlySpan<byte> key)
    {
        var setting = $"instance/v/{TreeSnapshotSettings.EpochSection}:{Keys.Number(key[..UndoKeys.MarkLength])}";
        return rows.Get(SystemKeys.Setting(SystemKeys.Bytes(setting))) ?? default;
    }

    private UndoEpochs EpochsOf(ReadOnlyMemory<byte> text)
    {
        if (!text.Span.SequenceEqual(_lastParsed.Text))
            _lastParsed = (text.ToArray(), UndoEpochs.Parse(text.Span));
        return _lastParsed.Epochs;
    }
}
