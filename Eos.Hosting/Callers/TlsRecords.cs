using System.IO.Pipelines;

namespace Eos.Host.Callers;

/// <summary>Lets one port serve clients with and without TLS.</summary>
internal static class TlsRecords
{
    private const byte Handshake = 0x16;

    /// <summary>Waits for a connection's first byte, and leaves it unread.</summary>
    public static async Task<bool> StartsWithHandshakeAsync(PipeReader input, CancellationToken cancel)
    {
        var first = await input.ReadAsync(cancel).ConfigureAwait(false);
        var isHandshake = first.Buffer.FirstSpan is [Handshake, ..];
        input.AdvanceTo(first.Buffer.Start);
        return isHandshake;
    }
}
