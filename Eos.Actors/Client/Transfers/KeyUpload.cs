using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>Bytes that are stored, and the attributes that their key gets with them.</summary>
internal sealed record StoredObject(Stored Bytes, ImmutableSortedDictionary<string, string> Attributes);

/// <summary>
/// Stages bytes under a hidden name, then gives them their key and attributes in one step. So writers of one key do not
/// disturb each other, and the last to end wins.
/// </summary>
internal sealed record KeyUpload(EosClient Client, KeyAddress At, BucketVersioning Versioning)
{
    /// <summary>Throws if the current version, or its absence, forbids the upload. Null: nothing does.</summary>
    public Action<FileRecord?>? Condition { get; init; }

    /// <summary>
    /// The directory of the key without symbolic links, if it is known to exist. Null: it is looked up.
    /// </summary>
    public string? Folder { get; init; }

    /// <summary>Whether <see cref="StoreFirstAsync"/> may succeed.</summary>
    public bool MayBeFirst =>
        At.Upload.Length == 0 && Versioning == BucketVersioning.Off && Condition is null && ObjectNames.IsPlain(Name);

    private string Name => At.Key[(At.Key.LastIndexOf('/') + 1)..];

    /// <summary>Stores a small object with one commit if its directory agrees, or else as usual.</summary>
    public async Task<StoredObject> StoreFirstAsync(
        byte[] bytes,
        ImmutableSortedDictionary<string, string> attributes,
        PutOptions options,
        CancellationToken cancel
    )
    {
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

        async Task<StoredObject> PutAsync(string path, PutOptions how) =>
            new(await Client.PutAsync(path, new MemoryStream(bytes), how, cancel: cancel), attributes);
    }

    /// <param name="upload">Stores the bytes under a path, with those options.</param>
    public async Task<StoredObject> StoreAsync(
        PutOptions options,
        Func<string, PutOptions, Task<StoredObject>> upload,
        CancellationToken cancel
    )
    {
        await CheckAsync(cancel);
        var change = new KeyChange(KeyAction.Publish, Versioning)
        {
            Source = $"{ObjectNames.Unpublished}{Guid.NewGuid():n}",
        };
        try
        {
            var stored = await InFolderAsync(
                change.Source,
                path => upload(path, options with { Supersedes = Name }),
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
            // The first failure is the answer, and the tracker removes what is left.
            await (
                (Task)Client.ChangeKeyAsync(At, change with { Action = KeyAction.Discard }, CancellationToken.None)
            ).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <returns>What the key must still have when it is changed. Null: anything.</returns>
    private async Task<OpenId?> CheckAsync(CancellationToken cancel)
    {
        if (Condition is null)
            return null;

        var file = (await Client.FindKeyAsync(At, "", cancel)).File;
        file = file?.IsDeleteMarker() == true ? null : file;
        Condition(file);
        return file?.Open ?? default(OpenId);
    }

    /// <summary>Another request may remove the directory as empty before the upload has begun.</summary>
    private Task<T> InFolderAsync<T>(string name, Func<string, Task<T>> upload, CancellationToken cancel)
    {
        var folder = Folder;
        return Conflicts.RetryAsync(
            async () => await upload($"{folder ??= await Client.PrepareKeyAsync(At, cancel)}/{name}"),
            error =>
            {
                var wasThere = folder is not null;
                folder = null;
                return wasThere && At.Upload.Length == 0 && error.Why is Errno.NoEntry or Errno.NotADirectory;
            }
        );
    }
}
