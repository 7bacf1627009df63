using System.Runtime.ExceptionServices;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Makes a source stream rewindable: by seeking or, if it cannot seek, by buffering up to <c>limit</c> bytes. A source
/// that has failed is never read again, because its end would be mistaken for the end of the file.
/// </summary>
/// <param name="cancel">The caller's token. A producer that it cancels may end the source without an error.</param>
internal sealed class ReplayStream(Stream inner, long limit, CancellationToken cancel) : ForwardStream
{
    private readonly long _begin = inner.CanSeek ? inner.Position : 0;
    private ReplayBuffer? _replayBuffer = inner.CanSeek ? null : new();
    private long _replayed;
    private ExceptionDispatchInfo? _failure;
    private ulong? _size;
    private ulong _read;

    public bool IsSeekable => inner.CanSeek;

    /// <summary>The size of the source, which is final once it has been read to its end.</summary>
    public ulong Size => _size ?? _read;

    public bool CanRewind => inner.CanSeek || _replayBuffer is not null;

    /// <summary>
    /// Requires the source to have the announced size, or else its current length. Returns the size if known.
    /// </summary>
    public async ValueTask<ulong?> ExpectAsync(ulong? announced)
    {
        ulong? length = inner.CanSeek ? (ulong)Math.Max(0, inner.Length - _begin) : null;
        _size = announced ?? length;
        if (length is { } known && known != _size)
            throw WrongSize($"{known}");
        if (_size == 0) // The server commits an empty file without waiting for the source.
            await ReadSourceAsync(new byte[1], cancel);
        return _size;
    }

    /// <summary>The longest wait for a read from the source since the last rewind.</summary>
    public TimeSpan LongestWait { get; private set; }

    /// <summary>Gets the size of the source before its end is reported. An exception fails the source.</summary>
    public Func<ulong, Task>? BeforeEnd { get; set; }

    public void ThrowIfFailed() => _failure?.Throw();

    public void Rewind()
    {
        if (inner.CanSeek)
        {
            inner.Position = _begin;
            _read = 0;
        }
        _replayed = 0;
        LongestWait = TimeSpan.Zero;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_replayBuffer is not null && _replayed < _replayBuffer.Length)
        {
            var again = _replayBuffer.Read(_replayed, buffer.Span);
            _replayed += again;
            return again;
        }

        var read = await ReadSourceAsync(buffer, cancellationToken);
        if (_replayBuffer is null)
            return read;
        if (_replayBuffer.Length + read > limit)
            Interlocked.Exchange(ref _replayBuffer, null)?.Clear();
        else
            _replayBuffer.Append(buffer.Span[..read]);
        _replayed += read;
        return read;
    }

    private EosException WrongSize(string actual) =>
        new(Errno.Invalid, $"{_size} bytes were announced, but the source has {actual}");

    private async ValueTask<int> ReadSourceAsync(Memory<byte> buffer, CancellationToken attempt)
    {
        ThrowIfFailed();
        var began = BootClock.Instance.Now;
        try
        {
            var read = await inner.ReadAsync(buffer, attempt);
            _read += (ulong)read;
            // The server commits at the last announced byte, so hold that byte back until the source has ended.
            if (_read > _size || (read > 0 && _read == _size && await inner.ReadAsync(new byte[1], cancel) > 0))
                throw WrongSize("more");
            cancel.ThrowIfCancellationRequested();
            if (read == 0 && !buffer.IsEmpty && BeforeEnd is { } beforeEnd)
            {
                BeforeEnd = null;
                await beforeEnd(_read);
            }

            return read == 0 && !buffer.IsEmpty && _read < _size ? throw WrongSize($"{_read}") : read;
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !attempt.IsCancellationRequested)
        {
            _failure = ExceptionDispatchInfo.Capture(failure);
            throw;
        }
        finally
        {
            if (BootClock.Instance.Now - began is var waited && waited > LongestWait)
                LongestWait = waited;
        }
    }
}
