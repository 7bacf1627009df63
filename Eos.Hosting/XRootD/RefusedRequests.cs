namespace Eos.Host.XRootD;

/// <summary>
/// Answers all requests of a connection that is one too many. The login itself succeeds: clients show no text of a
/// refused login, and would try again with a weaker credential.
/// </summary>
internal sealed class RefusedRequests(string reason) : IRootRequests
{
    public Task<Reply?> AnswerAsync(Request request, CancellationToken cancel) =>
        Task.FromResult<Reply?>(Reply.Error(RootError.Overloaded, reason));

    public Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel) =>
        throw new InvalidDataException(reason);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
