using System.Buffers.Binary;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads a replica's record from disk. For a long record, only the header is loaded, and block checksums are read on
/// demand. The file then stays open, so a replacement does not affect this reader. Not thread-safe.
/// </summary>
/// <remarks>Checksums that are read on demand are not verified: a corrupt one makes its block appear corrupt.</remarks>
internal sealed class RecordFile : IDisposable
{
    /// <summary>The size of one read, in bytes.</summary>
    private const int PageSize = 4096;

    /// <summary>The header at the start of the file, which the journal may supersede.</summary>
    private readonly ReplicaRecord _stored;
    private readonly long _length;
    private BlockOverlay? _overlay;
    private ReplicaRecord? _whole;
    private byte[]? _page;
    private long _pageStart = -1;

    private RecordFile(ReplicaRecord head, PatchJournal? journal, long length)
    {
        Head = _stored = head;
        Journal = journal;
        _length = length;
        _whole = journal is null ? head : null;
        if (journal?.Kept is { } kept)
            Apply(kept);
        if (journal is { IsUnmerged: true })
            Patched = new PatchedBytes(journal, journal.Kept!);
    }

    /// <summary>The record header. Its block checksums may not be loaded.</summary>
    public ReplicaRecord Head { get; private set; }

    public ReplicaRecord Whole => _whole ??= Load();

    /// <summary>The place for a journal, or null if the record must be rewritten to get one.</summary>
    public PatchJournal? Journal { get; }

    /// <summary>The reader for the data of a version that is pending or unmerged, or else null.</summary>
    public PatchedBytes? Patched { get; private set; }

    /// <summary>Returns null if the record is missing or corrupt.</summary>
    public static RecordFile? Open(IVolume volume, string path, FileAccess access = FileAccess.Read)
    {
        if (!volume.Exists(path))
            return null;
        IVolumeFile? file = null;
        try
        {
            file = volume.Open(path, FileMode.Open, access);
            var record = Read(file);
            if (record?.Journal is not null)
                file = null;
            return record;
        }
        catch (FileNotFoundException)
        {
            return null; // The record was just renamed.
        }
        finally
        {
            file?.Dispose();
        }
    }

    /// <summary>Chooses the kept or the pending version. Returns false if the open wrote neither.</summary>
    public bool TrySelect(OpenId open)
    {
        if (Head.Open != open && Journal?.ReadPending() is { } pending && pending.Record.Open == open)
        {
            Apply(pending);
            Patched = new PatchedBytes(Journal, pending);
        }
        return Head.Open == open;
    }

    /// <summary>Returns the CRC32C of a block that is not a hole, or null if it is beyond the table.</summary>
    public uint? CrcOf(long block)
    {
        if (_overlay?.Find(block) is { } changed)
            return changed.Crc;

        var table = _stored.Blocks!;
        var index = table.IndexOf(block);
        if (table.Unread is not { } unread)
            return index < table.Crcs.Length ? table.Crcs[(int)index] : null;
        if (index >= unread.Count)
            return null;
        var (page, inPage) = Math.DivRem(index * sizeof(uint), PageSize);
        var start = _length - ReplicaRecordWire.SumBytes - unread.Bytes + (page * PageSize);
        if (start != _pageStart)
            _page = Journal!.File.ReadPadded(start, Math.Min(PageSize, _length - start));
        _pageStart = start;
        return BinaryPrimitives.ReadUInt32LittleEndian(_page.AsSpan((int)inPage));
    }

    public void Dispose() => Journal?.File.Dispose();

    private static RecordFile? Read(IVolumeFile file)
    {
        const int lead = ReplicaRecordWire.LeadBytes;
        var length = file.Length;
        if (length <= PageSize || ReplicaRecordWire.HeaderLength(file.ReadPadded(0, lead)) is not { } headLength)
        {
            var whole = length < Array.MaxLength ? ReplicaRecordWire.Read(file.ReadPadded(0, length)) : null;
            return whole is null or { Blocks.Unread: not null } ? null : new RecordFile(whole, null, length);
        }
        if (headLength <= 0 || headLength >= length - lead)
            return null;
        if (ReplicaRecordWire.Read(file.ReadPadded(lead, headLength)) is not { Blocks.Unread: { } sums } head)
            return null;

        var end = ReplicaRecordWire.LengthOf(headLength, sums);
        var journal = new PatchJournal(file, end);
        return end == length || (end < length && journal.TryLoad()) ? new RecordFile(head, journal, end) : null;
    }

    private void Apply(PatchJournalEntry entry)
    {
        _overlay = entry.Overlay;
        Head = entry.Record with { Blocks = _overlay.Describe(_stored.Blocks!, (long)entry.Record.Size) };
    }

    private ReplicaRecord Load()
    {
        var stored = ReplicaRecordWire.Read(Journal!.File.ReadPadded(0, _length))
            ?? throw new DiskFault(Errno.InputOutput, $"the record of file {Head.File} is damaged")
            {
                BasisFault = ReplicaFault.Broken,
            };
        return Head with { Blocks = _overlay?.Load(Head.Blocks!, stored.Blocks!, Head.Checksum.Type) ?? stored.Blocks };
    }
}
