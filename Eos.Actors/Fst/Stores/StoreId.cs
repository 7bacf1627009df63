using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The id of a metadata store, which its disks carry in their labels. A restore keeps it.</summary>
internal static class StoreId
{
    /// <summary>The key of the id in the store's configuration.</summary>
    public const string Row = "store.id";

    private const string UpgradedPrefix = "upgraded-";

    /// <summary>For a store that has had no disks yet.</summary>
    public static string CreateNew() => $"{OpSource.Fresh().Next().Client:n}";

    /// <summary>For a store of an earlier format, whose disks may have labels without a store id.</summary>
    public static string CreateUpgraded() => UpgradedPrefix + CreateNew();

    public static bool IsUpgraded(string id) => id.StartsWith(UpgradedPrefix, StringComparison.Ordinal);
}
