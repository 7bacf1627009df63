using System.Buffers;
using System.Text;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Sends several ranges of a file as <c>multipart/byteranges</c>.</summary>
internal sealed class MultipartRanges(HttpContext http, FileReader file)
{
    /// <summary>The max size of the small ranges that are read together, with their headers, in bytes.</summary>
    private const int BatchSize = 256 << 10;

    private readonly string _boundary = Guid.NewGuid().ToString("n");
    private readonly string? _contentType = http.Response.ContentType;

    /// <summary>Returns the error, or null if the response has been sent.</summary>
    public async Task<TransferRefusal?> SendAsync(IReadOnlyList<ByteSpan> ranges)
    {
        var response = http.Response;
        var parts = new Queue<Part>(ranges.Select(range => new Part(HeaderOf(range), range)));
        var closing = Encoding.ASCII.GetBytes($"\r\n--{_boundary}--\r\n");
        response.StatusCode = StatusCodes.Status206PartialContent;
        response.ContentType = $"multipart/byteranges; boundary={_boundary}";
        response.Headers.Remove(HeaderNames.ContentEncoding); // The multipart body itself is not encoded.
        response.ContentLength = parts.Sum(part => part.Length) + closing.Length;
        while (parts.TryPeek(out var next))
        {
            var sending = next.Length > BatchSize ? SendLargeAsync(parts.Dequeue()) : SendBatchAsync(parts);
            if (await sending is { } error)
                return error;
        }

        await response.BodyWriter.WriteAsync(closing, http.RequestAborted);
        return null;
    }

    private async Task<TransferRefusal?> SendLargeAsync(Part part)
    {
        await http.Response.BodyWriter.WriteAsync(part.Header, http.RequestAborted);
        return await file.SendAsync(part.Range, http.Response.BodyWriter, http.RequestAborted);
    }

    /// <summary>Sends as many of the next parts as fit into one batch.</summary>
    private async Task<TransferRefusal?> SendBatchAsync(Queue<Part> parts)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(BatchSize);
        var targets = new List<ReadTarget>();
        var filled = 0;
        while (parts.TryPeek(out var part) && filled + part.Length <= BatchSize)
        {
            parts.Dequeue();
            var slot = buffer.Memory.Slice(filled, (int)part.Length);
            part.Header.CopyTo(slot);
            targets.Add(new ReadTarget(part.Range.First, slot[part.Header.Length..]));
            filled += slot.Length;
        }

        if (await file.ReadVectorAsync(targets, http.RequestAborted) is { } error)
            return error;
        await http.Response.BodyWriter.WriteAsync(buffer.Memory[..filled], http.RequestAborted);
        return null;
    }

    private byte[] HeaderOf(ByteSpan range) =>
        Encoding.ASCII.GetBytes(
            $"\r\n--{_boundary}\r\nContent-Type: {_contentType}\r\n"
                + $"Content-Range: {ByteRanges.ContentRange(range, file.Length)}\r\n\r\n"
        );

    private sealed record Part(byte[] Header, ByteSpan Range)
    {
        public long Length => Header.Length + Range.Length;
    }
}
