using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Commits the changes of a file: as an upload if no stored data remains, otherwise as an in-place update. Both can be
/// retried, so a server failure only causes a delay.
/// </summary>
internal sealed class FileCommit(OpenFile file, MountContext mount, Changes changes) : IUpdateWriter
{
    /// <summary>The max number of bytes of holes to upload as zeros. Sparser files are written by an update.</summary>
    private const long MaxZeros = 16 << 20;

    private readonly Node _node = file.Node;
    private readonly EosClient _client = changes.Writer;
    private readonly ChangeSender _sender = new(file, changes);

    /// <summary>The ids of the uploads that were tried. A small one may commit even after the next has begun.</summary>
    private readonly HashSet<FileId> _uploads = changes.PendingAttempt is { Upload: { Value: > 0 } id } ? [id] : [];

    private Address _at;
    private AvoidedFilesystems _avoided;
    private bool _isRetry;
    private bool _isSendingInline;

    /// <summary>Whether the node's entry comes from the server instead of being computed locally.</summary>
    private bool _isExact;

    /// <summary>The part of this commit in the file's series.</summary>
    public SeriesCommit Series { get; private set; } = new(null, wantsNext: false);

    UpdateKind IUpdateWriter.Kind =>
        changes switch
        {
            { AreAppends: true } => UpdateKind.Append,
            { RetainedLength: not null } => UpdateKind.Resize,
            _ => UpdateKind.Write,
        };

    /// <remarks>An upload is recognized by <see cref="WasUploaded"/> instead, because it may need an update.</remarks>
    CommitAttempt? IUpdateWriter.LastAttempt
    {
        get => changes.PendingAttempt is { Upload.Value: 0 } update ? update : null;
        set => changes.SetPendingAttempt(value);
    }

    /// <inheritdoc cref="OpenUpdate.FirstOffset"/>
    private ulong FirstOffset =>
        (ulong)
            Math.Min(
                changes.RetainedLength ?? long.MaxValue,
                changes.Written.All is [var first, ..] ? first.Start : long.MaxValue
            );

    private long UploadStart => changes.AreAppends ? changes.Written.All[0].Start : 0;

    /// <summary>Whether an upload stores only an empty file, which an update then fills.</summary>
    private bool IsSparse => changes.ResultingLength(0) - UploadStart - changes.Written.Bytes > MaxZeros;

    /// <summary>Whether a small file gets its first data. Its inode survives any outcome of the upload.</summary>
    private bool IsSmallAndNew =>
        _node.Stored is { Size: 0, Replicas: 0 }
        && !changes.AreAppends
        && changes.ResultingLength(0) is > 0 and <= Fst.Capability.SmallBytes;

    /// <summary>Completes when the changes are on stable storage.</summary>
    /// <param name="wantsNext">Whether a small update should ask for a follow-up.</param>
    /// <returns>Whether the node's entry now comes from the server instead of being computed locally.</returns>
    public async Task<bool> RunAsync(bool wantsNext)
    {
        var followUp = file.Series.Take(_client, changes.AreAppends, FirstOffset);
        Series = new(file.Hold.IsDelegated && changes.PendingAttempt is null ? followUp : null, wantsNext);
        file.Commit = this;
        try
        {
            _at = file.Hold.AddressFor(_client, MountProtocol.Rights.Write)
                ?? (NodeTable.PathOf(_node) is null ? await LocateAsync() : new(Address.Of(_node).Path, null));
            await new UpdateCommit(this, MountRetries.For(_client)).RunAsync();
            return _isExact;
        }
        finally
        {
            file.Commit = null;
            file.DataServer = null;
        }
    }

    async Task<OpenedAttempt?> IUpdateWriter.OpenAsync(AvoidedFilesystems avoided)
    {
        _avoided = avoided;
        var followUp = Series.TakeFollowUp();

        // An inline upload has no lookup after its open, which would find the data of an earlier one.
        if (!_isRetry && IsSmallAndNew && !file.Hold.MayHaveData && mount.InlineUploads.ShouldInline())
        {
            _isExact = await UploadInlineAsync(_at);
            return null;
        }

        if (_node.Stored.Replicas > 0 && WasUploaded(new FileId(_node.Stored.Id)))
            return null;
        if (!RetainsNoData())
            return AttemptOf(followUp ?? await OpenUpdateAsync(_at));

        if (IsSparse)
            await TryUploadAsync(_at, 0, 0);
        else if (await TryUploadAsync(_at, UploadStart, changes.ResultingLength(0) - UploadStart))
            return null;
        changes.ClearTruncation();
        return AttemptOf(await OpenUpdateAsync(_at));
    }

    Task IUpdateWriter.OnAlreadyStoredAsync(Fst.Capability next)
    {
        OnAlreadyStored(next.Content.Size ?? 0);
        return Task.CompletedTask;
    }

