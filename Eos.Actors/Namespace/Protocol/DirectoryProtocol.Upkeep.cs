using Eos.Kernel;

namespace Eos.Namespace;

// Messages that limit the memory and storage that directories use.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// Saves a snapshot if there are events since the last one, so that older events can be deleted. The reply is
    /// <see cref="Done"/> once saving has started.
    /// </summary>
    [Message("dir.condense")]
    public sealed partial record Condense(DirectoryId Directory, OpId Op) : IQuery
    {
        IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

        IReply IQuery.Answer(DirectoryState directory) => new Done(Directory, Op);
    }

    /// <summary>Passivates the directory until its next request. A local message without a reply.</summary>
    public sealed record Sleep;
}
