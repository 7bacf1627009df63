using System.Buffers;
using System.Net;
using System.Runtime.ExceptionServices;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>The body of a request to a data port, which is copied from the caller's stream.</summary>
/// <param name="request">
/// Canceled if the server accepts no data within the timeout, because .NET ignores the token of a write to a request
/// body.
/// </param>
/// <param name="cancelRead">
/// Cancels a read from the source. That can lose data, so it must not be the request's token if a retry
/// needs the source.
/// </param>
internal sealed class UploadContent(
    Stream source,
    ulong? size,
    IProgress<long>? progress,
    TimeSpan timeout,
    CancellationTokenSource request,
    CancellationToken cancelRead
) : HttpContent
{
    private Task _copying = Task.CompletedTask;
    private ExceptionDispatchInfo? _sourceFailure;

    public long Sent { get; private set; }

    /// <summary>Whether the source was read to its end, so that the server may have all data.</summary>
    public bool HasEnded { get; private set; }

    /// <summary>
    /// After a failed request, waits until the source is not read any more, so that a retry can rewind it. Rethrows the
    /// source's exception if it has failed.
    /// </summary>
    public async Task StopAsync()
    {
        await request.CancelAsync();
        await _copying.WhenEndedAsync();
        _sourceFailure?.Throw();
    }

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancel
    ) => _copying = CopySourceAsync(stream, cancel);

    protected override bool TryComputeLength(out long length)
    {
        length = (long)(size ?? 0);
        return size is not null;
    }

    private async Task CopySourceAsync(Stream stream, CancellationToken cancel)
    {
        using var rented = MemoryPool<byte>.Shared.Rent(Transfer.BufferSize);
        var buffer = rented.Memory;
        Sent = 0;
        while (await ReadSourceAsync(buffer) is var read and > 0)
        {
            HasEnded = (ulong)(Sent + read) == size;
            request.CancelAfter(timeout);
            await stream.WriteAsync(buffer[..read], cancel);
            // Flush the small writes of a slow source. If they stayed buffered, the client would appear idle.
            if (read < buffer.Length && (ulong)(Sent + read) != size)
                await stream.FlushAsync(cancel);
            request.CancelAfter(Timeout.InfiniteTimeSpan);
            Sent += read;
            progress?.Report(Sent);
        }
        HasEnded = true;
    }

    private async ValueTask<int> ReadSourceAsync(Memory<byte> buffer)
    {
        request.Token.ThrowIfCancellationRequested();
        try
        {
            return await source.ReadAsync(buffer, cancelRead);
        }
        catch (Exception failure) when (!cancelRead.IsCancellationRequested)
        {
            _sourceFailure = ExceptionDispatchInfo.Capture(failure);
            throw;
        }
    }
}