    /// <remarks>A regular open may succeed after an inline upload has failed.</remarks>
    ValueTask<bool> IUpdateWriter.TryRecoverAsync(Exception failure) => new(_isSendingInline);

    async Task IUpdateWriter.PrepareRetryAsync(EosException error)
    {
        _isRetry = true;
        _isSendingInline = false;
        _at = await LocateAsync();
    }

    private async Task<Address> LocateAsync()
    {
        var at = await file.Hold.LocateAsync(_client, MountProtocol.Rights.Write);
        return _node.IsRemoved ? throw NodeTable.StaleError() : at;
    }

    private OpenWrite CreateUploadRequest(Address at, Head head, PutOptions options) =>
        options.ToRequest(WithMetadata(at, mayKeepId: IsSmallAndNew).ApplyTo(head), at.Path) with
        {
            Excluded = _avoided.ByUpload,
        };

    /// <summary>Adds the deferred attributes and the holes to the open handle of an address.</summary>
    private Address WithMetadata(Address at, bool mayKeepId) =>
        at.Handle is not { } handle
            ? at
            : at with
            {
                Handle = handle with
                {
                    Settings = changes.Settings,
                    Unwritten = changes.Unwritten,
                    IsFirstUpload = file.Hold.TakeFirstUpload(mayKeepId),
                },
            };

    /// <summary>Returns the options for an upload that replaces only the version known to this mount.</summary>
    private PutOptions OptionsFor(long length) =>
        new((ulong)length)
        {
            Replaces = new FileId(_node.Stored.Id),
            Continues = true,
            Query = NoOptions.Add(ModifiedOption, changes.Modified.ToString()),
        };

    /// <summary>Sends the data with the open. If the response is lost, an update rewrites the same data.</summary>
    private async Task<bool> UploadInlineAsync(Address at)
    {
        var bytes = new byte[changes.ResultingLength(0)];
        changes.Overlay(0, bytes);
        _isSendingInline = true;
        var answer = await _client.AskAsync<IFinal>(
            head => CreateUploadRequest(at, head, OptionsFor(bytes.Length) with { Bytes = bytes }),
            default
        );
        _isSendingInline = false;
        mount.InlineUploads.RecordResult(wasTaken: answer is not Redirect);
        if (answer is Redirect redirect)
            await UploadAsync(redirect, 0, bytes.Length);
        else if (answer is Status stored)
            mount.Nodes.Update(_node, stored.Entry, mount.Nodes.Tick());
        else
            CacheResult(_node.Stored with { Size = (ulong)bytes.Length, Replicas = 1 });
        return answer is Status;
    }

    /// <summary>Checks whether the changes replace all stored data, so that an upload can store them.</summary>
    private bool RetainsNoData()
    {
        // Another writer may have emptied the file after an update of this commit, which only an update finds out.
        var mayBeStored = _node.Stored.Replicas > 0 && changes.PendingAttempt is { Upload.Value: 0, HasFailed: false };
        return changes.RetainedLength == 0 || (_node.Stored.Size == 0 && !mayBeStored);
    }

    /// <summary>Checks whether a file that has data is this commit's upload, whose response was lost.</summary>
    private bool WasUploaded(FileId stored) => !IsSparse && _uploads.Contains(stored);

    /// <returns>False if another writer has stored data since the file was empty or this mount emptied it.</returns>
    private async Task<bool> TryUploadAsync(Address at, long start, long length)
    {
        // An update keeps the file id, so only a lookup after the open can detect one. A persisted open cancels earlier
        // updates and is canceled by later ones, but an open with a small size is not persisted.
        var mayBeUpdated =
            changes.RetainedLength == 0
                ? changes.EmptiedVersion is not null
                : _node.Stored.Replicas > 0 || file.Hold.MayHaveData;
        var options = OptionsFor(length);
        if (mayBeUpdated && length <= Fst.Capability.SmallBytes)
            options = options with { Size = null };

        var redirect = await _client.OpenWriteAsync(head => CreateUploadRequest(at, head, options), default);
        if (mayBeUpdated)
            await LocateAsync();
        if (mayBeUpdated && _node.Stored.Size > 0 && StoredVersion.Of(_node.Stored) != changes.EmptiedVersion)
            return false;

        await UploadAsync(redirect, start, length);
        return true;
    }

    private async Task UploadAsync(Redirect redirect, long start, long length)
    {
        mount.Nodes.SetSuccessor(_node, redirect.File);
        _uploads.Add(redirect.File);

        // The open of a small upload is not persisted, so an earlier upload may still commit and make this one fail.
        var earlier = changes.PendingAttempt is { Offset: 0 } ? changes.PendingAttempt : null;
        changes.SetPendingAttempt(new CommitAttempt(0, 0, redirect.File));
        try
        {
            await _sender.SendAsync(
                redirect,
                to => _sender.CopyAsync(start, start + length, (_, piece) => to.WriteAsync(piece)),
                body => _client.DataPorts.PutAsync(redirect, body, (ulong)length, null, default)
            );
        }
        catch (TransferFault refused) when (!refused.MayBeCommitted)
        {
            changes.SetPendingAttempt(earlier);
            throw;
        }

        var origin = new FileId(Node.FileInodeOf(_node.Stored));
        CacheResult(
            _node.Stored with
            {
                Id = redirect.File.Value,
                Origin = origin,
                Size = (ulong)length,
                Replicas = 1,
            }
        );
    }

