namespace Eos.Host.XRootD;

/// <summary>
/// An additional connection bound to an XRootD session. It carries only file data: read responses, and the payloads of
/// write requests that arrive on the main connection.
/// </summary>
/// <param name="timeout">The max time to wait for the payload of a write.</param>
/// <param name="closed">Canceled when the connection closes.</param>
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

    /// <summary>Hands incoming data to <see cref="ReadAsync"/> until the client closes the connection.</summary>
    public async Task RunAsync()
    {
        while (await reader.WaitForBytesAsync())
        {
            _arrived.Release();
            await _taken.WaitAsync(closed);
        }
    }

    /// <summary>Calls <c>read</c> with exclusive use of the reader, to receive the payload of one write.</summary>
    /// <exception cref="InvalidDataException">The payload does not arrive.</exception>
    public async Task<T> ReadAsync<T>(Func<FrameReader, Task<T>> read, CancellationToken cancel)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(closed, cancel);
        if (!await _arrived.WaitAsync(timeout, either.Token))
            throw new InvalidDataException("timed out waiting for write data on the bound connection");
        try
        {
            return await read(reader);
        }
        catch (ObjectDisposedException) when (closed.IsCancellationRequested)
        {
            throw new InvalidDataException("the bound connection was closed");
        }
        finally
        {
            _taken.Release();
        }
    }
}
