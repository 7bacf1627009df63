using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The path of an object's upload: its key if the directory accepts that, or else a hidden name.</summary>
/// <param name="attributes">The object's attributes, or null if they are known only after its data.</param>
internal sealed class KeyTarget(KeyUpload key, ImmutableSortedDictionary<string, string>? attributes) : UploadTarget("")
{
    /// <summary>The max number of times that other requests may remove the directory as empty.</summary>
    private const int MaxMissingFolders = 16;

    private string? _folder = key.Folder;
    private int _missingFolders;

    /// <summary>Whether the data is stored under <see cref="HiddenName"/>, and must be published.</summary>
    public bool IsStaged { get; private set; } =
        attributes is null
        || key is not { Versioning: BucketVersioning.Off, Condition: null }
        || (key.At.Part == 0 && !ObjectNames.IsPlain(key.Name));

    public string HiddenName =>
        field ??=
            key.At.Part > 0
                ? UploadNames.StagedPartOf(key.At.Upload, Guid.NewGuid())
                : $"{ObjectNames.Unpublished}{Guid.NewGuid():n}";

    private bool HasFolders => key.At.Upload.Length == 0 && key.At.Key.Contains('/');

    public override async ValueTask<(string Path, PutOptions Options)> ResolveAsync(
        PutOptions options,
        CancellationToken cancel
    )
    {
        _folder ??= await key.Client.PrepareKeyAsync(key.At, key.Cached, cancel);
        options = options with { Bucket = key.Cached, Key = HasFolders ? key.At.Key : "" };
        return IsStaged
            ? ($"{_folder}/{HiddenName}", options with { Supersedes = key.Name, Publishes = true })
            : ($"{_folder}/{key.Name}", options with { Overwrite = false, OfNewKey = attributes! });
    }

    public override bool TryRecover(EosException error)
    {
        if (_folder is null || error.Message.EndsWith(CachedBucket.StaleError.Text, StringComparison.Ordinal))
            return false;

        switch (error.Why)
        {
            case Errno.NoEntry or Errno.NotADirectory when key.At.Upload.Length == 0:
                _folder = null;
                return ++_missingFolders <= MaxMissingFolders;
            case Errno.Exists or Errno.IsADirectory or Errno.Busy or Errno.Stale or Errno.NotSupported when !IsStaged:
                IsStaged = true;
                return true;
            default:
                return false;
        }
    }

    /// <summary>Removes a failed upload's hidden file, if it has one, and the directories created for it.</summary>
    public async Task DiscardAsync()
    {
        if (!IsStaged && !HasFolders)
            return;

        // The caller reports the original error. If this cleanup fails, the tracker removes the file.
        var change = new KeyChange(KeyAction.Discard, key.Versioning) { Source = HiddenName };
        await key.Client.ChangeKeyAsync(key.At, change, CancellationToken.None).WhenEndedAsync();
    }
}
