using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Defines the messages for allocating blocks of file and directory ids, which are never reused. A gateway requests a
/// block ahead of need and retries with the same operation id. A lost reply wastes only the ids in its block.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static partial class IdProtocol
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
    [Message("id.take")]
    public sealed partial record TakeBlock([Field(1)] Counter Counter, [Field(2)] uint Count, [Field(3)] OpId Op);

    /// <summary>Excludes all ids up to <c>UpTo</c> from allocation. The reply is <see cref="Reserved"/>.</summary>
    [Message("id.reserve")]
    public sealed partial record Reserve([Field(1)] Counter Counter, [Field(2)] ulong UpTo, [Field(3)] OpId Op);

    // Replies.

    [Message("id.reserved")]
    public sealed partial record Reserved([Field(1)] Counter Counter, [Field(2)] ulong UpTo, [Field(3)] OpId Op);

    [Message("id.taken")]
    public sealed partial record BlockTaken(
        [Field(1)] Counter Counter,
        [Field(2)] ulong First,
        [Field(3)] uint Count,
        [Field(4)] OpId Op
    );

    // Events.

    /// <summary>Records that all ids below <paramref name="Next"/> are allocated.</summary>
    [Message("id.e.granted")]
    public sealed partial record BlockGranted([Field(1)] Counter Counter, [Field(2)] ulong Next);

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
