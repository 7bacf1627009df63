namespace Eos.Host.XRootD;

/// <summary>Handles one session's requests at an XRootD port, for the namespace or for file contents.</summary>
internal interface IRootRequests : IAsyncDisposable
{
    /// <summary>Whether the session has open files, in which case its connection never counts as idle.</summary>
    bool HasOpenFiles => false;

    /// <summary>Handles a request. Returns the reply, or null if it has already been sent in parts.</summary>
    Task<Reply?> HandleAsync(Request request, CancellationToken cancel);

    /// <summary>
    /// Handles a request that is followed by file data. The outer task completes when the data has been read, and the
    /// inner task when the reply is ready.
    /// </summary>
    Task<Task<Reply>> ReceiveAsync(Request request, FrameReader bytes, CancellationToken cancel);

    /// <summary>Checks whether handling the request starts with disk I/O that blocks the thread.</summary>
    bool Blocks(Request request) => false;
}
