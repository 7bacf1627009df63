using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The part of a record file that updates change. Not thread-safe.</summary>
/// <remarks>
/// It starts at the first page after the record, and has a page for the root, two slots that take turns holding the
/// kept and the pending entry, and the data of the patches. An entry that is too large for a slot follows the patches.
/// Last comes the space that is reserved for merging the pending entry into blocks that are copied on write.
/// </remarks>
/// <param name="file">The record file, which the caller owns.</param>
internal sealed class RecordJournal(IVolumeFile file, long recordLength)
{
    private const int PageSize = PageSums.PageSize;
    private const int SlotBytes = 16 << 10;
    private const int PatchesOffset = PageSize + (2 * SlotBytes);

    /// <summary>The space for patches that stays allocated, so that small updates change no file metadata.</summary>
    private const int RetainedPatchBytes = 64 << 10;

    private JournalRoot? _root;

    public IVolumeFile File => file;

    public long Start { get; } = StartAfter(recordLength);

    public long PatchesStart => Start + PatchesOffset;

    /// <summary>Whether the file has a journal. If so, the data may be longer than the record says.</summary>
    public bool Exists => _root is not null;

    /// <summary>The finalized version when the journal was loaded, or null if the record describes it.</summary>
    public JournalEntry? Kept { get; private set; }

    /// <summary>Whether rewriting the record is cheaper than repeating the kept entry with each update.</summary>
    public bool NeedsCompaction => Root.Kept.Length > Math.Clamp(Start / 8, PageSize, SlotBytes);

    private JournalRoot Root => _root.GetValueOrDefault();

    /// <summary>Returns the contents of a record file with an empty journal.</summary>
    public static byte[] Create(ReplicaRecord record)
    {
        var bytes = ReplicaRecordWire.WriteFormat2(record);
        return [.. bytes, .. new byte[StartAfter(bytes.Length) - bytes.Length], .. default(JournalRoot).Encode()];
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

            _root = JournalRoot.Decode(bytes);
            Kept = Read(Root.Kept);
            if (Exists && (Kept is not null || Root.Kept == default))
                return true;
            earlier = bytes;
        }
        return false;
    }

    /// <summary>Returns the pending entry, or null if there is none. A torn one was never acknowledged.</summary>
    public JournalEntry? ReadPending() => Read(Root.Pending);

    /// <summary>Checks whether the entry that was pending still is, so that no other has reused its space.</summary>
    public bool IsStillPending() => JournalRoot.Decode(ReadRoot())?.Pending == Root.Pending;

    /// <summary>Durably stores the pending entry, together with the patches that were written before.</summary>
    public void Prepare(JournalEntry entry, long patchBytes)
    {
        var bytes = JournalEntry.Codec.Encode(entry);
        var freeSlot = Root.Kept.Offset == PageSize ? PageSize + SlotBytes : PageSize;
        var offset = bytes.Length <= SlotBytes ? freeSlot : PatchesOffset + patchBytes;
        file.Write(bytes, Start + offset);
        Store(Root with { Pending = new JournalPointer(offset, bytes.Length, Castagnoli.Compute(bytes)) });
    }

    /// <summary>Returns the offset of the first page that is unused after <see cref="Prepare"/>.</summary>
    public long EndWith(JournalEntry entry, long patchBytes) =>
        StartAfter(Math.Max(file.Length, PatchesStart + patchBytes + JournalEntry.Codec.Encode(entry).Length));

    /// <summary>Returns the number of bytes at the end of the file that are reserved for the pending entry.</summary>
    public long CountReserved(JournalEntry pending)
    {
        var patchBytes = pending.Patches.Select(patch => patch.Position + patch.Length).DefaultIfEmpty().Max();
        var end = StartAfter(Math.Max(PatchesStart + patchBytes, Start + Root.Pending.Offset + Root.Pending.Length));
        var unused = file.Length - end;
        return unused > RetainedPatchBytes ? unused : 0;
    }

    /// <summary>Durably makes the pending entry the kept one. This overwrites only the root.</summary>
    public void KeepPending() => Store(new JournalRoot(Root.Pending, default));

    public void DropPending() => Store(Root with { Pending = default });

    /// <summary>Stores the root again, which creates the journal if there is none.</summary>
    public void Sync() => Store(Root);

    /// <summary>Frees the space of the patches. No update may be running or pending.</summary>
    public void Trim()
    {
        if (HasExcess())
            file.SetLength(PatchesStart);
    }

    /// <summary>Extends the file by a hole, so that <see cref="HasExcess"/> is true, also after a restart.</summary>
    public void RequestTrim()
    {
        if (file.Length <= PatchesStart + RetainedPatchBytes)
            file.SetLength(PatchesStart + RetainedPatchBytes + 1);
    }

    /// <summary>Checks whether <see cref="Trim"/> would free space.</summary>
    public bool HasExcess() => Root.Kept.Offset < PatchesOffset && file.Length > PatchesStart + RetainedPatchBytes;

    private static long StartAfter(long length) => (length + PageSize - 1) / PageSize * PageSize;

    private byte[] ReadRoot() => file.ReadPadded(Start, JournalRoot.Bytes);

    private JournalEntry? Read(JournalPointer pointer)
    {
        var bytes = file.ReadPadded(Start + pointer.Offset, pointer.Length);
        return bytes.Length > 0 && Castagnoli.Compute(bytes) == pointer.Crc ? JournalEntry.Codec.Decode(bytes) : null;
    }

    private void Store(JournalRoot root)
    {
        file.Write(root.Encode(), Start);
        file.SyncData();
        _root = root;
    }
}
