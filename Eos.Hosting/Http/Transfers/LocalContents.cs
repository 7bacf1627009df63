using System.Buffers;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Gives the WebDAV and S3 ports in-process access to this node's data server, so that local data needs no second
/// connection. Capabilities are checked as at the data port.
/// </summary>
internal sealed class LocalContents(DataEndpoint endpoint, LocalTransfers transfers, DataParts node)
{
    private const int BufferSize = 1 << 20;

    /// <summary>Checks whether this node has the first location or, for a read, any that is not suspect.</summary>
    public bool Serves(Redirect to, bool isRead)
    {
        if (to.Locations.Take(1).Any(IsLocal))
            return true;
        if (!isRead || !to.Locations.Any(IsLocal))
            return false;

        var places = SignedCapability.Open(to.Capability, node.Keys(), node.Clock.Now).Capability?.Places ?? [];
        return places.Any(place => IsLocal(place.Fs) && !place.IsSuspect);

        bool IsLocal(FsId fs) => node.Find(fs) is not null;
    }

    /// <summary>Handles a request as the data port would.</summary>
    /// <param name="query">Extra parameters, each starting with <c>&amp;</c>. The client's query is ignored.</param>
    public Task AnswerAsync(HttpContext http, Redirect to, string query)
    {
        var capability = Uri.EscapeDataString(to.Capability);
        http.Request.QueryString = new QueryString($"?{FstProtocol.CapabilityQuery}={capability}{query}");
        return endpoint.RunAsync(http);
    }

    /// <summary>Sends the data. Returns false if nothing was sent and another server may be tried.</summary>
    /// <param name="part">The range to send, or null for the whole file.</param>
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
        await using var watch = DataEndpoint.DisconnectOnHang(http, admission);
        (var file, refusal) = await transfers.WriteAsync(
            admission,
            grant => endpoint.TakeShare(http, grant),
            open => CopyAsync(source, open, size, http.RequestAborted),
            http.RequestAborted
        );
        Check(refusal, to);
        return new Stored(file!.File, (ulong)file.Length, file.Stored?.Checksum ?? Checksum.None);
    }

    /// <summary>Copies with two buffers, so the source checksums one chunk while the last one is written.</summary>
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
            await ((Task)writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The write uses a buffer.
        }
    }
}
