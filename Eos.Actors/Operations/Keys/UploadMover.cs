using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Moves multipart uploads to the parent of a directory that looks empty to the user who removes it. It acts as root,
/// because the uploads may belong to anybody.
/// </summary>
internal sealed class UploadMover(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Returns true if uploads were all that the directory had besides a marker, and have left.</summary>
    public async Task<bool> VacateAsync(EosPath path, DirectoryId directory)
    {
        if (await ReadAsync(directory) is not var (self, entries) || entries.Count == 0)
            return false;
        if (await AskAsync(Lookup(self.Parent, "")) is not DirectoryProtocol.Found { Self: var parent })
            return false;

        var records = entries.FindAll(entry => UploadNames.IdOfRecord(entry.Name) is not null);
        var ids = records.Select(record => UploadNames.IdOfRecord(record.Name)).ToHashSet();
        var parts = entries.FindAll(IsPart);
        if (
            parts.Count + records.Count < entries.Count
            || records.Exists(record => UploadAttributes.BucketOf(record.File) == directory)
            || !(HasSameAccess(self, parent, path.Name) || entries.TrueForAll(IsOwnerOnly))
        )
            return false;

        // The records go last, so that a retry finds them. A part can arrive until its record has left.
        if (!await MoveAsync([.. parts, .. records]))
            return false;
        var late = await ReadAsync(directory);
        return await MoveAsync(late?.Entries.FindAll(IsPart) ?? []);

        bool IsPart(FileEntry entry) => ids.Contains(UploadNames.IdOfPart(entry.Name));

        bool IsOwnerOnly(FileEntry entry) =>
            PosixRules.ModeApplies(self, entry.File) && (entry.File.Mode & Modes.GroupAndOthers) == 0;

        async Task<bool> MoveAsync(List<FileEntry> files)
        {
            foreach (var name in files.Select(file => file.Name))
            {
                var order = new MoveOrder(path.Child(name), directory, name, parent.Id, name, Overwrite: true);
                if (await WithOwnIdAsync(call => MoveEntryAsync(order, call)) is not Done)
                    return false;
            }

            return true;
        }
    }

    /// <summary>Checks that the parent admits the same users, since a part is as readable as its directory.</summary>
    private static bool HasSameAccess(DirectoryRecord self, DirectoryRecord parent, string name) =>
        self.Owner == parent.Owner
        && ((self.Mode ^ parent.Mode) & Modes.PermissionsAndSticky) == 0
        && self.Attributes.Remove(ObjectAttributes.Folder)
            .SequenceEqual(
                AttributeRules
                    .Inherited(parent with { Mode = parent.Mode | Permission.Inherit }, name)
                    .Remove(ObjectAttributes.Folder)
            );

    /// <returns>The records and parts, or null if the directory has other entries than these and a marker.</returns>
    private async Task<(DirectoryRecord Self, List<FileEntry> Entries)?> ReadAsync(DirectoryId directory)
    {
        var (self, entries) = (default(DirectoryRecord), new List<FileEntry>());
        await foreach (var (page, error) in Session.ReadPagesAsync(directory))
        {
            if (error is not null || !page.Entries.All(IsInvisible))
                return null;
            self = page.Self;
            entries.AddRange(page.Entries.OfType<FileEntry>().Where(entry => UploadNames.IsRecordOrPart(entry.Name)));
        }

        return (self!, entries);

        static bool IsInvisible(DirectoryEntry entry) =>
            entry is FileEntry && EntryRoles.OfName(entry.Name) is EntryRole.UploadPart or EntryRole.FolderMarker;
    }
}
