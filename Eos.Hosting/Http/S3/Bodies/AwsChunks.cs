using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>
/// Decodes an <c>aws-chunked</c> body: chunks that each start with a line <c>SIZE[;chunk-signature=HEX]</c>, then an
/// empty chunk and trailers. The stream ends only after everything is verified.
/// </summary>
/// <param name="signer">Null if the chunks are not signed.</param>
internal sealed class AwsChunks(PipeReader body, ChunkSigner? signer) : ForwardStream
{
    private const int MaxLineBytes = 1024,
        MaxTrailerLines = 16;

    private const string SignatureField = ";chunk-signature=";

    /// <summary>The signature of the current chunk, or null before the first chunk.</summary>
    private string? _signature;
    private long _left;
    private bool _hasEnded;

    /// <summary>The trailers by lowercase name, available after the body has ended.</summary>
    public Dictionary<string, string> Trailers { get; } = [];

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0 && !_hasEnded)
            await BeginChunkAsync(cancellationToken);
        if (_hasEnded)
            return 0;

        var bytes = (await body.ReadAsync(cancellationToken)).Buffer;
        var count = (int)Math.Min(Math.Min(bytes.Length, _left), buffer.Length);
        bytes.Slice(0, count).CopyTo(buffer.Span);
        body.AdvanceTo(bytes.GetPosition(count));
        if (count == 0)
            throw S3Error.Incomplete("the body ends in the middle of a chunk");
        signer?.Append(buffer.Span[..count]);
        _left -= count;
        return count;
    }

    protected override void Dispose(bool disposing)
    {
        signer?.Dispose();
        base.Dispose(disposing);
    }

    private async Task BeginChunkAsync(CancellationToken cancel)
    {
        if (_signature is not null)
        {
            if (await ReadLineAsync(cancel) != "")
                throw S3Error.Incomplete("the length of a chunk does not match its declared size");
            signer?.CheckChunk(_signature);
        }

        var fields = (await ReadLineAsync(cancel) ?? "").Split(SignatureField);
        if (
            !long.TryParse(fields[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _left)
            || _left < 0
        )
            throw S3Error.Incomplete("a chunk does not begin with its size");
        _signature = fields is [_, var signature] ? signature : "";
        if (_left > 0)
            return;

        signer?.CheckChunk(_signature);
        await ReadTrailersAsync(cancel);
        _hasEnded = true;
    }

    private async Task ReadTrailersAsync(CancellationToken cancel)
    {
        for (var lines = 0; await ReadLineAsync(cancel) is { } line; lines++)
        {
            if (lines == MaxTrailerLines || (line.Length > 0 && !line.Contains(':')))
                throw new S3Error(400, "MalformedTrailerError", "the trailer after the last chunk is malformed");
            if (line.Split(':', 2) is [var name, var value])
                Trailers[name.ToLowerInvariant()] = value.Trim();
        }

        Trailers.Remove("x-amz-trailer-signature", out var signature);
        signer?.CheckTrailers(Trailers, signature ?? "");
    }

    /// <summary>Reads one line, or returns null at the end of the body.</summary>
    private async Task<string?> ReadLineAsync(CancellationToken cancel)
    {
        while (true)
        {
            var read = await body.ReadAsync(cancel);
            var bytes = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, MaxLineBytes));
            var (end, length) = (bytes.PositionOf((byte)'\n'), bytes.Length);
            if (end is null && !read.IsCompleted && length < MaxLineBytes)
            {
                body.AdvanceTo(bytes.Start, bytes.End);
                continue;
            }

            var line = Encoding.Latin1.GetString(bytes.Slice(0, end ?? bytes.End)).TrimEnd('\r');
            body.AdvanceTo(end is { } at ? bytes.GetPosition(1, at) : bytes.End);
            if (end is null && length == MaxLineBytes)
                throw S3Error.Incomplete($"a line of the body has more than {MaxLineBytes} bytes");
            return length == 0 ? null : line;
        }
    }
}
