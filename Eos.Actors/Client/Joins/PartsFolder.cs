using Eos.Api;

namespace Eos.Client;

/// <summary>An S3 or ownCloud multipart upload: a hidden directory with a file for each part.</summary>
/// <param name="Folder">The path of the directory.</param>
internal record PartsFolder(EosClient Client, KeyAddress At, string Folder)
{
    public const int MaxParts = 10_000;

    /// <summary>Creates the upload's directory, unless an earlier request has created it.</summary>
    public static async Task<PartsFolder> BeginAsync(
        EosClient client,
        KeyAddress at,
        CachedBucket? cached,
        CancellationToken cancel
    ) => new(client, at with { Key = "" }, await client.PrepareKeyAsync(at, cached, cancel));

    /// <summary>Lists the parts and their numbers in name order, starting at the name <c>first</c>.</summary>
    public async Task<List<(int Number, FileSnapshot Part)>> ListPartsAsync(
        string first,
        int max,
        CancellationToken cancel
    ) =>
        [
            .. from row in await Client.ListKeysAsync(At, "", new KeyRange(first, "", max, false), cancel)
            where row is { File: not null, Key.Length: > 0 and <= 5 } && row.Key.All(char.IsAsciiDigit)
            select (
                int.Parse(row.Key, System.Globalization.CultureInfo.InvariantCulture),
                new FileSnapshot(Client, $"{Folder}/{row.Key}", row.File!)
            ),
        ];

    /// <summary>Stores the parts as one file, which takes over their quota.</summary>
    public Task<Stored> JoinAsync(
        string path,
        List<FileSnapshot> parts,
        PutOptions options,
        CancellationToken cancel
    ) => FileJoin.StoreAsync(Client, new(path), parts, options with { Parts = Folder }, cancel);

    /// <summary>Removes the upload. Errors are ignored, because any leftovers expire.</summary>
    public async Task DropAsync() =>
        await Client.DropUploadAsync(At, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
