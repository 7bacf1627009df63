using System.Net;

namespace Eos.Kernel;

/// <summary>A request body that a callback writes to the connection. A null size means unknown.</summary>
internal sealed class CallbackContent(ulong? size, Func<Stream, CancellationToken, Task> write) : HttpContent
{
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        write(stream, CancellationToken.None);

    protected override Task SerializeToStreamAsync(
        Stream stream,
        TransportContext? context,
        CancellationToken cancel
    ) => write(stream, cancel);

    protected override bool TryComputeLength(out long length)
    {
        length = (long)(size ?? 0);
        return size is not null;
    }
}
