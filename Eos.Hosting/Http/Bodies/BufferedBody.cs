using System.Buffers;
using System.Text;
using System.Text.Json;
using Eos.Client;
using Eos.Host.Callers;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Reads an XML or JSON body into memory, within the node's <see cref="BodyBudget"/>.</summary>
internal static class BufferedBody
{
    /// <summary>The bytes that are not charged, so that large requests never block small ones.</summary>
    private const int UnchargedBytes = 16 << 10;

    /// <summary>The bytes charged per node that a parser may create, and the max number of nodes charged.</summary>
    private const int NodeBytes = 32,
        MaxNodes = 128 << 10;

    private const int ReadBufferSize = 16 << 10;

    private static readonly SearchValues<byte> NodeDelimiters = SearchValues.Create("<={[,"u8);

    /// <summary>Limits how long a slow upload can hold a part of the budget.</summary>
    private static readonly TimeSpan LargeBodyTimeout = TimeSpan.FromMinutes(2);

    /// <inheritdoc cref="ReadAsync(HttpContext, Stream, int, Func{Task{uint}})"/>
    public static Task<byte[]> ReadAsync(HttpContext http, EosClient caller, int maxBytes) =>
        http.Request.ContentLength > maxBytes
            ? throw TooLarge(maxBytes)
            : ReadAsync(http, http.Request.Body, maxBytes, () => NamespaceCall.UidAsync(caller, http.RequestAborted));

    /// <summary>Reads a body. Its bytes are charged as they arrive, until the request ends.</summary>
    /// <param name="findUid">Returns the caller's uid; called only for a large body.</param>
    /// <exception cref="EosException">EFBIG, ETIMEDOUT, or EAGAIN if the caller's share is used up.</exception>
    public static async Task<byte[]> ReadAsync(HttpContext http, Stream body, int maxBytes, Func<Task<uint>> findUid)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
        using var piece = MemoryPool<byte>.Shared.Rent(ReadBufferSize);
        using var bytes = new MemoryStream();
        BodyBudget.Lease? lease = null;
        for (var nodes = 0; await ReadPieceAsync() is var read and > 0; bytes.Write(piece.Memory.Span[..read]))
        {
            if (bytes.Length + read > maxBytes)
                throw TooLarge(maxBytes);
            nodes = Math.Min(MaxNodes, nodes + piece.Memory.Span[..read].CountAny(NodeDelimiters));
            var cost = bytes.Length + read + (nodes * NodeBytes);
            if (cost <= UnchargedBytes)
                continue;

            if (lease is null)
            {
                lease = OpenLease(BodyBudget.ProcessWide, http, await findUid());
                http.Response.RegisterForDispose(lease);
                deadline.CancelAfter(LargeBodyTimeout);
            }

            if (lease.TryGrowTo(cost))
                continue;
            lease.Dispose(); // Release now, or the caller's other requests would fail too.
            throw new EosException(Errno.TryAgain, "too many large requests at once: try again");
        }

        return bytes.ToArray();

        async ValueTask<int> ReadPieceAsync()
        {
            try
            {
                return await body.ReadAsync(piece.Memory, deadline.Token);
            }
            catch (OperationCanceledException) when (!http.RequestAborted.IsCancellationRequested)
            {
                throw new EosException(Errno.TimedOut, $"the body took more than {LargeBodyTimeout.TotalSeconds} s");
            }
        }
    }

    /// <summary>Reserves memory for an upload until its request ends. Returns false if it must be streamed.</summary>
    public static bool TryReserveUpload(HttpContext http, uint uid, long length)
    {
        var lease = OpenLease(BodyBudget.ForUploads, http, uid);
        http.Response.RegisterForDispose(lease);
        return lease.TryGrowTo(length);
    }

    private static BodyBudget.Lease OpenLease(BodyBudget budget, HttpContext http, uint uid) =>
        uid == VirtualIdentity.NobodyId
            ? budget.OpenForAnonymous(CallerCredentials.HostOf(http.Connection.RemoteIpAddress!))
            : budget.OpenForUser(uid);

    /// <exception cref="JsonException">The JSON is invalid or has too many tokens.</exception>
    public static T? ParseJson<T>(ReadOnlySpan<byte> body, int maxTokens, JsonSerializerOptions options)
    {
        if (body.StartsWith(Encoding.UTF8.Preamble))
            body = body[Encoding.UTF8.Preamble.Length..];
        var reader = new Utf8JsonReader(body);
        for (var tokens = 1; reader.Read(); tokens++)
        {
            if (tokens > maxTokens)
                throw new JsonException($"the JSON has more than {maxTokens} tokens");
        }

        return JsonSerializer.Deserialize<T>(body, options);
    }

    private static EosException TooLarge(int maxBytes) =>
        new(Errno.FileTooLarge, $"the body has more than {maxBytes} bytes");
}
