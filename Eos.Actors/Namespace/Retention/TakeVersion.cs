using Eos.Api;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Points a file whose recorded data is gone at the data found on disk, for example after a metadata restore. Nothing
/// is deleted. Root only.
/// </summary>
/// <param name="Replaces">The open id that the file must still have.</param>
/// <param name="Found">The record whose open id, content and modification time are adopted.</param>
internal sealed record TakeVersion(DirectoryId Directory, Call Call, string Name, OpenId Replaces, FileRecord Found)
    : INamedCommand
{
    public static Manifest Manifest { get; } =
        DirectoryWire.Command<TakeVersion>(
            "dir.take-version",
            (m, w) =>
            {
                w.Text(3, m.Name);
                w.Value(4, KernelShapes.Open, m.Replaces);
                w.Part(5, RecordShapes.File, m.Found);
            },
            r => new TakeVersion(
                DirectoryWire.To(r),
                DirectoryWire.CallOf(r),
                r.Text(3),
                r.Part(4, KernelShapes.Open),
                r.Part(5, RecordShapes.File)
            )
        );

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
