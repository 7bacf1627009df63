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

    /// <summary>After an open, the node that receives the data sends it to all locations, and then commits.</summary>
    Direct,
}

/// <summary>The reason why an upload is not inline, or why its endpoint leaves the commit to a head.</summary>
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
internal readonly record struct UploadPlan(UploadReason Reason)
{
    /// <summary>The max size of a file that an endpoint hands to the gateway in its own process.</summary>
    public const int MaxInlineBytes = 1 << 20;

    public UploadWay Way => Reason == UploadReason.None ? UploadWay.Inline : UploadWay.Direct;

    /// <inheritdoc cref="Fst.Capability.IsSmall"/>
    public bool IsSmall { get; private init; }

    /// <inheritdoc cref="Fst.Capability.IsHeld"/>
    public bool IsHeld { get; private init; }

    /// <summary>Whether the directory stores the open only together with its commit.</summary>
    public bool HasReceipt { get; private init; }

    public static UploadPlan For(UploadContext upload)
    {
        var request = upload.Request;
        var reason = FindInlineObstacle(upload);
        if (reason == UploadReason.None)
            return new(reason);

        var fitsReceipt = BufferedOpens.FitsReceipt(request.Metadata.OfNewKey);
        if (IsSmallFile(request, upload.Options, upload.IsDraft))
            return new(reason) { IsSmall = true, HasReceipt = fitsReceipt };
        if (request is not { Source.Sender: UploadSender.Publisher, Intent.Opening: Opening.Transfer })
            return new(reason) { HasReceipt = fitsReceipt && EndsAtOnce(request) && request.Metadata.Import is null };

        return FindReasonForHead(upload) is { } needsHead ? new(needsHead) : new(reason) { IsHeld = true };
    }

    /// <summary>Checks whether a sender should put the data of a file into its request.</summary>
    public static bool WantsData(long? size, UploadSender sender) =>
        sender == UploadSender.Client ? size is > 0 and <= SmallBytes : size is >= 0 and <= MaxInlineBytes;

    /// <summary>Checks whether inline data must stay off the cluster's connections, which carry Raft.</summary>
    public static bool IsBulk(ReadOnlyMemory<byte> bytes) => bytes.Length > SmallBytes;

    /// <summary>Checks whether the client announced a small file whose data goes directly to its filesystems.</summary>
    public static bool IsSmallFile(OpenWrite request, RequestOptions options, bool isDraft) =>
        (request.Size ?? options.TargetSize ?? options.Booking) <= SmallBytes
        && (request.Intent.Opening == Opening.Transfer || isDraft)
        && BufferedOpens.FitsReceipt(request.Metadata.Import?.Attributes ?? NoOptions);

    /// <remarks>The open of a draft only creates an empty file, or is given up. Each commit has its own.</remarks>
    private static bool EndsAtOnce(OpenWrite request) =>
        HasData(request) || request.Intent.Opening is Opening.Handle or Opening.HandleAllOrNothing;

    private static bool HasData(OpenWrite request) =>
        request.Intent.Opening == Opening.Transfer
        && (ulong)request.Source.Bytes.Length == request.Size
        && WantsData(request.Source.Bytes.Length, request.Source.Sender);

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
