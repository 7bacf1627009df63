using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores bytes under a hidden name, then gives them their key and attributes in one step. So writers of one key do not
/// disturb each other, and the last to end wins.
/// </summary>
internal sealed record NewObject(S3Call Call, EosClient Client, KeyAddress At)
{
    /// <summary>Bytes that are kept to be sent to another server if one fails.</summary>
    private const long Replay = 1 << 20;

    public ObjectConditions Conditions { get; init; } = new(null, null);

    /// <summary>Filesystems to prefer.</summary>
    public ImmutableArray<FsId> Beside { get; init; } = [];

    /// <summary>The directory of a part, without symbolic links; null: it is an object.</summary>
    public string? PartsFolder { get; init; }

    private BucketVersioning Versioning => PartsFolder is not null ? BucketVersioning.Off : Call.Bucket.Versioning;

    /// <summary>The object of a request, with its conditions.</summary>
    public static NewObject Of(S3Call call, string key) =>
        new(call, call.ClientFor(S3Right.WRITE), call.Bucket.At(key))
        {
            Conditions = ObjectConditions.Of(call.Request),
        };

    /// <returns>The file as far as an answer needs it.</returns>
    public Task<FileRecord> StoreAsync(Payload bytes, ImmutableSortedDictionary<string, string> attributes) =>
        StoreAsync(async path =>
        {
            if (bytes.HasBegun)
                throw new EosException(Errno.TryAgain, "the key's directory was removed while the bytes came");
            var options = new PutOptions((ulong?)bytes.Announced)
            {
                Beside = Beside,
                Replay = Replay,
                StoreHere = (to, source) => Call.Parts.Local()?.Store(Call.Http, to, source),
            };
            var stored = await Client.PutAsync(path, bytes, options, cancel: Call.Cancel);
            await bytes.FinishAsync(Call.Cancel);
            var all = attributes.SetItem(ObjectAttributes.ETag, bytes.Md5!);
            return (stored, bytes.Checksum is { } sum ? all.SetItem(ObjectAttributes.Checksum, sum.Text) : all);
        });

    /// <param name="upload">Stores the bytes under a path, and says which attributes they get.</param>
    public async Task<FileRecord> StoreAsync(
        Func<string, Task<(Stored, ImmutableSortedDictionary<string, string>)>> upload
    )
    {
        var expected = await JudgeAsync();
        var change = new KeyChange(KeyAction.Publish, Versioning)
        {
            Source = $"{ObjectNames.Unpublished}{Guid.NewGuid():n}",
        };
        try
        {
            var (stored, attributes) = await UploadAsync(change.Source, upload);
            if (PartsFolder is null)
                attributes = ObjectLock.WithDefault(Call, attributes);
            await PublishAsync(change with { Attributes = attributes, Expects = expected });
            if (Versioning == BucketVersioning.Enabled)
                attributes = attributes.SetItem(ObjectAttributes.Versioned, "1");
            return new FileRecord(
                stored.File,
                default,
                default,
                0,
                Times.At(Call.Parts.Clock.Now),
                new Content(stored.Size, stored.Checksum, default, []),
                attributes
            );
        }
        catch
        {
            await DiscardAsync(change with { Action = KeyAction.Discard });
            throw;
        }
    }

    /// <summary>The headers that tell a writer of his object.</summary>
    public void Describe(FileRecord file)
    {
        Call.SetHeader(ObjectHeaders.VersionHeader, file.IsNullVersion() ? null : file.VersionId());
        ObjectHeaders.WriteExpiry(Call, At.Key, file);
    }

    /// <returns>What the key must still have when it is changed; null: anything.</returns>
    private async Task<OpenId?> JudgeAsync()
    {
        if (Conditions.IsEmpty)
            return null;
        var file = (await Client.FindKeyAsync(At, "", Call.Cancel)).File;
        file = file?.IsDeleteMarker() == true ? null : file;
        Conditions.CheckForChange(file);
        return file?.Open ?? default(OpenId);
    }

    /// <summary>Another request may remove the directory as empty before the upload has begun.</summary>
    private async Task<T> UploadAsync<T>(string name, Func<string, Task<T>> upload)
    {
        if (PartsFolder is not null)
            return await upload($"{PartsFolder}/{name}");
        for (var left = FoundObject.MostTries; ; left--)
        {
            try
            {
                return await upload($"{await Client.PrepareKeyAsync(At, Call.Cancel)}/{name}");
            }
            catch (EosException gone) when (gone.Why is Errno.NoEntry or Errno.NotADirectory && left > 0)
            {
                if (await Bucket.FindAsync(Call.Parts, Call.Bucket.Name, Call.Cancel) is null)
                    throw Bucket.Missing();
            }
        }
    }

    private async Task PublishAsync(KeyChange change)
    {
        for (var left = FoundObject.MostTries; ; left--)
        {
            try
            {
                await Client.ChangeKeyAsync(At, change, CancellationToken.None);
                return;
            }
            catch (EosException replaced) when (replaced.Why == Errno.Stale && left > 0)
            {
                change = change with { Expects = await JudgeAsync() };
            }
        }
    }

    private async Task DiscardAsync(KeyChange change)
    {
        try
        {
            await Client.ChangeKeyAsync(At, change, CancellationToken.None);
        }
        catch (EosException)
        {
            // the first failure is the answer, and the tracker removes what is left
        }
    }
}
