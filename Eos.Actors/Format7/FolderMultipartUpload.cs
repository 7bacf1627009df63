using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>
/// A multipart upload that was begun in format 7: a hidden directory in the bucket with a file for each part, and an
/// empty plan file as its record. It sends only requests that the gateways of that format know.
/// </summary>
internal sealed record FolderMultipartUpload(EosClient Client, KeyAddress At, string Folder, FileRecord Record)
    : MultipartUpload(Client, At, Folder, Record)
{
    private const int IdLength = 32;

    /// <summary>The plan file's name. It sorts before the part numbers, so the plan is removed first.</summary>
    private const string PlanName = "+plan";

    public override ImmutableArray<FsId> Filesystems => Record.Content.Locations;

    private PartsFolder Directory => new(Client, At with { Key = "" }, Folder);

    /// <summary>Returns the id that a new upload gets if the instance has format 7.</summary>
    public static string IdFor(NewUpload upload) => upload.Id[..IdLength];

    public static bool IsId(string text) => text.Length == IdLength && text.All(char.IsAsciiHexDigitLower);

    /// <summary>Stores the plan file in the new directory of an upload.</summary>
    public static async Task BeginAsync(
        PartsFolder directory,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
        try
        {
            var plan = UploadAttributes.ForObject(directory.At.Key, attributes);
            var target = TargetOf(directory, PlanName) with { Attributes = () => plan };
            await target.StoreAsync(Stream.Null, options with { Size = 0 }, cancel);
        }
        catch (EosException)
        {
            await directory.DropAsync();
            throw;
        }
    }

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

    public override KeyUpload PartTarget(int number) => TargetOf(Directory, UploadNames.FormatNumber(number));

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

    private static KeyUpload TargetOf(PartsFolder directory, string name) =>
        new(directory.Client, directory.At with { Key = name }, BucketVersioning.Off) { Folder = directory.Folder };
}
