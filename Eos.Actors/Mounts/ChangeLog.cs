using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>The directories that were changed last on a node, or leased last by its mounts.</summary>
internal sealed class ChangeLog
{
    public const int Room = 8192;

    private readonly ulong[] _ring = new ulong[Room];

    /// <summary>Tells this log from the one that the node had before a restart.</summary>
    public ulong Id { get; } = LeaseBook.NewNumber();

    public ulong Count { get; private set; }

    /// <returns>The new count.</returns>
    public ulong Add(DirectoryId directory)
    {
        _ring[Count++ % Room] = directory.Value;
        return Count;
    }

    /// <returns>The count of all changes, and the directories of those not seen; null: forgotten.</returns>
    public (ulong Count, ImmutableArray<ulong>? Directories) After(ulong seen)
    {
        if (seen > Count || Count - seen > Room)
            return (Count, null);

        var changed = new HashSet<ulong>();
        for (var at = seen; at < Count; at++)
            changed.Add(_ring[at % Room]);
        return (Count, [.. changed]);
    }
}
