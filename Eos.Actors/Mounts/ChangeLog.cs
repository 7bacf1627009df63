using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>A ring buffer of the directories most recently changed on a node, or leased by its mounts.</summary>
internal sealed class ChangeLog
{
    public const int Room = 8192;

    private readonly ulong[] _ring = new ulong[Room];

    /// <summary>A random id that distinguishes this log from the node's log before a restart.</summary>
    public ulong Id { get; } = LeaseBook.NewNumber();

    public ulong Count { get; private set; }

    /// <returns>The new total count.</returns>
    public ulong Add(DirectoryId directory)
    {
        _ring[Count++ % Room] = directory.Value;
        return Count;
    }

    /// <returns>The total count, and the directories added after <c>seen</c> (null if overwritten).</returns>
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
