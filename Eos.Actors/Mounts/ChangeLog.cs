using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>A ring buffer of the directories most recently changed on a node, or leased by its mounts.</summary>
internal sealed class ChangeLog
{
    public const int Capacity = 8192;

    private readonly ulong[] _ring = new ulong[Capacity];

    /// <summary>A random id that distinguishes this log from the node's log before a restart.</summary>
    public ulong Id { get; } = MountLeaseTable.NewId();

    public ulong Count { get; private set; }

    /// <returns>The new total count.</returns>
    public ulong Add(DirectoryId directory)
    {
        _ring[Count++ % Capacity] = directory.Value;
        return Count;
    }

    /// <returns>The total count, and the directories added after <c>seen</c> (null if overwritten).</returns>
    public (ulong Count, ImmutableArray<ulong>? Directories) After(ulong seen)
    {
        if (seen > Count || Count - seen > Capacity)
            return (Count, null);

        var changed = new HashSet<ulong>();
        for (var at = seen; at < Count; at++)
            changed.Add(_ring[at % Capacity]);
        return (Count, [.. changed]);
    }
}
