using Eos.Kernel;

namespace Eos.Namespace;

// Storing a file in another layout. It stays the same file.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// Opens a file for its own bytes in another layout: its places are written again and take over at the commit, if
    /// nobody has written the file meanwhile. Answered <see cref="FileOpened"/>; EBUSY while it is being written. Root
    /// only.
    /// </summary>
    /// <param name="Plan">With the file's own number, and the open whose bytes are copied.</param>
    public sealed record OpenConversion(DirectoryId Directory, Call Call, string Name, OpenPlan Plan) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ConversionRules.Open(directory, this, facts);
    }
}
