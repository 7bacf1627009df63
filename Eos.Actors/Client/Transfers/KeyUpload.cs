using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The result of an object upload, and the attributes to set on its key.</summary>
internal sealed record StoredObject(Stored Bytes, ImmutableSortedDictionary<string, string> Attributes);

/// <summary>
/// Uploads an object under a hidden name, then sets its key and attributes atomically. Concurrent writers of a key
/// therefore do not conflict, and the last to finish wins.
/// </summary>
internal sealed record KeyUpload(EosClient Client, KeyAddress At, BucketVersioning Versioning)
{
    /// <summary>An optional precondition on the current version (null if none). Throws to reject.</summary>
    public Action<FileRecord?>? Condition { get; init; }

    /// <summary>The resolved path of the key's directory if it is known to exist, or null to look it up.</summary>
    public string? Folder { get; init; }

    /// <summary>The bucket to verify with the upload, or null if it was just looked up.</summary>
    public CachedBucket? Cached { get; init; }

    /// <summary>Whether the single-commit path of <see cref="StoreInOneCommitAsync"/> can apply.</summary>
    public bool CanStoreInOneCommit =>
        At.Upload.Length == 0 && Versioning == BucketVersioning.Off && Condition is null && ObjectNames.IsPlain(Name);

    private string Name => At.Key[(At.Key.LastIndexOf('/') + 1)..];

    /// <summary>Stores a small new object in a single commit, or falls back to <see cref="StoreAsync"/>.</summary>
    public async Task<StoredObject> StoreInOneCommitAsync(
        byte[] bytes,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
        options = options with { Bytes = bytes, Bucket = Cached };
        try
        {
            return await InFolderAsync(
                Name,
                path => PutAsync(path, options with { Overwrite = false, OfNewKey = attributes }),
                cancel
            );
        }
        catch (EosException taken)
            when (taken.Why is Errno.Exists or Errno.IsADirectory or Errno.Busy or Errno.Stale or Errno.NotSupported)
        {
            return await StoreAsync(options, PutAsync, cancel);
        }
        catch when (Folder is null)
        {
            await DiscardAsync(NewHiddenName());
            throw;
        }

        async Task<StoredObject> PutAsync(string path, PutOptions how) =>
            new(await Client.PutAsync(path, new MemoryStream(bytes), how, cancel: cancel), attributes);
    }

    /// <param name="upload">Uploads the data to the given path with the given options.</param>
    public async Task<StoredObject> StoreAsync(
        PutOptions options,
        Func<string, PutOptions, Task<StoredObject>> upload,
        CancellationToken cancel
    )
    {
        await CheckAsync(cancel);
        var change = new KeyChange(KeyAction.Publish, Versioning) { Source = NewHiddenName() };
        try
        {
            var stored = await InFolderAsync(
                change.Source,
                path => upload(path, options with { Supersedes = Name, Bucket = Cached }),
                cancel
            );
            await Conflicts.RetryAsync(async () =>
                await Client.ChangeKeyAsync(
                    At,
                    change with
                    {
                        Attributes = stored.Attributes,
                        Expects = await CheckAsync(cancel),
                    },
                    CancellationToken.None
                )
            );
            return stored;
        }
        catch
        {
            await DiscardAsync(change.Source);
            throw;
        }
    }

    private static string NewHiddenName() => $"{ObjectNames.Unpublished}{Guid.NewGuid():n}";

    /// <summary>Removes a failed upload's hidden file, if it has one, and the directories created for it.</summary>
    private async Task DiscardAsync(string hiddenName)
    {
        var change = new KeyChange(KeyAction.Discard, Versioning) { Source = hiddenName };
        Task discard = Client.ChangeKeyAsync(At, change, CancellationToken.None);

        // The caller reports the original error. If this cleanup fails, the tracker removes the file.
        await discard.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Checks the precondition. Returns the version the key must still have, or null for any.</summary>
    private async Task<OpenId?> CheckAsync(CancellationToken cancel)
    {
        if (Condition is null)
            return null;

        var file = (await Client.FindKeyAsync(At, "", cancel)).File;
        file = file?.IsDeleteMarker() == true ? null : file;
        Condition(file);
        return file?.Open ?? default(OpenId);
    }

    /// <summary>Uploads into the key's directory. Retries if another request has just removed it as empty.</summary>
    private Task<T> InFolderAsync<T>(string name, Func<string, Task<T>> upload, CancellationToken cancel)
    {
        var folder = Folder;
        return Conflicts.RetryAsync(
            async () => await upload($"{folder ??= await Client.PrepareKeyAsync(At, cancel)}/{name}"),
            error =>
            {
                var wasThere = folder is not null && Cached is null;
                folder = null;
                return wasThere && At.Upload.Length == 0 && error.Why is Errno.NoEntry or Errno.NotADirectory;
            }
        );
    }
}
