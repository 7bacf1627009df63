using System.Collections.Immutable;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Stores bytes under a hidden name, then gives them their key and attributes in one step. So writers of one key do not
/// disturb each other, and the last to end wins. A small object first tries to take its key at once.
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
    public async Task<FileRecord> StoreAsync(Payload bytes, ImmutableSortedDictionary<string, string> attributes)
    {
        var name = At.Key[(At.Key.LastIndexOf('/') + 1)..];
        var isPlain = PartsFolder is null && Versioning == BucketVersioning.Off && Conditions.IsEmpty;
        var mayHearNo = Call.Signer is null && Call.Http.Request.Headers.Expect.Count > 0; // before he sends a byte
        if (isPlain && !mayHearNo && bytes.Announced <= Capability.SmallBytes && ObjectNames.IsPlain(name))
        {
            // without room in memory, it goes the way of large objects
            using var lease = BufferedBody.OpenLease(Call.Http, Call.UidOrNobody);
            if (lease.TryGrowTo(bytes.Announced.Value))
                return await StoreSmallAsync(name, bytes, attributes);
        }

        return await StoreAsync(async path =>
        {
            if (bytes.HasBegun)
                throw new EosException(Errno.TryAgain, "the key's directory was removed while the bytes came");
            var stored = await Client.PutAsync(path, bytes, OptionsFor(bytes.Announced), cancel: Call.Cancel);
            await bytes.FinishAsync(Call.Cancel);
            return (stored, WithSums(attributes, bytes));
        });
    }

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
            return RecordOf(stored, attributes);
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

    private static ImmutableSortedDictionary<string, string> WithSums(
        ImmutableSortedDictionary<string, string> attributes,
        Payload bytes
    )
    {
        var all = attributes.SetItem(ObjectAttributes.ETag, bytes.Md5!);
        return bytes.Checksum is { } sum ? all.SetItem(ObjectAttributes.Checksum, sum.Text) : all;
    }

    /// <summary>All bytes give the attributes, so the first object of a key takes one commit.</summary>
    private async Task<FileRecord> StoreSmallAsync(
        string name,
        Payload payload,
        ImmutableSortedDictionary<string, string> attributes
    )
    {
        var bytes = new byte[payload.Announced!.Value];
        await payload.ReadExactlyAsync(bytes, Call.Cancel);
        await payload.FinishAsync(Call.Cancel);
        attributes = ObjectLock.WithDefault(Call, WithSums(attributes, payload));
        var options = OptionsFor(bytes.Length);
        try
        {
            var first = options with { Overwrite = false, OfNewKey = attributes };
            return RecordOf(await UploadAsync(name, path => PutAsync(path, first)), attributes);
        }
        catch (EosException taken)
            when (taken.Why is Errno.Exists or Errno.IsADirectory or Errno.Busy or Errno.NotSupported)
        {
            return await StoreAsync(async path => (await PutAsync(path, options), attributes));
        }

        Task<Stored> PutAsync(string path, PutOptions how) =>
            Client.PutAsync(path, new MemoryStream(bytes), how, cancel: Call.Cancel);
    }

    private PutOptions OptionsFor(long? size) =>
        new((ulong?)size)
        {
            Beside = Beside,
            Replay = Replay,
            StoreHere = (to, source) => Call.Parts.Local()?.Store(Call.Http, to, source),
        };

    private FileRecord RecordOf(Stored stored, ImmutableSortedDictionary<string, string> attributes) =>
        new(
            stored.File,
            default,
            default,
            0,
            Times.At(Call.Parts.Clock.Now),
            new Content(stored.Size, stored.Checksum, default, []),
            attributes
        );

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
        for (var left = FoundObject.MaxTries; ; left--)
        {
            try
            {
                var isAtTop = left == FoundObject.MaxTries && name == At.Key && !Call.Bucket.IsLink;
                return await upload($"{(isAtTop ? At.Bucket : await Client.PrepareKeyAsync(At, Call.Cancel))}/{name}");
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
        for (var left = FoundObject.MaxTries; ; left--)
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
