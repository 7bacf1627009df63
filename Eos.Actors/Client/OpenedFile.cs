using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>
/// Represents a file that is open for reading and writing at any offset, even if it is renamed. Changes take effect
/// atomically when <see cref="SyncAsync"/> returns: no reader sees only some of them, and a failure leaves the file as
/// of the last sync. After a write or a sync fails, further calls are rejected and the file must be opened again. This
/// class is not thread-safe.
/// </summary>
public sealed class OpenedFile : IAsyncDisposable
{
    private const string NoReplay =
        "; the changes since the last sync are too large to be resent, so open the file and write them again";

    private readonly EosClient _client;
    private readonly Transfer _transfer;
    private readonly long _maxReplayed;
    private readonly string _path;

    /// <summary>The capability that identifies the file to gateways, or null until it is opened or stored.</summary>
    private string? _capability;

    /// <summary>The options for storing a new file at its first sync, or null once the file is stored.</summary>
    private PutOptions? _newFileOptions;
    private ChangeStream? _changes;

    /// <summary>The lowest offset of the changes since the last sync.</summary>
    private long _firstOffset = long.MaxValue;

    /// <summary>Whether the changes since the last sync set the length.</summary>
    private bool _isResized;

    /// <summary>The changes since the last sync, kept for a retry, or null if they exceed the limit.</summary>
    private MemoryStream? _replay = new();

    /// <summary>The error that discarded changes. Later calls rethrow it to prevent a partial file.</summary>
    private ExceptionDispatchInfo? _failure;

    /// <summary>The cancellation tokens of the calls since the last sync.</summary>
    private readonly HashSet<CancellationToken> _tokens = [];

    internal OpenedFile(EosClient client, Transfer transfer, string path, long maxReplayed)
    {
        _client = client;
        _transfer = transfer;
        _path = path;
        _maxReplayed = maxReplayed;
    }

    /// <summary>
    /// Syncs pending changes, then reads at the specified offset. It returns fewer bytes than requested only at the end
    /// of the file.
    /// </summary>
    public async Task<int> ReadAsync(Memory<byte> into, long offset, CancellationToken cancel = default)
    {
        CallerContext.Leave();
        await SyncAsync(cancel);
        if (into.IsEmpty)
            return 0;
        var target = new MemoryStream(into.Length);
        var range = new ByteRange(offset, offset + into.Length - 1);
        try
        {
            await _client.CreateDownload(_path, range, OpenReadAsync).RunAsync(target, null, cancel);
        }
        catch (EosException beyond) when (beyond.Why == Errno.Invalid && target.Length == 0)
        {
            return 0;
        }
        target.GetBuffer().AsSpan(0, (int)target.Length).CopyTo(into.Span);
        return (int)target.Length;

        Task<Redirect> OpenReadAsync(ImmutableArray<FsId> excluded) =>
            _capability is { } held
                ? _client.ReadHeldAsync(held, excluded, cancel)
                : _client.OpenReadAsync(_path, excluded, null, cancel);
    }

    /// <summary>Writes at the specified offset. A gap after the end of the file is filled with zeros.</summary>
    public Task WriteAsync(ReadOnlyMemory<byte> bytes, long offset, CancellationToken cancel = default) =>
        ChangeAsync(to => UpdateFrames.WriteAsync(to, offset, bytes, cancel), offset, bytes.Length, cancel);

    /// <summary>Truncates the file, or extends it with zeros.</summary>
    public Task SetLengthAsync(long length, CancellationToken cancel = default)
    {
        _isResized = true;
        return ChangeAsync(to => UpdateFrames.WriteLengthAsync(to, length, cancel), length, 0, cancel);
    }

    /// <summary>Commits all changes and waits until they are durable and visible to all readers.</summary>
    public async Task SyncAsync(CancellationToken cancel = default)
    {
        CallerContext.Leave();
        _failure?.Throw();
        if (_changes is null)
            return;
        try
        {
            await CommitAsync(cancel);
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            throw;
        }
        finally
        {
            await DropChangesAsync();
        }
    }

    /// <summary>Discards the changes since the last sync and rejects further ones.</summary>
    public async Task AbortAsync()
    {
        CallerContext.Leave();
        _failure ??= ExceptionDispatchInfo.Capture(new InvalidOperationException($"{_path}: the file was aborted"));
        await DropChangesAsync();
    }

    /// <summary>
    /// Closes the file. It never commits, because it cannot know whether an exception has interrupted the changes. Call
    /// <see cref="SyncAsync"/> or <see cref="AbortAsync"/> first.
    /// </summary>
    /// <exception cref="InvalidOperationException">Pending changes were discarded.</exception>
    /// <exception cref="OperationCanceledException">The discarded changes were canceled.</exception>
    public async ValueTask DisposeAsync()
    {
        CallerContext.Leave();
        if (_changes is null)
            return;

        var canceled = _tokens.FirstOrDefault(token => token.IsCancellationRequested);
        await AbortAsync();
        canceled.ThrowIfCancellationRequested();
        throw new InvalidOperationException(
            $"{_path}: changes were discarded, because the file was disposed without SyncAsync or AbortAsync"
        );
    }

    private Task CommitAsync(CancellationToken cancel) =>
        new UpdateCommit(new Writer(this, cancel), ClientRetries.For(_client, cancel)).RunAsync();

