using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The sum of the checksums of all files' rows in a <see cref="PackIndex"/>, and the same sum as far as a scrub has
/// read them. They differ if a row is lost or outdated, which no checksum of a row shows. Not thread-safe.
/// </summary>
internal sealed class IndexDigest
{
    private uint _scrubbed;

    /// <summary>Null: the index has rows without checksums.</summary>
    public uint? Value { get; set; } = 0;

    /// <summary>The scrub has read the rows up to this file.</summary>
    public FileId Cursor { get; private set; }

    /// <summary>A row has changed; null: there is none.</summary>
    public void Change(FileId file, ItemPlace? before, ItemPlace? after)
    {
        var difference = unchecked(ChecksumOf(file, after) - ChecksumOf(file, before));
        Value = unchecked(Value + difference);
        if (file.Value <= Cursor.Value)
            _scrubbed = unchecked(_scrubbed + difference);
    }

    public void AddScrubbed(FileId file, ItemPlace place)
    {
        _scrubbed = unchecked(_scrubbed + ChecksumOf(file, place));
        Cursor = file;
    }

    /// <summary>All rows are read. An index without a digest gets theirs.</summary>
    public void EndScrub()
    {
        if ((Value ??= _scrubbed) != _scrubbed)
            throw IRowFile.Damage("the rows of the index of packs differ from its digest");
        _scrubbed = 0;
        Cursor = default;
    }

    private static uint ChecksumOf(FileId file, ItemPlace? place) =>
        place is { } some ? PackIndexFile.ChecksumOf((long)file.Value, some.ToBytes()) : 0;
}
