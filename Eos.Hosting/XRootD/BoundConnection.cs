namespace Eos.Host.XRootD;

/// <summary>
/// A further connection of a session. It carries no requests, only bytes of files: answers to reads, and the bytes of
/// writes whose requests come by the first connection.
/// </summary>
/// <param name="timeout">How long the bytes of a write may be late.</param>
/// <param name="closed">Is cancelled when the connection ends.</param>
internal sealed class BoundConnection(
    FrameReader reader,
    ResponseWriter writer,
    TimeSpan timeout,
    CancellationToken closed
)
{
    private readonly SemaphoreSlim _arrived = new(0);
    private readonly SemaphoreSlim _taken = new(0);

    public ResponseWriter Writer => writer;

    /// <summary>Offers what arrives to <see cref="ReadAsync"/>, until the client closes the connection.</summary>
    public async Task RunAsync()
    {
        while (await reader.WaitForBytesAsync())
        {
            _arrived.Release();
            await _taken.WaitAsync(closed);
        }
    }

    /// <summary>Lends the reader for the bytes of one write.</summary>
    /// <exception cref="InvalidDataException">They do not come.</exception>
    public async Task<T> ReadAsync<T>(Func<FrameReader, Task<T>> read, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(closed, cancel);
        if (!await _arrived.WaitAsync(timeout, either.Token))
            throw new InvalidDataException("no bytes come by the bound connection");
        try
        {
            return await read(reader);
        }
        catch (ObjectDisposedException) when (closed.IsCancellationRequested)
        {
            throw new InvalidDataException("the bound connection has ended");
        }
        finally
        {
            _taken.Release();
        }
    }
}
