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
    /// <summary>Sends uploads to their replicas. Null until the node has a disk and the signing keys.</summary>
    public ReplicaSender? Sender => node.Filesystems?.Invoke().Any() == false ? null : transfers.Sender;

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
            // The response's headers describe the version that was opened.
            if (
                file.Record.Generation > 0
                && file.Record.Generation > SignedCapability.Peek(from.Capability)?.Generation
            )
                return false;
            if (!file.ChecksBlocks && (await file.VerifyAsync([], cancel)).Refusal is not null)
                return false;
            var refusal = await (part is { } some ? file.SendAsync(some, to, cancel) : file.SendAsync(to, cancel));
            return refusal is null ? true : throw refusal.ToException();
        }
    }
}
