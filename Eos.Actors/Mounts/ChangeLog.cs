using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>Which directories of this node have changed last. Safe for concurrent use.</summary>
internal sealed class ChangeLog
{
    public const int Room = 8192;

    private readonly Lock _lock = new();
    private readonly ulong[] _ring = new ulong[Room];
    private ulong _count;

    /// <summary>Tells this log from the one that the node had before a restart.</summary>
    public ulong Id { get; } = LeaseBook.NewNumber();

    public void Add(DirectoryId directory)
    {
        lock (_lock)
            _ring[_count++ % Room] = directory.Value;
    }

    /// <returns>The count of all changes, and the directories of those not seen; null: forgotten.</returns>
    public (ulong Count, ImmutableArray<ulong>? Directories) After(ulong seen)
    {
        lock (_lock)
        {
            if (seen > _count || _count - seen > Room)
                return (_count, null);

            var changed = new HashSet<ulong>();
            for (var at = seen; at < _count; at++)
                changed.Add(_ring[at % Room]);
            return (_count, [.. changed]);
        }
    }
}
