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
    private const int MaxTries = 8;
    private const string NoReplay =
        "; the changes since the last sync are too large to be resent, so open the file and write them again";
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(50);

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

    /// <summary>The filesystems that have failed to take the changes since the last sync.</summary>
    private UpdateFaults _faults = new();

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

    /// <summary>
    /// Discards the changes since the last sync and rejects further ones. Call it when your own code fails.
    /// </summary>
    public async Task AbortAsync()
    {
        CallerContext.Leave();
        _failure ??= ExceptionDispatchInfo.Capture(new InvalidOperationException($"{_path}: the file was aborted"));
        await DropChangesAsync();
    }

    /// <summary>
    /// Syncs pending changes and throws if the sync fails. Nothing is committed if an earlier call failed. If the token
    /// of the open or of a pending change is canceled, it discards the changes and throws
    /// <see cref="OperationCanceledException"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        CallerContext.Leave();
        if (_failure is null)
            await SyncAsync(_tokens.FirstOrDefault(token => token.IsCancellationRequested));
    }

    private async Task CommitAsync(CancellationToken cancel)
    {
        ImmutableArray<FsId> failed = [];
        var unanswered = default(UpdateAttempt);
        for (var tries = 1; ; tries++)
        {
            var mayTryAgain = _replay is not null && tries < MaxTries;
            try
            {
                if (tries > 1)
                {
                    var redirect = await OpenAsync(failed, cancel);
                    if (unanswered is not null && WasCommitted(unanswered, redirect))
                        return;
                    await ResendAsync(redirect, cancel);
                }
                _capability = await _changes!.CommitAsync(cancel) ?? _capability;
                _newFileOptions = null;
                return;
            }
            catch (TransferFault fault)
            {
                var mayMove = _newFileOptions is null && _faults.Add(fault.Fs, fault.Why, SystemClock.Instance.Now);
                if (!mayTryAgain || !(mayMove || IsTransient(fault.Why)))
                    throw fault.ToEosException(
                        _replay is null && (mayMove || IsTransient(fault.Why)) ? NoReplay : _faults.Explanation
                    );
                unanswered = fault.MayBeCommitted ? _changes!.Attempt : null;
                // Only the server knows the id of a new file, so a resend requires that the name has not changed.
                if (fault.MayBeCommitted && _newFileOptions is { } options && _changes!.Terms is { } terms)
                    _newFileOptions = options with { Overwrite = !terms.IsNew, Replaces = terms.Replaces };
                failed = fault.Why is Errno.Communication or Errno.TimedOut ? [fault.Fs] : [];
            }
            catch (EosException refusal) when (mayTryAgain && _faults.StopAvoidingAfter(refusal))
            {
                continue;
            }
            catch (EosException taken)
                when (taken.Why == Errno.Exists || (taken.Why == Errno.Stale && _newFileOptions is not null))
            {
                throw new EosException(
                    Errno.Communication,
                    $"{taken.Message}; this upload may have created the file before its server failed"
                );
            }
            catch (EosException refusal) when (mayTryAgain && refusal.Why != Errno.Stale && IsTransient(refusal.Why))
            {
                failed = [];
            }
            var spread = 0.5 + ((uint)HashCode.Combine(this, tries) % 100 / 100.0);
            await Task.Delay(FirstRetryDelay * (1 << tries) * spread, cancel);
        }
    }

    /// <summary>Checks whether changes whose response was lost are stored, and must not undo later ones.</summary>
    private bool WasCommitted(UpdateAttempt attempt, Redirect next) =>
        attempt.WasCommittedBefore(SignedCapability.Peek(next.Capability)!)
        ?? (_isResized ? throw new EosException(Errno.InputOutput, $"{_path}: {UpdateAttempt.UnknownResize}") : false);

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
        _changes = new ChangeStream(_transfer, await OpenAsync([], cancel));
    }

    private static bool IsTransient(Errno why) =>
        why is Errno.Busy or Errno.Stale or Errno.TryAgain or Errno.Communication or Errno.TimedOut;

    private async Task ChangeAsync(Func<Stream, ValueTask> write, long offset, int bytes, CancellationToken cancel)
    {
        CallerContext.Leave();
        _failure?.Throw();
        var canResend = _replay?.Length + bytes <= _maxReplayed;
        // Changes that cannot be sent again need an update that allows any offset.
        _firstOffset = canResend ? Math.Clamp(offset, 0, _firstOffset) : 0;
        _changes ??= new ChangeStream(_transfer, await OpenAsync([], cancel));
        _tokens.Add(cancel);
        try
        {
            if (_firstOffset < _changes.MinOffset)
            {
                await _changes.AbortAsync();
                await ResendAsync(await OpenAsync([], cancel), cancel);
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
        _faults = new();
        _tokens.Clear();
    }

    /// <param name="failed">The filesystems to avoid for a new file.</param>
    private async Task<Redirect> OpenAsync(ImmutableArray<FsId> failed, CancellationToken cancel) =>
        _newFileOptions is { } whole
            ? await _client.OpenWriteAsync(_path, whole, failed, cancel)
            : await _client.UpdateHeldAsync(await GetCapabilityAsync(cancel), _firstOffset, _faults.Avoided, cancel);

    private async Task<string> GetCapabilityAsync(CancellationToken cancel) =>
        _capability ??= (await _client.OpenUpdateAsync(_path, Opening.Handle, cancel)).Capability;
}
