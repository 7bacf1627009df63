using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The result of an object upload, and the attributes to set on its key.</summary>
internal sealed record StoredObject(Stored Bytes, ImmutableSortedDictionary<string, string> Attributes);

/// <summary>
/// Describes the key that an object is uploaded to. It gets its data and attributes atomically, so concurrent writers
/// do not conflict, and the last to finish wins.
/// </summary>
internal sealed record KeyUpload(EosClient Client, KeyAddress At, BucketVersioning Versioning)
{
    /// <summary>An optional precondition on the current version (null if none). Throws to reject.</summary>
    public Action<FileRecord?>? Condition { get; init; }

    /// <summary>The resolved path of the key's directory if it is known to exist, or null to look it up.</summary>
    public string? Folder { get; init; }

    /// <summary>The bucket to verify with the upload, or null if it was just looked up.</summary>
    public CachedBucket? Cached { get; init; }

    /// <summary>Describes the key again after a lookup of its bucket. Required with <see cref="Cached"/>.</summary>
    public Func<CancellationToken, Task<KeyUpload>>? Refresh { get; init; }

    /// <summary>Returns the object's attributes. It is called only after all data has been read.</summary>
    public Func<ImmutableSortedDictionary<string, string>> Attributes { get; init; } =
        () => Gateway.GatewayProtocol.NoOptions;

    /// <inheritdoc cref="KeyChange.Ends"/>
    public string Ends { get; init; } = "";

    public string Name => At.Name;

    public async Task<StoredObject> StoreAsync(Stream data, PutOptions options, CancellationToken cancel)
    {
        await CheckAsync(cancel);
        await using var target = new KeyTarget(this);
        return await target.PublishAsync(await target.Upload.RunAsync(data, options, null, cancel), cancel);
    }

    /// <summary>Has the data servers copy or join other files, instead of sending data. The head commits.</summary>
    public async Task<StoredObject> JoinAsync(
        List<FileSnapshot> sources,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
        await CheckAsync(cancel);
        await using var target = new KeyTarget(this with { Attributes = () => attributes });
        var stored = await FileJoin.StoreAsync(target, sources, options with { Server = null }, cancel);
        return await target.PublishAsync(stored, cancel);
    }

    /// <summary>Checks the precondition. Returns the version the key must still have, or null for any.</summary>
    public async Task<OpenId?> CheckAsync(CancellationToken cancel)
    {
        if (Condition is null)
            return null;

        var file = (await Client.FindKeyAsync(At, "", cancel)).File;
        file = file?.IsDeleteMarker() == true ? null : file;
        Condition(file);
        return file?.Open ?? default(OpenId);
    }
}
