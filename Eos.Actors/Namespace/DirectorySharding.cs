using System.ComponentModel;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Maps directories to entities and shards. The entity id is the directory id as 16 hex digits, and the shard is a
/// stable hash of the id.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DirectorySharding
{
    /// <summary>The entity type name. It is part of actor names and persistence ids, and must never change.</summary>
    public const string TypeName = "dir";

    /// <summary>Returns the SplitMix64 hash of the id modulo the shard count. This must never change.</summary>
    public static int ShardOf(DirectoryId directory, int shards)
    {
        var x = directory.Value + 0x9e3779b97f4a7c15;
        x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
        x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
        return (int)((x ^ (x >> 31)) % (ulong)shards);
    }

    public static DirectoryId DirectoryOf(string entityId) =>
        new(ulong.Parse(entityId, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));

    /// <summary>The prefix of every directory's persistence id.</summary>
    public const string PersistenceIds = TypeName + "-";

    public static string PersistenceIdOf(DirectoryId directory) => PersistenceIds + directory;

    /// <summary>
    /// Returns the entity type and shard of a persistence id, or null if the id does not belong to the namespace.
    /// </summary>
    public static (string Type, string Shard)? ShardOf(string persistenceId, int shards)
    {
        if (persistenceId == Mover.Name)
            return (Mover.Name, Mover.Name);
        if (persistenceId == IdAllocator.Name)
            return (IdAllocator.Name, IdAllocator.Name);
        if (!persistenceId.StartsWith(PersistenceIds, StringComparison.Ordinal))
            return null;
        return ulong.TryParse(
            persistenceId.AsSpan(PersistenceIds.Length),
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture,
            out var directory
        )
            ? (TypeName, ShardOf(new DirectoryId(directory), shards).ToString(CultureInfo.InvariantCulture))
            : null;
    }
}
