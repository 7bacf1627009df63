using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The part of a record file that updates change. Not thread-safe.</summary>
/// <remarks>
/// It starts at the first page after the record, and has a page for the root, three slots that take turns holding the
/// entries, and the data of the patches. Their positions count from the third slot, which only a series of updates with
/// a deferred merge needs. An entry that is too large for a slot follows the patches.
/// Last comes the space that is reserved for merging the pending entry into blocks that are copied on write.
/// </remarks>
/// <param name="file">The record file, which the caller owns.</param>
internal sealed class PatchJournal(IVolumeFile file, long recordLength)
{
    /// <summary>The lowest position for new patches. Format 7 has no third slot, and may have used its space.</summary>
    public const long FirstPosition = SlotBytes;

    private const int PageSize = PageSums.PageSize;
    private const int SlotBytes = 16 << 10;
    private const int FirstSlot = PageSize,
        SecondSlot = FirstSlot + SlotBytes,
        ThirdSlot = SecondSlot + SlotBytes;

    /// <summary>The limits at which a series of updates is merged. Each entry repeats the unmerged patches.</summary>
    private const int MaxUnmergedBytes = 1 << 20,
        MaxUnmergedPatches = 128;

    /// <summary>The space for patches that stays allocated, so that small updates change no file metadata.</summary>
    private const int RetainedPatchBytes = 64 << 10;

    private PatchJournalRoot? _root;

    public IVolumeFile File => file;

    public long Start { get; } = StartAfter(recordLength);

    public long PatchesStart => Start + ThirdSlot;

    /// <summary>Whether the file has a journal. If so, the data may be longer than the record says.</summary>
    public bool Exists => _root is not null;

    /// <summary>The finalized version when the journal was loaded, or null if the record describes it.</summary>
    public PatchJournalEntry? Kept { get; private set; }

    /// <summary>Whether rewriting the record is cheaper than repeating the kept entry with each update.</summary>
    public bool NeedsCompaction => Root.Kept.Length > MaxKeptBytes;

    /// <inheritdoc cref="PatchJournalRoot.IsUnmerged"/>
    public bool IsUnmerged => Root.IsUnmerged;

    /// <summary>The patches of the kept version that the data may lack.</summary>
    public ImmutableArray<Patch> Unmerged => IsUnmerged ? Kept!.Patches : [];

    /// <summary>The position from which the next update may store its patches.</summary>
    public long FreePosition => EndOf(Unmerged);

    private long MaxKeptBytes => Math.Clamp(Start / 8, PageSize, SlotBytes);

    private long RetainedEnd => PatchesStart + FreePosition + RetainedPatchBytes;

    private PatchJournalRoot Root => _root.GetValueOrDefault();

    /// <summary>Returns the contents of a record file with an empty journal.</summary>
    public static byte[] Create(ReplicaRecord record)
    {
        var bytes = ReplicaRecordWire.WriteFormat2(record);
        return [.. bytes, .. new byte[StartAfter(bytes.Length) - bytes.Length], .. default(PatchJournalRoot).Encode()];
    }

    /// <summary>Reads the root and the kept entry. Returns false if either is damaged.</summary>
    public bool TryLoad()
    {
        // Readers take no lock, so what looks damaged is read again if the root has changed meanwhile.
        byte[] earlier = [];
        for (var bytes = ReadRoot(); !bytes.AsSpan().SequenceEqual(earlier); bytes = ReadRoot())
        {
            if (!bytes.AsSpan().ContainsAnyExcept((byte)0))
                return true;

            _root = PatchJournalRoot.Decode(bytes);
            Kept = Read(Root.Kept);
            if (Exists && (Kept is not null || Root.Kept == default))
                return true;
            earlier = bytes;
        }
        return false;
    }

    /// <summary>Returns the pending entry, or null if there is none. A torn one was never acknowledged.</summary>
    public PatchJournalEntry? ReadPending() => Read(Root.Pending);

    /// <summary>Checks whether the root has changed since it was loaded.</summary>
    public bool HasChanged() => PatchJournalRoot.Decode(ReadRoot()) != _root;

