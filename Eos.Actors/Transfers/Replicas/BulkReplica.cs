using System.Buffers;
using Eos.Fst;
using Eos.Kernel;
using static Eos.Fst.InlineProtocol;

namespace Eos.Transfers;

/// <summary>
/// An inline replica that travels to a data port, because on the cluster's connection it would delay Raft and the
/// heartbeats. A capability carries its record.
/// </summary>
internal sealed class BulkReplica(StoreReplica order, ReplicaPlace place) : IRequest
{
    public FsId Fs => order.Fs;

    public OpId Op => order.Op;

    /// <summary>Passes the body of a request to the filesystem. Returns null once it is synced and held.</summary>
    public static async Task<TransferRefusal?> ReceiveAsync(Admission to, Stream body, CancellationToken cancel)
    {
        var capability = to.Grant.Capability;
        var content = capability.Content;
        var record = new ReplicaRecord(
            capability.File,
            capability.Directory,
            capability.Open,
            content.Size!.Value,
            content.Checksum,
            content.Layout,
            capability.Modified!.Value,
            capability.Grant.Uid
        );
        var buffer = ArrayPool<byte>.Shared.Rent((int)record.Size);
        var bytes = buffer.AsMemory(0, (int)record.Size);
        var read = await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancel);
        if (read < bytes.Length)
            return new(Errno.Invalid, $"{bytes.Length} bytes were announced, but {read} were received");
        if (!await to.Gate.StoreInlineAsync(new(to.Gate.Id, capability.Attempt!.Value, record, bytes)))
            return new(Errno.TryAgain, $"filesystem {to.Gate.Id} did not store the replica");

        ArrayPool<byte>.Shared.Return(buffer); // After a failure, the disk may still be reading it.
        return null;
    }

    /// <param name="peers">The connections of a data server, which sign each capability.</param>
    public async Task<Response> SendAsync(IPeers peers)
    {
        var record = order.Record;
        var capability = new Capability(
            CapabilityOperation.Write,
            record.Open,
            record.File,
            record.Directory,
            "/replica",
            [place],
            new CapabilityContent(record.Layout, record.Checksum, record.Size, 0, 0, 0),
            new CapabilityGrant(record.Uid, 0, default)
        )
        {
            Modified = record.Modified,
            Attempt = Op,
        };
        using var limit = new CancellationTokenSource(peers.Patience);
        try
        {
            await peers.StoreAsync(
                new(capability, "", 0),
                record.Size,
                (stream, cancel) => stream.WriteAsync(order.Bytes, cancel).AsTask(),
                record.Modified,
                limit.Token
            );
            return new(Fs, Op, IsSuccess: true);
        }
        catch (Exception failure) when (failure is IOException or EosException or OperationCanceledException)
        {
            return new(Fs, Op, IsSuccess: false); // The gateway redirects the upload, which reports its own error.
        }
    }
}