    /// <summary>Opens an update, after which no earlier attempt can be committed.</summary>
    private Task<Redirect> OpenUpdateAsync(Address at) =>
        _client.AskAsync<Redirect>(
            head => new OpenUpdate(WithMetadata(at, mayKeepId: false).ApplyTo(head), at.Path)
            {
                Modified = changes.Modified,
                IsAppend = changes.AreAppends,
                Avoided = _avoided.ByUpdate,
                FirstOffset = FirstOffset,
            },
            default
        );

    /// <returns>Null if the open shows that an upload of this commit has stored the changes.</returns>
    private OpenedAttempt? AttemptOf(Redirect update)
    {
        if (update.File.Value != _node.Stored.Id)
            throw NodeTable.StaleError();
        if (!WasUploaded(update.File))
            return OpenedAttempt.Of(update, () => UpdateAsync(update)) with
            {
                Mount = _at.Handle is null ? null : mount.MountId,
            };

        OnAlreadyStored(update.Size);
        return null;
    }

    private void OnAlreadyStored(ulong size)
    {
        _node.Pages.Reset(); // Other writers may have followed.
        CacheResult(_node.Stored with { Size = size });
    }

    private async Task UpdateAsync(Redirect redirect)
    {
        var shift = changes.AreAppends ? (long)redirect.Size - changes.Written.All[0].Start : 0;
        var length = changes.AreAppends ? changes.Written.End + shift : changes.ResultingLength(redirect.Size);
        var result = ResultOf(_node.Stored with { Size = (ulong)length });
        var isOwn = IsBasedOnStored(redirect);
        if (isOwn)
            _node.Pages.Expect(result, isCommitted: false);
        else
            _node.Pages.Reset();

        var checksum = Checksum.None;
        var cutsAt = changes.RetainedLength < (long)redirect.Size ? changes.RetainedLength : null;
        var frames = changes.Written.All.Count + (cutsAt is null ? 0 : 1) + (changes.HasLength ? 1 : 0);
        var bodyLength = UpdateFrames.LengthOf(frames, changes.Written.Bytes);
        await _sender.SendAsync(redirect, WriteAsync, async body =>
            checksum = await PatchAsync(redirect, body, bodyLength)
        );
        CacheResult(
            _node.Stored with
            {
                Size = (ulong)length,
                Checksum = checksum.Hex.Length > 0 ? checksum : result.Checksum,
            }
        );
        if (isOwn)
            _node.Pages.Expect(_node.Stored, isCommitted: true);

        async Task WriteAsync(Stream to)
        {
            if (cutsAt is { } kept)
                await UpdateFrames.WriteLengthAsync(to, kept, default);
            foreach (var (start, end) in changes.Written.All)
                await _sender.CopyAsync(start, end, (offset, piece) =>
                    UpdateFrames.WriteAsync(to, offset + shift, piece, default)
                );
            if (changes.HasLength)
                await UpdateFrames.WriteLengthAsync(to, length, default);
        }
    }

    /// <param name="length">The length of the body if each range is one frame, as in a small update.</param>
    /// <returns>The new checksum of the file.</returns>
    private async Task<Checksum> PatchAsync(Redirect redirect, Stream body, long length)
    {
        var smallLength = length <= UpdateFrames.MaxSmallLength ? (ulong?)length : null;
        var series = Series.RequestFor(redirect, smallLength is not null, changes.Unwritten, changes.Modified);
        var (checksum, next) = await _client.DataPorts.PatchAsync(redirect, body, smallLength, series, default);
        Series.OnStored(redirect, next, _client, changes.AreAppends);
        return checksum;
    }

    /// <summary>Checks whether an update changes the version that this mount knows, and not a newer one.</summary>
    private bool IsBasedOnStored(Redirect update) =>
        update.Size == _node.Stored.Size
        && Fst.SignedCapability.Peek(update.Capability)?.Content.Checksum == _node.Stored.Checksum
        && (file.Hold.IsDelegated || _node.Stored.Checksum.Hex.Length > 0);

    /// <summary>Caches the expected result of the commit until the entry is next fetched.</summary>
    private void CacheResult(Entry stored) => mount.Nodes.Update(_node, ResultOf(stored), mount.Nodes.Tick());

    private Entry ResultOf(Entry stored)
    {
        var attributes = stored.Attributes with { Times = stored.Attributes.Times.ModifiedAt(changes.Modified) };
        return stored with { Attributes = attributes, SetIds = 0, Holes = "" };
    }
}
