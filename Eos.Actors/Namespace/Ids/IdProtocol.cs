using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Defines the messages for allocating blocks of file and directory ids, which are never reused. A gateway requests a
/// block ahead of need and retries with the same operation id. A lost reply wastes only the ids in its block.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IdProtocol
{
    /// <summary>Identifies an id counter. Values may only be appended.</summary>
    public enum Counter
    {
        File = 1,
        Directory = 2,
    }

    // Commands.

    /// <summary>
    /// Requests a block of <paramref name="Count"/> ids. A retry may return the same block or a new one.
    /// </summary>
    public sealed record TakeBlock(Counter Counter, uint Count, OpId Op);

    /// <summary>Excludes all ids up to <c>UpTo</c> from allocation. The reply is <see cref="Reserved"/>.</summary>
    public sealed record Reserve(Counter Counter, ulong UpTo, OpId Op);

    // Replies.

    public sealed record Reserved(Counter Counter, ulong UpTo, OpId Op);

    public sealed record BlockTaken(Counter Counter, ulong First, uint Count, OpId Op);

    // Events.

    /// <summary>Records that all ids below <paramref name="Next"/> are allocated.</summary>
    public sealed record BlockGranted(Counter Counter, ulong Next);

    // State.

    /// <summary>The allocator's state and snapshot: the next free id of each counter.</summary>
    public sealed record IdState(ImmutableSortedDictionary<Counter, ulong> Next)
    {
        /// <summary>The initial state. File ids start at 1, and directory 1 is the root.</summary>
        public static readonly IdState Empty = new(
            ImmutableSortedDictionary<Counter, ulong>
                .Empty.Add(Counter.File, 1)
                .Add(Counter.Directory, DirectoryId.Root.Value + 1)
        );

        public IdState Apply(BlockGranted e) => new(Next.SetItem(e.Counter, e.Next));
    }
}
