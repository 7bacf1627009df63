using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Creates the id of a metadata store, which is stored in disk labels and survives restores.</summary>
internal static class StoreId
{
    /// <summary>The key of the id in the store's configuration.</summary>
    public const string Row = "store.id";

    private const string UpgradedPrefix = "upgraded-";

    /// <summary>Creates the id for a store that has never had disks.</summary>
    public static string CreateNew() => $"{OpSource.Fresh().Next().Client:n}";

    /// <summary>Creates the id for an upgraded store, whose disks may have labels without a store id.</summary>
    public static string CreateUpgraded() => UpgradedPrefix + CreateNew();

    public static bool IsUpgraded(string id) => id.StartsWith(UpgradedPrefix, StringComparison.Ordinal);
}
