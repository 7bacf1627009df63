using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;

namespace Eos.Client;

/// <summary>The upload of one object. Disposing it removes whatever has not been published.</summary>
/// <param name="attributes">The object's attributes, or null if they are known only after its data.</param>
internal sealed class PendingObject(KeyUpload key, ImmutableSortedDictionary<string, string>? attributes = null)
    : IAsyncDisposable
{
    private readonly KeyTarget _target = new(key, attributes);
    private readonly Upload _upload = key.Client.NewUpload();
    private bool _needsCleanup;
    private bool _hasSentVoucher;

    /// <inheritdoc cref="Upload.MayStillReadBytes"/>
    public bool MayStillReadBytes => _upload.MayStillReadBytes;

    public async Task<Stored> SendAsync(Stream data, PutOptions options, CancellationToken cancel)
    {
        await key.CheckAsync(cancel);
        _needsCleanup = true;
        return await _upload.RunAsync(_target, data, options, progress: null, cancel);
    }

    /// <summary>Has the data servers copy or join other files, instead of sending data.</summary>
    public async Task<Stored> JoinAsync(List<FileSnapshot> sources, PutOptions options, CancellationToken cancel)
    {
        await key.CheckAsync(cancel);
        _needsCleanup = true;

        // Without a server, the head commits.
        return await FileJoin.StoreAsync(key.Client, _target, sources, options with { Server = null }, cancel);
    }

    /// <summary>Gives a staged object its key and attributes, and commits a direct upload in the same step.</summary>
    public async Task PublishAsync(ImmutableSortedDictionary<string, string> all, CancellationToken cancel)
    {
        if (_target.IsStaged)
            await Conflicts.RetryAsync(AttemptAsync);
        _needsCleanup = false;
        _upload.Held?.Settle(Settlement.Keep);

        async Task<FileRecord?> AttemptAsync()
        {
            var change = new KeyChange(KeyAction.Publish, key.Versioning)
            {
                Source = _target.HiddenName,
                Voucher = _upload.Held?.Voucher ?? "",
                Attributes = all,
                Ends = key.Ends,
                Expects = await key.CheckAsync(cancel),
            };
            _hasSentVoucher = true;
            return await key.Client.ChangeKeyAsync(key.At, change, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_needsCleanup)
            return;

        if (!_hasSentVoucher)
            _upload.Held?.Settle(Settlement.Drop);
        if (_upload.Held is not null)
            await _upload.AbandonAsync();
        await _target.DiscardAsync();
    }
}
