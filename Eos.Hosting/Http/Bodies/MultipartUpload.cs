using System.Collections.Immutable;
using System.Text;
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

    private const int OpensAtOnce = 16;

    /// <summary>Makes the directory, unless an earlier request has.</summary>
    public static async Task<MultipartUpload> BeginAsync(EosClient client, KeyAddress at, CancellationToken cancel) =>
        new(client, at with { Key = "" }, await client.PrepareKeyAsync(at, cancel));

    /// <summary>Writes the bytes of the parts, one after the other.</summary>
    public static async Task CopyAsync(
        IEnumerable<FileSnapshot> parts,
        System.IO.Pipelines.PipeWriter to,
        CancellationToken cancel
    )
    {
        foreach (var part in parts)
            await part.CopyToAsync(to.AsStream(leaveOpen: true), null, cancel);
    }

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

    /// <summary>
    /// Stores the parts as one file: on their own disks if the file can lie there, else through this node.
    /// </summary>
    public async Task<Stored> JoinAsync(
        string path,
        List<FileSnapshot> parts,
        PutOptions options,
        CancellationToken cancel
    )
    {
        var size = (ulong)parts.Sum(part => part.Size);
        options = options with { Size = size, Parts = Folder };
        var shared = parts
            .Select(part => part.File.Content.Locations.AsEnumerable())
            .Aggregate((all, next) => all.Intersect(next).ToList());
        if (
            shared.Any()
            && !parts.Exists(part => part.File.Content.Layout.IsCoded)
            && options.Query.Keys.All(key => key == ModifiedOption)
        )
        {
            try
            {
                var join = options with { Opening = Opening.Join, Beside = [.. shared] };
                return await Client.PutAsync(path, await OpenAllAsync(parts, cancel), join, cancel: cancel) with
                {
                    Size = size,
                };
            }
            catch (EosException elsewhere)
                when (elsewhere.Why is not (Errno.NoEntry or Errno.NotPermitted or Errno.QuotaExceeded))
            {
                // a disk is full, damaged or away: other replicas and places may do
            }
        }

        return await BytePipe.StoreAsync(
            Client,
            path,
            options with
            {
                Replay = 0,
            },
            (to, ended) => CopyAsync(parts, to, ended),
            cancel
        );
    }

    /// <summary>What can't be removed now expires, so a failure does not change the answer to the request.</summary>
    public async Task DropAsync() =>
        await Client.DropUploadAsync(At, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private static async Task<Stream> OpenAllAsync(List<FileSnapshot> parts, CancellationToken cancel)
    {
        var list = new MemoryStream();
        foreach (var some in parts.Chunk(OpensAtOnce))
        {
            foreach (var place in await Task.WhenAll(some.Select(part => part.OpenAsync([], cancel))))
                list.Write(Encoding.ASCII.GetBytes($"{place.Capability}\n"));
        }

        list.Position = 0;
        return list;
    }
}
