using Eos.Api;

namespace Eos.Client;

/// <summary>An ownCloud chunked upload: a hidden directory with a file for each part.</summary>
/// <param name="Folder">The path of the directory.</param>
internal record PartsFolder(EosClient Client, KeyAddress At, string Folder)
{
    /// <summary>Creates the upload's directory, unless an earlier request has created it.</summary>
    public static async Task<PartsFolder> BeginAsync(EosClient client, KeyAddress at, CancellationToken cancel) =>
        new(client, at with { Key = "" }, await client.PrepareKeyAsync(at, cached: null, cancel));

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
    ) => FileJoin.StoreAsync(new(Client, path), parts, options with { Parts = Folder }, cancel);

    /// <inheritdoc cref="KeyRequests.TryDropUploadAsync"/>
    public Task DropAsync() => Client.TryDropUploadAsync(At);
}
