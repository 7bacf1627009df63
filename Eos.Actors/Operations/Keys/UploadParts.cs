using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Reads the parts of an unfinished upload for the gateway's own decisions.</summary>
internal sealed class UploadParts(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    /// <summary>Returns the numbered parts of an upload with a record, or null if they can't be read.</summary>
    public async Task<List<FileRecord>?> ReadAsync(DirectoryId directory, string upload)
    {
        var parts = new List<FileRecord>();
        for (var first = 0; ; )
        {
            var query = new UploadCommands.ReadUpload(directory, Facts.NewOp(), upload, first, UploadNames.MaxParts);
            if (await AskAsync(query) is not UploadCommands.UploadPage { Record: not null } page)
                return null;

            parts.AddRange(page.Parts.Select(part => part.File));
            if (!page.More)
                return parts;
            first = page.Parts[^1].Number + 1;
        }
    }

    /// <summary>Returns the usage of the caller's parts, which are removed when the joined file is stored.</summary>
    /// <param name="upload">The path of the upload's record or of its directory, or empty for none.</param>
    /// <param name="directory">The directory of the joined file.</param>
    public async Task<Usage> MeasureAsync(string upload, KnownPlace directory, LayoutId layout)
    {
        if (upload.Length == 0)
            return default;

        var path = EosPath.ParseUnchecked(upload);
        var owner = OwnershipRules.OwnerOfNew(Caller, directory.Record);
        if (!path.IsRoot && UploadNames.IdOfRecord(path.Name) is { } id)
        {
            var (home, _) = await GetCachedDirectoryAsync(path.Parent);
            if (home is null || home.DeepestQuotaNode != directory.DeepestQuotaNode)
                return default;

            var files = await ReadAsync(home.Directory, id) ?? [];
            return files
                .Where(file => file.Owner == owner)
                .Aggregate(default(Usage), (sum, file) => sum + Usage.Measure(file));
        }

        if (await StatEntryAsync(path) is not (FoundDirectory { Record: var parts, Counts: var counts }, null))
            return default;
        if (!parts.HoldsParts() || parts.Owner != owner)
            return default;

        var (place, _) = await GetCachedDirectoryAsync(path);
        return place?.DeepestQuotaNode == directory.DeepestQuotaNode
            ? new(counts.Files, counts.Bytes, layout.PhysicalOf(counts.Bytes), 0, 0)
            : default;
    }
}
