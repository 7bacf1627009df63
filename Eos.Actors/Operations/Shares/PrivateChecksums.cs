using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Hides the checksums of files that a share lists but does not open, since they confirm a guess.</summary>
internal static class PrivateChecksums
{
    public static FileRecord ShownTo(this DirectoryClient.FoundFile file, Caller caller) =>
        file.Record.ShownTo(caller, file.Above);

    public static FileRecord ShownTo(this FileRecord file, Caller caller, DirectoryRecord? directory)
    {
        if (directory is null || caller.ShareIn(directory.Id) is null)
            return file;
        if (Authorization.Authorize(caller, EntryAction.Inspect, directory, file).IsAllowed)
            return file;

        var content = file.Content with { Checksum = Checksum.None };
        return file with { Content = content, Attributes = file.Attributes.RemoveRange(ObjectAttributes.ContentKeys) };
    }
}
