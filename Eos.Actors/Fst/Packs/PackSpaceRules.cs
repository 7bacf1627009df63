namespace Eos.Fst;

/// <summary>Which packs a disk compacts when it is short of space. Pure.</summary>
internal static class PackSpaceRules
{
    /// <summary>The mark that keeps a copy names two places.</summary>
    private const int KeepMarkBytes = PackFrame.LeadBytes + (2 * ItemPlace.Bytes);

    /// <summary>A compaction copies at most so many bytes for each one that it frees.</summary>
    private const int MaxCopiedPerFreed = 100;

    /// <summary>Less than a pack is left for users, or less than lies dead in packs.</summary>
    public static bool IsShortOfSpace(ulong free, ulong headroom, long dead, PackLimits limits) =>
        free < headroom || free - headroom < (ulong)Math.Max(dead, limits.PackBytes);

    /// <summary>Whether a compaction frees space, and its copies fit. They may use the headroom.</summary>
    public static bool FreesSpace(PackUse use, ulong free, PackLimits limits)
    {
        // Each batch of copies, and each batch of their marks, is padded to a page.
        var padding = ((use.Living / limits.BatchBytes) + 2) * 2 * PackFiles.Page;
        var written = use.Living + ((long)use.Items * KeepMarkBytes) + padding;
        return use.Length - written > use.Living / MaxCopiedPerFreed && (ulong)written <= free;
    }
}
