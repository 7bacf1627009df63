namespace Eos.Host.XRootD;

/// <summary>What a port does for one session: names, or contents of files.</summary>
internal interface IRootRequests : IAsyncDisposable
{
    /// <summary>The connection is in use, however long it is silent.</summary>
    bool HasOpenFiles => false;

    /// <summary>Answers a request; null: it has been answered in parts.</summary>
    Task<Reply?> AnswerAsync(Request request, CancellationToken cancel);

    /// <summary>
    /// Answers a request that is followed by bytes of files. They are read before this returns; the answer may come
    /// later.
    /// </summary>
    Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel);

    /// <summary>Whether the request begins with work of a disk, which blocks its thread.</summary>
    bool Blocks(Request request) => false;
}
