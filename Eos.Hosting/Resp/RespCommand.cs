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
        var bulk = s.Bytes("max-bulk");
        var args = s.Int("max-arguments");
        var command = s.Bytes("max-command");
        var inline = s.Bytes("max-inline");
        var skipped = s.Bytes("max-refused");
        if (bulk is < 1024 or > 512 << 20)
            throw new ConfigurationException($"eos.resp.max-bulk is {bulk}: 1 KiB .. 512 MiB");
        if (args < 16)
            throw new ConfigurationException($"eos.resp.max-arguments is {args}: at least 16");
        if (command < bulk)
            throw new ConfigurationException($"eos.resp.max-command is {command}: at least max-bulk");
        if (inline is < 1024 or > 16 << 20)
            throw new ConfigurationException($"eos.resp.max-inline is {inline}: 1 KiB .. 16 MiB");
        if (skipped < command || skipped > 512 << 20)
            throw new ConfigurationException($"eos.resp.max-refused is {skipped}: max-command .. 512 MiB");
        return new RespLimits((int)bulk, args, command, (int)inline, (int)skipped);
    }
}
