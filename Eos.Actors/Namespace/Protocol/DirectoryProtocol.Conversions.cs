using Eos.Kernel;

namespace Eos.Namespace;

// Layout conversion, which keeps the identity of the file.
public static partial class DirectoryProtocol
{
    /// <summary>
    /// Opens a file to copy its data into another layout. The new locations take over at commit, unless the file was
    /// written meanwhile. Root only. The reply is <see cref="FileOpened"/>, or EBUSY while the file is being written.
    /// </summary>
    /// <param name="Plan">The plan, with the file's own id and the open whose data is copied.</param>
    public sealed record OpenConversion(DirectoryId Directory, Call Call, string Name, OpenPlan Plan) : IFileCommand
    {
        LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

        Decision ICommand.Decide(DirectoryState directory, Facts facts) => ConversionRules.Open(directory, this, facts);
    }
}
