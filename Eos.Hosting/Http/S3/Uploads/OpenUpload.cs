using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Finds the multipart upload that a request names.</summary>
internal static class OpenUpload
{
    /// <summary>Returns the upload with some of its parts, or null if there is none.</summary>
    /// <exception cref="StaleBucketException">The call's bucket is cached, and may have changed.</exception>
    public static async Task<MultipartUpload?> FindAsync(S3Call call, PartRange parts)
    {
        var client = call.ClientFor(S3Right.WRITE);
        var at = AddressOf(call);
        if (at is not { HasPartsFolder: false })
        {
            if (call.Bucket.IsCached)
                throw new StaleBucketException();
            return at is null ? null : await FolderMultipartUpload.FindAsync(client, at, parts, call.Cancel);
        }

        try
        {
            return await MultipartUpload.FindAsync(client, at, parts, call.Bucket.Unverified, call.Cancel);
        }
        catch (EosException refused) when (StaleBucketException.MayExplain(refused, call.Bucket))
        {
            throw new StaleBucketException();
        }
    }

    /// <summary>Makes the client repeat a request that failed because the upload was moved meanwhile.</summary>
    public static void RequireSameFolder(MultipartUpload before, MultipartUpload now)
    {
        if (before.Folder != now.Folder)
            throw new S3Error(503, "ServiceUnavailable", "the upload's directory was renamed or removed; try again");
    }

    /// <summary>Returns the upload's address, or null if the upload id is missing or malformed.</summary>
    public static KeyAddress? AddressOf(S3Call call) =>
        call.Request.Query("uploadId") is { } id && (UploadNames.IsId(id) || FolderMultipartUpload.IsId(id))
            ? call.Bucket.At(call.Request.Key) with
            {
                Upload = id,
            }
            : null;

    /// <summary>Returns the checksum algorithm and type requested for the object, or null.</summary>
    public static ObjectChecksum? ChecksumOf(MultipartUpload upload) =>
        ObjectChecksum.Parse(UploadAttributes.OfObject(upload.Record).GetValueOrDefault(ObjectAttributes.Checksum));
}
