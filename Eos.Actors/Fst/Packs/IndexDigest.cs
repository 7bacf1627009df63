using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// The sum of the checksums of all file rows in a <see cref="PackIndex"/>, which a scrub recomputes. A mismatch reveals
/// a lost or outdated row, which per-row checksums cannot detect. Not thread-safe.
/// </summary>
internal sealed class IndexDigest
{
    private uint _scrubbed;

    /// <summary>The digest, or null if the index has rows without checksums.</summary>
    public uint? Value { get; set; } = 0;

    /// <summary>The last file whose row the scrub has read.</summary>
    public FileId Cursor { get; private set; }

    /// <summary>Updates the digest for a changed row. Null stands for an absent row.</summary>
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

    /// <summary>Verifies the digest after all rows were read, or sets it if the index has none.</summary>
    public void EndScrub()
    {
        if ((Value ??= _scrubbed) != _scrubbed)
            throw IRowFile.Damage("the rows of the pack index do not match its digest");
        _scrubbed = 0;
        Cursor = default;
    }

    private static uint ChecksumOf(FileId file, ItemPlace? place) =>
        place is { } some ? PackIndexFile.ChecksumOf((long)file.Value, some.ToBytes()) : 0;
}
