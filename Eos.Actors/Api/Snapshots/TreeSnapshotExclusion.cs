namespace Eos.Api;

/// <summary>
/// The latest range of snapshots that leave out a directory's contents. The default is empty.
/// </summary>
/// <param name="After">The last epoch before the range.</param>
/// <param name="Until">The last epoch in the range.</param>
internal readonly record struct TreeSnapshotExclusion(ulong After, ulong Until)
{
    private const ulong Forever = ulong.MaxValue;

    /// <summary>
    /// Whether new snapshots leave out the contents. In a record from a snapshot, whether that snapshot does.
    /// </summary>
    public bool IsActive => Until == Forever;

    /// <summary>Returns the range of a new subdirectory.</summary>
    public TreeSnapshotExclusion ForChild() => IsActive ? new(0, Forever) : default;

    /// <summary>
    /// Returns the range that applies to a file. A hard link's target has none, as its links may be anywhere.
    /// </summary>
    public TreeSnapshotExclusion ForFile(string name) =>
        EntryRoles.OfName(name) == EntryRole.HardLinkTarget ? default : this;

    /// <summary>Begins a range, or continues this one if no snapshot was created since its end.</summary>
    public TreeSnapshotExclusion BeginAfter(ulong epoch) => new(epoch == Until ? After : epoch, Forever);

    /// <summary>Returns the last of the ascending epochs that is outside the range, or 0.</summary>
    public ulong LatestOutside(IEnumerable<ulong> epochs)
    {
        var (after, until) = this;
        return epochs.LastOrDefault(epoch => epoch <= after || epoch > until);
    }
}
