namespace Eos.Fst;

/// <summary>The pure rules for which packs a disk compacts when it is short of space.</summary>
internal static class PackSpaceRules
{
    /// <summary>The size of a copy's keep marker, which holds two locations.</summary>
    private const int KeepMarkBytes = PackFrame.PrefixSize + (2 * ItemPlace.Bytes);

    /// <summary>The max number of bytes that a compaction copies for each byte that it frees.</summary>
    private const int MaxCopiedPerFreed = 100;

    /// <summary>Checks whether the space above the headroom is less than one pack or the deleted data.</summary>
    public static bool IsShortOfSpace(ulong free, ulong headroom, long dead, PackLimits limits) =>
        free < headroom || free - headroom < (ulong)Math.Max(dead, limits.PackBytes);

    /// <summary>Checks whether a compaction frees enough space and its copies fit. They may use the headroom.</summary>
    public static bool FreesSpace(PackUse use, ulong free, PackLimits limits)
    {
        // Each batch of copies, and each batch of their marks, is padded to a page.
        var padding = ((use.Living / limits.BatchBytes) + 2) * 2 * PackFiles.PageSize;
        var written = use.Living + ((long)use.Items * KeepMarkBytes) + padding;
        return use.Length - written > use.Living / MaxCopiedPerFreed && (ulong)written <= free;
    }
}
