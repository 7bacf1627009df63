using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Api;

/// <summary>Defines the gateway's query for a multipart upload. See <see cref="UploadNames"/>.</summary>
internal static partial class UploadProtocol
{
    /// <summary>
    /// Reads an upload's record and one page of its parts. The response is <see cref="UploadFound"/>.
    /// </summary>
    /// <param name="First">The lowest part number to return.</param>
    /// <param name="Limit">The max number of parts, which may be 0.</param>
    [Message("gw.find-upload")]
    public sealed partial record FindUpload(
        Head Head,
        KeyAddress At,
        [Field(3, Is32Bit = true)] int First,
        [Field(4, Is32Bit = true)] int Limit
    ) : KeyProtocol.IKeyRequest, ILook
    {
        /// <summary>The bucket to verify, or null.</summary>
        [Field(5)]
        public CachedBucket? Bucket { get; init; }

        bool KeyProtocol.IKeyRequest.IsForUpload => true;

        string IRequest.Command => "Stat";
    }

    /// <param name="Folder">The path of the directory with the record and the parts.</param>
    /// <param name="Record">The upload's record, or null if the key has no such upload.</param>
    [Message("gw.upload-found")]
    public sealed partial record UploadFound(
        OpId Op,
        [Field(2)] string Folder,
        [Field(3)] FileRecord? Record,
        [Field(4)] ImmutableArray<PartRow> Parts,
        [Field(5)] bool More
    ) : IFinal
    {
        /// <summary>Whether the object must be a new file, even if it has only one of these parts.</summary>
        [Field(6)]
        public bool MustJoin { get; init; }

        /// <summary>
        /// The address of an upload that its key no longer leads to, or null. Its directory stands for the bucket.
        /// </summary>
        [Field(7)]
        public KeyAddress? MovedTo { get; init; }
    }
}

/// <param name="Attributes">The attributes of the future object.</param>
[Wire("new-upload")]
internal sealed partial record NewUpload(
    [Field(1)] string Id,
    [Field(2)] ImmutableSortedDictionary<string, string> Attributes
);

[Wire("part-row")]
internal sealed partial record PartRow([Field(1, Is32Bit = true)] int Number, [Field(2)] FileRecord File);
