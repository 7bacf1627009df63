using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Points a file whose recorded data is gone at the data found on disk, for example after a metadata restore. Nothing
/// is deleted. Root only.
/// </summary>
/// <param name="Replaces">The open id that the file must still have.</param>
/// <param name="Found">The record whose open id, content and modification time are adopted.</param>
[Message("dir.take-version")]
internal sealed partial record TakeVersion(
    DirectoryId Directory,
    Call Call,
    string Name,
    [Field(4)] OpenId Replaces,
    [Field(5)] FileRecord Found
) : INamedCommand
{
    LinkedAttributes ICommand.LinkedAttributes => LinkedAttributes.Unused;

    Decision ICommand.Decide(DirectoryState directory, Facts facts)
    {
        if (!Call.Caller.IsRoot)
            return this.Refuse(Errno.NotPermitted, "only root can replace the recorded contents of a file");
        if (
            directory.Entries.Find(Name) is not FileEntry { File: var file }
            || file.Id != Found.Id
            || file.Open != Replaces
        )
            return this.Refuse(Errno.Stale, $"'{Name}' was modified concurrently");
        if (Found.Content.Locations.Any(fs => directory.Unlinked.GetValueOrDefault(fs)?.Contains(file.Id) == true))
            return this.Refuse(Errno.Busy, $"the data found for '{Name}' is waiting for deletion on a filesystem");
        var times = file.Times with { Changed = facts.Now, Modified = Found.Times.Modified };
        var isSameData = Found.Content.Generation == file.Content.Generation;
        var content = isSameData ? Found.Content with { Lineage = file.Content.Lineage } : Found.Content;
        var taken = file with { Open = Found.Open, Content = content, Times = times };
        return Decision.Accept(new FileMade(this.StampAt(facts), Name, taken), this.Done());
    }
}
