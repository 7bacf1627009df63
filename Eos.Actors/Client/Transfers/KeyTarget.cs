using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// The path of an object's upload: its key if the directory accepts that, or else a hidden name. Disposing it removes
/// whatever has not been published.
/// </summary>
internal sealed class KeyTarget(KeyUpload key) : UploadTarget(key.Client, ""), IAsyncDisposable
{
    /// <summary>The max number of times that other requests may remove the directory as empty.</summary>
    private const int MaxMissingFolders = 16;

    private string? _folder = key.Folder;
    private int _missingFolders;
    private bool _isBucketInDoubt;
    private bool _hasSentVoucher;
    private bool _isPublished;

    /// <summary>Whether the data is stored under <see cref="HiddenName"/>, or null before the first attempt.</summary>
    private bool? _isStaged;

    public override EosClient Client => key.Client;

    public Upload Upload => field ??= new(this);

    private string HiddenName =>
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
        if (_isBucketInDoubt)
        {
            key = await key.Refresh!(cancel);
            (_folder, _isBucketInDoubt) = (key.Folder, false);
        }

        // The attributes of a streamed object are known only after its data.
        _isStaged ??=
            options.Opening == Gateway.GatewayProtocol.Opening.Join || (ulong)options.Bytes.Length != options.Size;
        _isStaged |=
            key is not { Versioning: BucketVersioning.Off, Condition: null }
            || (key.At.Part == 0 && !ObjectNames.IsPlain(key.Name));
        _folder ??= await Client.PrepareKeyAsync(key.At, key.Cached, cancel);
        options = options with { Bucket = key.Cached, Key = HasFolders ? key.At.Key : "" };
        return _isStaged.Value
            ? ($"{_folder}/{HiddenName}", options with { Supersedes = key.Name, Publishes = true })
            : ($"{_folder}/{key.Name}", options with { Overwrite = false, OfNewKey = key.Attributes() });
    }

    public override bool TryRecover(EosException error)
    {
        var isCurrent = _folder is not null && error.Reason != ErrorReason.BucketChanged;
        switch (error.Why)
        {
            case var _ when _isBucketInDoubt:
                return false;
            case Errno.NoEntry or Errno.NotADirectory when isCurrent && key.At.Upload.Length == 0:
                _folder = null;
                return ++_missingFolders <= MaxMissingFolders;
            case Errno.Exists
            or Errno.IsADirectory
            or Errno.Busy
            or Errno.Stale
            or Errno.NotSupported when isCurrent && _isStaged == false:
                _isStaged = true;
                return true;
            default:
                return _isBucketInDoubt = key.Cached is not null && CachedBucket.MayExplain(error);
        }
    }

    /// <summary>Gives a staged object its key and attributes, and commits a direct upload in the same step.</summary>
    public async Task<StoredObject> PublishAsync(Stored stored, CancellationToken cancel)
    {
        var attributes = key.Attributes();
        if (_isStaged == true)
            await Conflicts.RetryAsync(AttemptAsync);
        _isPublished = true;
        Upload.Held?.Settle(Settlement.Keep);
        return new(stored, attributes);

        async Task<FileRecord?> AttemptAsync()
        {
            var change = new KeyChange(KeyAction.Publish, key.Versioning)
            {
                Source = HiddenName,
                Voucher = Upload.Held?.Voucher ?? "",
                Attributes = attributes,
                Ends = key.Ends,
                Expects = await key.CheckAsync(cancel),
            };
            _hasSentVoucher = true;
            return await Client.ChangeKeyAsync(key.At, change, CancellationToken.None);
        }
    }

    /// <summary>Removes a failed upload's hidden file, if it has one, and the directories created for it.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_isPublished || _isStaged is null || (_isStaged == false && !HasFolders))
            return;

        if (!_hasSentVoucher)
            Upload.Held?.Settle(Settlement.Drop);
        if (Upload.Held is not null)
            await Upload.AbandonAsync();

        // The caller reports the original error. If this cleanup fails, the tracker removes the file.
        var change = new KeyChange(KeyAction.Discard, key.Versioning) { Source = HiddenName };
        await Client.ChangeKeyAsync(key.At, change, CancellationToken.None).WhenEndedAsync();
    }
}
