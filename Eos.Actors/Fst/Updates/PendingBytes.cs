namespace Eos.Fst;

/// <summary>Reads the version of a pending update, before, while and after its patches are merged.</summary>
internal sealed class PendingBytes(RecordJournal journal, JournalEntry entry)
{
    private readonly PatchMap _patches = new(entry.Patches);

    /// <summary>The length that the data file must have.</summary>
    public long DataEnd => entry.CutAt ?? (long)entry.Record.Size;

    public int Read(IVolumeFile data, Span<byte> into, long at)
    {
        var (length, position) = _patches.Find(at, into.Length);
        if (position is not null)
        {
            var read = journal.File.Read(into[..length], journal.PatchesStart + position.Value);
            return journal.IsStillPending() ? read : data.Read(into[..length], at);
        }
        if (at < DataEnd)
            return data.Read(into[..(int)Math.Min(length, DataEnd - at)], at);

        into[..length].Clear();
        return length;
    }
}
