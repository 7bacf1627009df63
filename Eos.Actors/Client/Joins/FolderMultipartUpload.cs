using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// A multipart upload that was begun in format 7: a hidden directory in the bucket with a file for each part, and an
/// empty plan file as its record. No new ones are created, but a converted instance may still have some.
/// </summary>
internal sealed record FolderMultipartUpload(EosClient Client, KeyAddress At, string Folder, FileRecord Record)
    : MultipartUpload(Client, At, Folder, Record)
{
    private const int IdLength = 32;

    /// <summary>The plan file's name. It sorts before the part numbers, so the plan is removed first.</summary>
    private const string PlanName = "+plan";

    public override ImmutableArray<FsId> Filesystems => Record.Content.Locations;

    private PartsFolder Directory => new(Client, At with { Key = "" }, Folder);

    public static bool IsId(string text) => text.Length == IdLength && text.All(char.IsAsciiHexDigitLower);

    /// <inheritdoc cref="MultipartUpload.FindAsync"/>
    public static async Task<MultipartUpload?> FindAsync(
        EosClient client,
        KeyAddress at,
        PartRange range,
        CancellationToken cancel
    )
    {
        var found = await client.FindKeyAsync(at with { Key = PlanName }, "", cancel);
        if (found.File is not { } plan || UploadAttributes.KeyOf(plan) != at.Key)
            return null;

        var upload = new FolderMultipartUpload(client, at, found.Path[..found.Path.LastIndexOf('/')], plan);
        return upload with
        {
            Parts = await upload.Directory.ListPartsAsync(UploadNames.FormatNumber(range.First), range.Max, cancel),
        };
    }

    public override KeyUpload PartTarget(int number) =>
        new(Client, At with { Key = UploadNames.FormatNumber(number) }, BucketVersioning.Off) { Folder = Folder };

    /// <remarks>The directory takes a part even if the plan file is gone.</remarks>
    public override async Task<bool> HasKeptPartAsync(CancellationToken cancel) =>
        await FindAsync(Client, At, PartRange.None, cancel) is not null;

    public override async Task<StoredObject> CompleteAsync(
        KeyUpload target,
        List<FileSnapshot> parts,
        ImmutableSortedDictionary<string, string> attributes,
        CancellationToken cancel
    )
    {
        var stored = await target.JoinAsync(parts, attributes, new() { Parts = Folder }, cancel);
        await Directory.DropAsync();
        return stored;
    }
}
