using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>The way in which the data of an upload reaches its filesystems.</summary>
internal enum UploadWay
{
    /// <summary>The gateway sends the request's data to all replicas, and then opens and commits at once.</summary>
    Inline,

    /// <summary>The receiving node streams to all replicas, and then commits and publishes at once.</summary>
    Direct,

    /// <summary>The head passes a small file to the other locations in a batch, and commits.</summary>
    Batch,

    /// <summary>The head streams to the other locations, and commits.</summary>
    Chain,
}

/// <summary>The reason why an upload takes no cheaper way.</summary>
internal enum UploadReason
{
    None,

    /// <summary>The data did not come with the request.</summary>
    Streamed,

    /// <summary>A bandwidth limit or an I/O policy applies to the caller.</summary>
    Limit,

    /// <summary>An audit log, a workflow or a conversion policy observes the upload.</summary>
    Events,

    /// <summary>The file is erasure-coded, or a data server must compute or verify its checksum.</summary>
    Layout,

    /// <summary>A filesystem is on a disk-only node or at another site, or has just timed out.</summary>
    Filesystem,

    /// <summary>The gateway's cache does not show that the directory would accept the commit.</summary>
    Directory,

    /// <summary>An inline attempt of this request has failed.</summary>
    Failed,
}

/// <summary>What a gateway knows about an upload. The flags are explained in <see cref="UploadReason"/>.</summary>
internal sealed record UploadContext(OpenWrite Request, RequestOptions Options, LayoutId Layout)
{
    /// <summary>Whether a data server stores a draft, instead of a client's data.</summary>
    public bool IsDraft { get; init; }

    public bool IsLimited { get; init; }

    public bool HasEvents { get; init; }

    public bool HasDistantFilesystem { get; init; }

    public bool IsDirectoryInDoubt { get; init; }

    public bool HasFailedInline { get; init; }
}

/// <summary>Chooses how an upload is stored. Nothing else does, and this has no side effects.</summary>
/// <param name="HasReceipt">Whether the directory stores the open only together with its commit.</param>
internal readonly record struct UploadPlan(UploadWay Way, UploadReason Reason, bool HasReceipt)
{
    /// <summary>The max size of a file that an endpoint hands to the gateway in its own process.</summary>
    public const int MaxInlineBytes = 1 << 20;

    public static UploadPlan For(UploadContext upload)
    {
        var request = upload.Request;
        var reason = FindInlineObstacle(upload);
        if (reason == UploadReason.None)
            return new(UploadWay.Inline, reason, HasReceipt: false);

        var fitsReceipt = UnstoredOpens.FitsReceipt(request.OfNewKey);
        if (IsSmall(request, upload.Options, upload.IsDraft))
            return new(UploadWay.Batch, reason, fitsReceipt);
        if (request is not { Sender: UploadSender.Publisher, Opening: Opening.Transfer })
            return new(UploadWay.Chain, reason, fitsReceipt && HasData(request) && request.Import is null);

        return FindReasonForHead(upload) is { } needsHead
            ? new(UploadWay.Chain, needsHead, HasReceipt: false)
            : new(UploadWay.Direct, reason, HasReceipt: false);
    }

    /// <summary>Checks whether a sender should put the data of a file into its request.</summary>
    public static bool WantsData(long? size, UploadSender sender) =>
        sender == UploadSender.Client ? size is > 0 and <= SmallBytes : size is >= 0 and <= MaxInlineBytes;

    /// <summary>Checks whether inline data must stay off the cluster's connections, which carry Raft.</summary>
    public static bool IsBulk(ReadOnlyMemory<byte> bytes) => bytes.Length > SmallBytes;

    /// <summary>Checks whether the client announced a small file whose data goes directly to its filesystems.</summary>
    public static bool IsSmall(OpenWrite request, RequestOptions options, bool isDraft) =>
        (request.Size ?? options.TargetSize ?? options.Booking) <= SmallBytes
        && (request.Opening == Opening.Transfer || isDraft)
        && UnstoredOpens.FitsReceipt(request.Import?.Attributes ?? NoOptions);

    private static bool HasData(OpenWrite request) =>
        request.Opening == Opening.Transfer
        && (ulong)request.Bytes.Length == request.Size
        && WantsData(request.Bytes.Length, request.Sender);

    private static UploadReason FindInlineObstacle(UploadContext upload)
    {
        if (!HasData(upload.Request))
            return UploadReason.Streamed;

        return FindReasonForHead(upload)
            ?? upload switch
            {
                { HasFailedInline: true } => UploadReason.Failed,
                { Layout.IsCoded: true } or { Options.Checksum.Length: > 0 } => UploadReason.Layout,
                _ when !ChecksumStream.Knows(upload.Layout.Checksum) => UploadReason.Layout,
                { HasDistantFilesystem: true } => UploadReason.Filesystem,
                { IsDirectoryInDoubt: true } => UploadReason.Directory,
                _ => UploadReason.None,
            };
    }

    /// <summary>Returns why only a head can commit the upload, or null if another process can.</summary>
    private static UploadReason? FindReasonForHead(UploadContext upload) =>
        upload switch
        {
            { IsLimited: true } => UploadReason.Limit,
            { HasEvents: true } => UploadReason.Events,
            _ => null,
        };
}
