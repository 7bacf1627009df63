using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.UploadProtocol;

namespace Eos.Client;

/// <summary>Selects at most <c>Max</c> parts, from the number <c>First</c> on.</summary>
internal readonly record struct PartRange(int First, int Max)
{
    public static readonly PartRange None = new(1, 0),
        All = new(1, UploadNames.MaxParts);
}

/// <summary>An S3 multipart upload in progress. See <see cref="UploadNames"/>.</summary>
/// <param name="At">The key of the future object, with the upload's id.</param>
/// <param name="Folder">The path of the directory with the record and the parts.</param>
internal record MultipartUpload(EosClient Client, KeyAddress At, string Folder, FileRecord Record)
{
    /// <summary>The parts that the lookup has asked for, in the order of their numbers.</summary>
    public List<(int Number, FileSnapshot Part)> Parts { get; init; } = [];

    /// <summary>The filesystems on which the parts can be joined in place.</summary>
    public virtual ImmutableArray<FsId> Filesystems => UploadAttributes.FilesystemsOf(Record);

    /// <inheritdoc cref="UploadFound.MustJoin"/>
    private bool MustJoin { get; init; }

    /// <inheritdoc cref="UploadFound.MovedTo"/>
    private KeyAddress? MovedTo { get; init; }

    /// <summary>Returns an upload with some of its parts, or null if the key has no upload with that id.</summary>
    public static async Task<MultipartUpload?> FindAsync(
        EosClient client,
        KeyAddress at,
        PartRange range,
        CachedBucket? cached,
        CancellationToken cancel
    )
    {
        var parts = new List<(int Number, FileSnapshot Part)>();
        for (var (first, mustJoin) = (range.First, false); ; first = parts[^1].Number + 1)
        {
            var page = await client.AskAsync<UploadFound>(
                head => new FindUpload(head, at, first, range.Max - parts.Count) { Bucket = cached },
                cancel
            );
            if (page.Record is not { } record)
                return null;

            mustJoin |= page.MustJoin;
            foreach (var (number, file) in page.Parts)
                parts.Add((number, new(client, $"{page.Folder}/{UploadNames.PartOf(at.Upload, number)}", file)));
            if (!page.More || parts.Count >= range.Max)
                return new(client, at, page.Folder, record)
                {
                    Parts = parts,
                    MustJoin = mustJoin,
                    MovedTo = page.MovedTo,
                };
        }
    }

    public virtual KeyUpload PartTarget(int number) =>
        new(Client, (MovedTo ?? At) with { Part = number }, BucketVersioning.Off) { Folder = Folder };

    /// <summary>Checks whether the upload was unfinished when a part was stored. Its directory ensures that.</summary>
    public virtual Task<bool> HasKeptPartAsync(CancellationToken cancel) => Task.FromResult(true);

    /// <summary>Stores the object and ends the upload. An only part becomes the object; others are joined.</summary>
    public virtual async Task<StoredObject> CompleteAsync(
        KeyUpload target,
        List<FileSnapshot> parts,
        ImmutableSortedDictionary<string, string> attributes,
        CancellationToken cancel
    )
    {
        if (MovedTo is null)
            target = target with { Folder = Folder, Ends = At.Upload };
        var options = new PutOptions { Parts = $"{Folder}/{UploadNames.RecordOf(At.Upload)}" };
        var stored = await (
            parts is [var only] && !MustJoin && MovedTo is null
                ? PublishAsync(target, only, attributes, cancel)
                : target.JoinAsync(parts, attributes, options, cancel)
        );
        if (MovedTo is not null || Parts.Count >= UploadRules.MaxRemovedParts)
            await Client.TryDropUploadAsync(MovedTo ?? At);
        return stored;
    }

    private static async Task<StoredObject> PublishAsync(
        KeyUpload target,
        FileSnapshot part,
        ImmutableSortedDictionary<string, string> attributes,
        CancellationToken cancel
    )
    {
        var change = new KeyChange(KeyAction.Publish, target.Versioning)
        {
            Source = part.Path[(part.Path.LastIndexOf('/') + 1)..],
            SourceOpen = part.File.Open,
            Attributes = attributes,
            Ends = target.Ends,
        };
        await Conflicts.RetryAsync(async () =>
            await target.Client.ChangeKeyAsync(
                target.At,
                change with
                {
                    Expects = await target.CheckAsync(cancel),
                },
                CancellationToken.None
            )
        );
        return new(new(part.File.Id, part.File.Content.Size, part.File.Content.Checksum), attributes);
    }
}
