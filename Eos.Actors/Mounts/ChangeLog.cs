using System.Collections.Immutable;
using Eos.Kernel;

namespace Eos.Mounts;

/// <summary>A ring buffer of the directories most recently changed on a node, or leased by its mounts.</summary>
internal sealed class ChangeLog
{
    public const int Capacity = 8192;

    private readonly (ulong Directory, ulong Author)[] _ring = new (ulong, ulong)[Capacity];

    /// <summary>A random id that distinguishes this log from the node's log before a restart.</summary>
    public ulong Id { get; } = MountLeaseTable.NewId();

    public ulong Count { get; private set; }

    /// <param name="author">The <see cref="MountAuthor"/> that has changed or leased the directory, or 0.</param>
    /// <returns>The new total count.</returns>
    public ulong Add(DirectoryId directory, ulong author = 0)
    {
        _ring[Count++ % Capacity] = (directory.Value, author);
        return Count;
    }

    /// <returns>
    /// The total count, the directories added after <c>seen</c> (null if overwritten), and the author of each one,
    /// which is 0 if there were several.
    /// </returns>
    public (ulong Count, ImmutableArray<ulong>? Directories, ImmutableArray<ulong> Authors) After(ulong seen)
    {
        if (seen > Count || Count - seen > Capacity)
            return (Count, null, []);

        var added = new Dictionary<ulong, ulong>();
        for (var at = seen; at < Count; at++)
            AddAuthor(added, _ring[at % Capacity].Directory, _ring[at % Capacity].Author);
        return (Count, [.. added.Keys], [.. added.Values]);
    }

    /// <summary>Adds a directory to a table of sole authors, in which 0 stands for several.</summary>
    public static void AddAuthor(Dictionary<ulong, ulong> authors, ulong directory, ulong author) =>
        authors[directory] = authors.GetValueOrDefault(directory, author) == author ? author : 0;
}
