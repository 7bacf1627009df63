using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The ids that snapshots use. An entry in a snapshot has a virtual id: its real id, with the snapshot's slot in the
/// high bits. A tree's mark is followed by the ids of the directories that hold its preserved files.
/// </summary>
internal static class TreeSnapshotIds
{
    /// <summary>The slot of <c>.snap</c> itself, which lists the snapshots.</summary>
    public const int ListSlot = 511,
        MaxSlot = ListSlot - 1;

    public const int StoreDirectories = 16;

    /// <summary>The lowest value for <c>ns reserve-ids</c> that lets real ids reach the bits of the slot.</summary>
    public const ulong ReservationLimit = 1UL << (SlotShift - 1);

    private const int SlotShift = 52;

    public static bool IsVirtual(ulong id) => SlotOf(id) != 0;

    public static int SlotOf(ulong id) => (int)(id >> SlotShift);

    public static ulong Virtual(int slot, ulong id) => ((ulong)slot << SlotShift) | id;

    public static DirectoryId Virtual(int slot, DirectoryId id) => new(Virtual(slot, id.Value));

    public static DirectoryId Real(DirectoryId id) => new(id.Value & ((1UL << SlotShift) - 1));

    public static byte ShardOf(FileId file) => (byte)(file.Value % StoreDirectories);

    public static DirectoryId StoreDirectory(DirectoryId mark, int shard) => new(mark.Value + 1 + (ulong)shard);

    /// <summary>Checks whether the directory holds preserved files, or is the parent of those that do.</summary>
    public static bool IsStore(DirectoryId mark, DirectoryId directory) =>
        mark != default && directory.Value >= mark.Value && directory.Value - mark.Value <= StoreDirectories;
}
