using Eos.Kernel;

namespace Eos.Namespace;

// What a directory is told to keep nodes small.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// Store the whole state if there are events after the last one that was stored, so that older events can go.
    /// Answered <see cref="Done"/> when the directory has begun with it.
    /// </summary>
    public sealed record Condense(DirectoryId Directory, OpId Op) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => new Done(Directory, Op);
    }

    /// <summary>Go to sleep: whoever asks next wakes it. Never leaves the process, and is not answered.</summary>
    public sealed record Sleep;
}
