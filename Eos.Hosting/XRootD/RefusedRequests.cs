namespace Eos.Host.XRootD;

/// <summary>
/// Rejects all requests on a connection that exceeds the connection limit. The login succeeds, because clients do not
/// show the message of a failed login and would retry with weaker credentials.
/// </summary>
internal sealed class RefusedRequests(string reason) : IRootRequests
{
    public Task<Reply?> HandleAsync(Request request, CancellationToken cancel) =>
        Task.FromResult<Reply?>(Reply.Error(RootError.Overloaded, reason));

    public Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel) =>
        throw new InvalidDataException(reason);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