    /// <summary>Durably stores the pending entry, together with the patches that were written before.</summary>
    /// <param name="patchesEnd">The position after the patches.</param>
    /// <param name="mayDefer">Whether the update allows <see cref="KeepUnmerged"/>.</param>
    /// <returns>Whether the journal allows that too.</returns>
    public bool Prepare(PatchJournalEntry entry, long patchesEnd, bool mayDefer)
    {
        var bytes = PatchJournalEntry.Codec.Encode(entry);
        var hasSpace = patchesEnd <= MaxUnmergedBytes && entry.Patches.Length <= MaxUnmergedPatches;
        var defers = mayDefer && hasSpace && bytes.Length <= MaxKeptBytes;
        // After a deferred merge, the root on the disk may still name the entry before the kept one.
        var freeSlot = Root.Kept.Offset switch
        {
            FirstSlot => SecondSlot,
            SecondSlot when defers || IsUnmerged => ThirdSlot,
            _ => FirstSlot,
        };
        var offset = bytes.Length <= SlotBytes ? freeSlot : ThirdSlot + patchesEnd;
        file.Write(bytes, Start + offset);
        Store(Root with { Pending = new PatchJournalPointer(offset, bytes.Length, Castagnoli.Compute(bytes)) });
        return defers;
    }

    public void CopyPatches(ImmutableArray<Patch> patches, IVolumeFile data)
    {
        foreach (var patch in patches)
            file.CopyTo(PatchesStart + patch.Position, patch.Length, data, patch.Start);
    }

    /// <summary>Returns the offset of the first page that is unused after <see cref="Prepare"/>.</summary>
    public long EndWith(PatchJournalEntry entry, long patchesEnd) =>
        StartAfter(Math.Max(file.Length, PatchesStart + patchesEnd + PatchJournalEntry.Codec.Encode(entry).Length));

    /// <summary>Returns the number of bytes at the end of the file that are reserved for the pending entry.</summary>
    public long CountReserved(PatchJournalEntry pending)
    {
        var patchesEnd = PatchesStart + Math.Max(FreePosition, EndOf(pending.Patches));
        var end = StartAfter(Math.Max(patchesEnd, Start + Root.Pending.Offset + Root.Pending.Length));
        var unused = file.Length - end;
        return unused > RetainedPatchBytes ? unused : 0;
    }

    /// <summary>Durably makes the pending entry the kept one. This overwrites only the root.</summary>
    public void KeepPending() => Store(new PatchJournalRoot(Root.Pending, default));

    /// <summary>
    /// Makes the pending entry the kept one without a merge or a sync. A power cut can make it pending again.
    /// </summary>
    public void KeepUnmerged() =>
        file.Write(new PatchJournalRoot(Root.Pending, default) { IsUnmerged = true }.Encode(), Start);

    public void MarkMerged() => Store(Root with { IsUnmerged = false });

    public void DropPending() => Store(Root with { Pending = default });

    /// <summary>Stores the root again, which creates the journal if there is none.</summary>
    public void Sync() => Store(Root);

    /// <summary>Frees the space of merged and dropped patches. No update may be running or pending.</summary>
    public void Trim()
    {
        if (HasExcess())
            file.SetLength(PatchesStart + FreePosition);
    }

    /// <summary>Extends the file by a hole, so that <see cref="HasExcess"/> is true, also after a restart.</summary>
    public void RequestTrim()
    {
        if (file.Length <= RetainedEnd)
            file.SetLength(RetainedEnd + 1);
    }

    /// <summary>Checks whether <see cref="Trim"/> would free space.</summary>
    public bool HasExcess() => Root.Kept.Length <= SlotBytes && file.Length > RetainedEnd;

    private static long EndOf(ImmutableArray<Patch> patches) =>
        patches.Aggregate(FirstPosition, (end, patch) => Math.Max(end, patch.EndPosition));

    private static long StartAfter(long length) => (length + PageSize - 1) / PageSize * PageSize;

    private byte[] ReadRoot() => file.ReadPadded(Start, PatchJournalRoot.Bytes);

    private PatchJournalEntry? Read(PatchJournalPointer pointer)
    {
        var bytes = file.ReadPadded(Start + pointer.Offset, pointer.Length);
        return bytes.Length > 0 && Castagnoli.Compute(bytes) == pointer.Crc
            ? PatchJournalEntry.Codec.Decode(bytes)
            : null;
    }

    private void Store(PatchJournalRoot root)
    {
        file.Write(root.Encode(), Start);
        file.SyncData();
        _root = root;
    }
}
