using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads a version that has patches in the journal, before, while and after they are merged. Not thread-safe.
/// </summary>
/// <remarks>
/// The space of merged patches is reused, so a read counts only if the root has not changed. Otherwise the bytes come
/// from the latest version, and the block checksums show whether they still belong to this one.
/// </remarks>
internal sealed class PatchedBytes
{
    private readonly PatchJournalEntry _entry;
    private readonly PatchMap _patches;
    private PatchJournal _journal;

    /// <summary>The patches that the data lacks, according to the root of <see cref="_journal"/>.</summary>
    private PatchMap _unmerged;

    public PatchedBytes(PatchJournal journal, PatchJournalEntry entry)
    {
        _journal = journal;
        _entry = entry;
        _unmerged = _patches = new PatchMap(entry.Patches);
        DataEnd = entry.CutAt ?? (long)entry.Record.Size;
        for (var index = entry.Patches.Length - 1; index >= 0 && entry.Patches[index].End >= DataEnd; index--)
            DataEnd = Math.Min(DataEnd, entry.Patches[index].Start);
    }

    /// <summary>The length that the data file must have. A power cut can take an end that patches cover.</summary>
    public long DataEnd { get; }

    public int Read(IVolumeFile data, Span<byte> into, long at)
    {
        var (length, position) = _patches.Find(at, into.Length);
        if (position is not null)
            return ReadPatch(data, into[..length], at);
        if (at < DataEnd)
            return data.Read(into[..(int)Math.Min(length, DataEnd - at)], at);

        into[..length].Clear();
        return length;
    }

    /// <summary>Checks whether the data has all patches by now. Needs the file's lock.</summary>
    public bool IsMerged()
    {
        Reload();
        return _unmerged != _patches && _unmerged.All.Count == 0;
    }

    private int ReadPatch(IVolumeFile data, Span<byte> into, long at)
    {
        while (true)
        {
            var (length, position) = _unmerged.Find(at, into.Length);
            var read = position is null
                ? data.Read(into[..length], at)
                : _journal.File.Read(into[..length], _journal.PatchesStart + position.Value);
            if (!_journal.HasChanged())
                return read;
            Reload();
        }
    }

    private void Reload()
    {
        _journal = new PatchJournal(_journal.File, _journal.Start);
        if (!_journal.TryLoad())
            throw new DiskFault(Errno.InputOutput, $"the record of file {_entry.Record.File} is damaged");

        var isPending = _journal.ReadPending()?.Record.Open == _entry.Record.Open;
        _unmerged = isPending ? _patches : new PatchMap(_journal.Unmerged);
    }
}
