using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host.Resp;

/// <summary>A parsed request: the command name and any arguments, all as binary strings. Never empty.</summary>
/// <param name="Refusal">The reason if the request is too large. The excess data is then omitted.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct RespCommand(ImmutableArray<ReadOnlyMemory<byte>> Words, string? Refusal = null);

/// <summary>
/// Thrown when a client violates the protocol. The message is sent to the client as an error, and the connection is
/// closed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RespProtocolException(string text) : Exception(text);

/// <summary>
/// The size limits of one request, from <c>eos.resp</c>. A request that exceeds <c>BulkBytes</c> or <c>CommandBytes</c>
/// is rejected. Exceeding any other limit is a protocol error.
/// </summary>
/// <param name="BulkBytes">The max size of one argument.</param>
/// <param name="Words">The max number of arguments, including the command name.</param>
/// <param name="CommandBytes">The max total size of the arguments.</param>
/// <param name="InlineBytes">The max length of an inline command.</param>
/// <param name="SkippedBytes">The max size of a request that is read to its end in order to reject it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RespLimits(int BulkBytes, int Words, long CommandBytes, int InlineBytes, int SkippedBytes)
{
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static RespLimits From(Settings s)
    {
        var bulk = s.Bytes("max-bulk", 1 << 10, 512 << 20);
        var args = s.Int("max-arguments", 16);
        var command = s.Bytes("max-command", bulk, note: "max-bulk");
        var inline = s.Bytes("max-inline", 1 << 10, 16 << 20);
        var skipped = s.Bytes("max-refused", command, 512 << 20, "at least max-command");
        return new RespLimits((int)bulk, args, command, (int)inline, (int)skipped);
    }
}
