using System.Buffers;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// This node's data server, as the ports of WebDAV and S3 use it: bytes that lie here, or go here first, pass no second
/// connection. The capability counts as at the data port.
/// </summary>
internal sealed class LocalContents(DataEndpoint endpoint, LocalTransfers transfers, DataParts node)
{
    private const int BufferSize = 1 << 20;

    /// <summary>Any place serves a read; a write begins at the first.</summary>
    public bool Serves(Redirect to, bool isRead) =>
        to.Locations.Take(isRead ? to.Locations.Length : 1).Any(fs => node.Find(fs) is not null);

    /// <summary>Answers a request as the data port would.</summary>
    /// <param name="query">Further keys, each with its `&amp;`. None of the client's own counts.</param>
    public Task AnswerAsync(HttpContext http, Redirect to, string query)
    {
        var capability = Uri.EscapeDataString(to.Capability);
        http.Request.QueryString = new QueryString($"?{FstProtocol.CapabilityQuery}={capability}{query}");
        return endpoint.RunAsync(http);
    }

    /// <summary>Writes the bytes to the body of the answer. False: none is written, and others may serve.</summary>
    /// <param name="part">Null: all.</param>
    public Task<bool> SendAsync(HttpContext http, Redirect from, ByteSpan? part)
    {
        var (to, cancel) = (http.Response.BodyWriter, http.RequestAborted);
        return transfers.ReadAsync(from.Capability, grant => endpoint.TakeShare(http, grant), SendAllAsync, cancel);

        async Task<bool> SendAllAsync(FileReader file)
        {
            if (!file.ChecksBlocks && (await file.VerifyAsync([], cancel)).Refusal is not null)
                return false;
            var refusal = await (part is { } some ? file.SendAsync(some, to, cancel) : file.SendAsync(to, cancel));
            return refusal is null ? true : throw new EosException(refusal.Why, refusal.Text);
        }
    }

    /// <inheritdoc cref="PutOptions.StoreHere"/>
    public Task<Stored>? Store(HttpContext http, Redirect to, Stream source) =>
        Serves(to, isRead: false) ? StoreAsync(http, to, source) : null;

    private static void Check(TransferRefusal? refusal, Redirect to)
    {
        if (refusal is not null)
            throw new TransferFault(refusal.Failed ?? to.Locations[0], refusal.Why, refusal.Text);
    }

    private async Task<Stored> StoreAsync(HttpContext http, Redirect to, Stream source)
    {
        var (admission, refusal) = transfers.AdmitWrite(to.Capability);
        Check(refusal, to);
        var size = (int)Math.Clamp(admission!.Grant.Capability.Content.Size ?? BufferSize, 1, BufferSize);
        (var file, refusal) = await transfers.WriteAsync(
            admission,
            grant => endpoint.TakeShare(http, grant),
            open => CopyAsync(source, open, size, http.RequestAborted),
            http.RequestAborted
        );
        Check(refusal, to);
        return new Stored(file!.File, (ulong)file.Length, file.Stored?.Checksum ?? Checksum.None);
    }

    /// <summary>The source sums its bytes, so the next ones are read while the last are written.</summary>
    private static async Task<TransferRefusal?> CopyAsync(
        Stream from,
        FileHandle to,
        int size,
        CancellationToken cancel
    )
    {
        using var buffers = MemoryPool<byte>.Shared.Rent(2 * size);
        var writing = Task.FromResult<TransferRefusal?>(null);
        try
        {
            for (var (at, half) = (0L, 0); ; half ^= 1)
            {
                var buffer = buffers.Memory.Slice(half * size, size);
                var read = await from.ReadAtLeastAsync(buffer, size, throwOnEndOfStream: false, cancel);
                if (await writing is var refusal && (refusal is not null || read == 0))
                    return refusal;
                var (offset, bytes) = (at, buffer[..read]);
                writing =
                    read < BufferSize
                        ? to.WriteAsync(offset, bytes, cancel)
                        : Task.Run(() => to.WriteAsync(offset, bytes, cancel), CancellationToken.None);
                at += read;
            }
        }
        finally
        {
            await ((Task)writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // it uses a buffer
        }
    }
}
