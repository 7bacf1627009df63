using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>One state of a file, and the client by which the caller may read it.</summary>
internal record FileSnapshot(EosClient Client, string Path, FileRecord File)
{
    public long Size => (long)File.Content.Size;

    /// <summary>ESTALE: the path has other bytes by now.</summary>
    public async Task<Redirect> OpenAsync(ImmutableArray<FsId> excluded, CancellationToken cancel)
    {
        try
        {
            var place = await Client.OpenReadAsync(Path, excluded, cancel: cancel);
            if (IsOfFile(place))
                return place;
        }
        catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.IsADirectory or Errno.NotADirectory)
        {
            throw new EosException(Errno.Stale, gone.Message);
        }

        throw new EosException(Errno.Stale, $"{Path} was replaced");
    }

    /// <param name="range">Null: all bytes.</param>
    public Task CopyToAsync(Stream target, ByteRange? range, CancellationToken cancel) =>
        Size == 0
            ? Task.CompletedTask
            : Client.DownloadBy(Path, range, excluded => OpenAsync(excluded, cancel)).RunAsync(target, null, cancel);

    protected bool IsOfFile(Redirect place) => place.File == File.Id && place.Open == File.Open;
}

/// <summary>An upload in parts, of S3 or of ownCloud's clients: a hidden directory with a file for each part.</summary>
/// <param name="Folder">The path of the directory.</param>
internal record MultipartUpload(EosClient Client, KeyAddress At, string Folder)
{
    public const int MaxParts = 10_000;

    /// <summary>Makes the directory, unless an earlier request has.</summary>
    public static async Task<MultipartUpload> BeginAsync(EosClient client, KeyAddress at, CancellationToken cancel) =>
        new(client, at with { Key = "" }, await client.PrepareKeyAsync(at, cancel));

    /// <summary>The parts by their numbers, in the order of their names.</summary>
    /// <param name="first">The first name.</param>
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
    ) => FileJoin.StoreAsync(Client, path, parts, options with { Parts = Folder }, cancel);

    /// <summary>What can't be removed now expires, so a failure does not change the answer to the request.</summary>
    public async Task DropAsync() =>
        await Client.DropUploadAsync(At, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