    /// <summary>Opens the file immediately, so that errors are reported before the first write.</summary>
    internal async Task BeginAsync(OpenIntent intent, CancellationToken cancel)
    {
        _tokens.Add(cancel);
        if (!intent.IsWhole)
        {
            await GetCapabilityAsync(cancel);
            return;
        }
        if (intent.MakesParents)
            await _client.MakeDirectoryAsync(_path[..Math.Max(1, _path.LastIndexOf('/'))], true, cancel: cancel);
        _newFileOptions = new PutOptions(Overwrite: intent.Overwrites)
        {
            Mode = intent.Mode,
            Opening = Opening.HandleAllOrNothing,
        };
        _changes = new ChangeStream(_transfer, await OpenAsync(cancel));
    }

    private async Task ChangeAsync(Func<Stream, ValueTask> write, long offset, int bytes, CancellationToken cancel)
    {
        CallerContext.Leave();
        _failure?.Throw();
        var canResend = _replay?.Length + bytes <= _maxReplayed;
        // Changes that cannot be sent again need an update that allows any offset.
        _firstOffset = canResend ? Math.Clamp(offset, 0, _firstOffset) : 0;
        _changes ??= new ChangeStream(_transfer, await OpenAsync(cancel));
        _tokens.Add(cancel);
        try
        {
            if (_firstOffset < _changes.MinOffset)
            {
                await _changes.AbortAsync();
                await ResendAsync(await OpenAsync(cancel), cancel);
            }

            if (canResend)
                await write(_replay!);
            else
                _replay = null;
            await _changes.WriteAsync(write, cancel);
            if (_changes.HasFailed && _replay is null)
                await CommitAsync(cancel); // Throws the error that failed the stream.
        }
        catch (Exception failure)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            await DropChangesAsync();
            throw;
        }
    }

    private async Task ResendAsync(Redirect redirect, CancellationToken cancel)
    {
        _changes = new ChangeStream(_transfer, redirect);
        await _changes.WriteAsync(to => to.WriteAsync(_replay!.ToArray(), cancel), cancel);
    }

    private async Task DropChangesAsync()
    {
        if (_changes is not null)
            await _changes.AbortAsync();
        _changes = null;
        _replay = new MemoryStream();
        _firstOffset = long.MaxValue;
        _isResized = false;
        _tokens.Clear();
    }

    private Task<Redirect> OpenAsync(CancellationToken cancel) => OpenAsync(new([], []), default, cancel);

    /// <param name="resends">See <see cref="EarlierUploads.Resends"/>.</param>
    private async Task<Redirect> OpenAsync(AvoidedFilesystems avoided, FileId resends, CancellationToken cancel)
    {
        if (_newFileOptions is not { } whole)
            return await _client.UpdateHeldAsync(
                await GetCapabilityAsync(cancel),
                _firstOffset,
                avoided.ByUpdate,
                cancel
            );

        // The head of an unanswered attempt may have opened an upload of its own, which this open must end.
        var earlier = new EarlierUploads { IsConcurrent = resends == default, Resends = resends };
        return await _client.OpenWriteAsync(
            head => whole.ToRequest(head, _path) with { Excluded = avoided.ByUpload, Earlier = earlier },
            cancel
        );
    }

    private async Task<string> GetCapabilityAsync(CancellationToken cancel) =>
        _capability ??= (await _client.OpenUpdateAsync(_path, Opening.Handle, cancel)).Capability;

    /// <summary>Commits the stream of changes that is open, and resends them for a retry.</summary>
    private sealed class Writer(OpenedFile file, CancellationToken cancel) : IUpdateWriter
    {
        private bool _isRetry;

        /// <summary>The id of the last attempt that may have stored a new file, or 0.</summary>
        private FileId _unansweredUpload;

        public UpdateKind Kind => file._isResized ? UpdateKind.Resize : UpdateKind.Write;

        public CommitAttempt? LastAttempt { get; set; }

        public async Task<OpenedAttempt?> OpenAsync(AvoidedFilesystems avoided)
        {
            var open = _isRetry ? await file.OpenAsync(avoided, _unansweredUpload, cancel) : file._changes!.Open;
            return OpenedAttempt.Of(open, () => SendAsync(open));
        }

        public ValueTask<bool> TryRecoverAsync(Exception failure) =>
            failure switch
            {
                EosException { Why: Errno.Exists or Errno.Stale } when _unansweredUpload != default =>
                    throw new EosException(
                        Errno.Communication,
                        $"{failure.Message}; this upload may have created the file before its server failed"
                    ),
                EosException { Why: Errno.Stale } removed => throw removed,
                _ => new(false),
            };

        public Task PrepareRetryAsync(EosException error)
        {
            _isRetry = true;
            return file._replay is null
                ? throw new EosException(error.Why, error.Message + NoReplay)
                : Task.CompletedTask;
        }

        public EosException UnknownOutcomeError(string text) => new(Errno.InputOutput, $"{file._path}: {text}");

        private async Task SendAsync(Redirect open)
        {
            try
            {
                if (_isRetry)
                    await file.ResendAsync(open, cancel);
                file._capability = await file._changes!.CommitAsync(cancel) ?? file._capability;
                file._newFileOptions = null;
            }
            catch (TransferFault fault) when (fault is { MayBeCommitted: true, Why: not Errno.Exists })
            {
                RequireUnchangedName(open);
                throw;
            }
        }

        /// <summary>Only the server knows the id of a new file, so a resend must find the name as it was.</summary>
        private void RequireUnchangedName(Redirect unanswered)
        {
            if (file._newFileOptions is not { } options)
                return;

            _unansweredUpload = unanswered.File;
            if (SignedCapability.Peek(unanswered.Capability)?.Handle is { } terms)
                file._newFileOptions = options with { Overwrite = !terms.IsNew, Replaces = terms.Replaces };
        }
    }
}
