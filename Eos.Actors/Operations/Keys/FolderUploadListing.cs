using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Lists the uploads of <see cref="Client.FolderMultipartUpload"/>.</summary>
internal static class FolderUploadListing
{
    /// <summary>Returns one page of the uploads after an id, none at the end, or null after an error.</summary>
    public static async Task<ImmutableArray<UploadRow>?> ReadAsync(
        DirectorySession session,
        DirectoryId bucket,
        string after
    )
    {
        var query = new DirectoryProtocol.ReadPage(
            bucket,
            session.Facts.NewOp(),
            ObjectNames.Parts + after,
            EntryPages.MaxEntries
        );
        if (await session.AskAsync(query) is not DirectoryProtocol.Page { Entries: var entries })
            return null;
        return
        [
            .. from child in entries.OfType<ChildEntry>()
            where child.Name.StartsWith(ObjectNames.Parts, StringComparison.Ordinal)
            let id = child.Name[ObjectNames.Parts.Length..]
            let key = Uri.UnescapeDataString(child.Seed.Attributes.GetValueOrDefault(ObjectAttributes.Folder, ""))
            where !UploadNames.IsId(id)
            select new UploadRow(id, key, child.Seed.Owner, child.Seed.Times.Born),
        ];
    }
}
