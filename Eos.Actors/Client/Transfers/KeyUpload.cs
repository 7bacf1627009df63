using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The result of an object upload, and the attributes to set on its key.</summary>
internal sealed record StoredObject(Stored Bytes, ImmutableSortedDictionary<string, string> Attributes)
{
    /// <inheritdoc cref="PendingObject.MayStillReadBytes"/>
    public bool MayStillReadBytes { get; init; }
}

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

    /// <inheritdoc cref="KeyChange.Ends"/>
    public string Ends { get; init; } = "";

    public string Name => At.Name;

    /// <summary>Stores an object that is in memory, with a single request if possible.</summary>
    public async Task<StoredObject> StoreAsync(
        ArraySegment<byte> bytes,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
        await using var pending = new PendingObject(this, attributes);
        using var data = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count);
        var stored = await pending.SendAsync(data, options with { Bytes = bytes }, cancel);
        await pending.PublishAsync(attributes, cancel);
        return new(stored, attributes) { MayStillReadBytes = pending.MayStillReadBytes };
    }

    /// <inheritdoc cref="PendingObject.JoinAsync"/>
    public async Task<StoredObject> JoinAsync(
        List<FileSnapshot> sources,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
        await using var pending = new PendingObject(this);
        var stored = await pending.JoinAsync(sources, options, cancel);
        await pending.PublishAsync(attributes, cancel);
        return new(stored, attributes);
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
