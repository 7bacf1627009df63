using System.IO.Hashing;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// The bucket that an S3 upload was prepared for without a lookup. The upload fails with <see cref="StaleError"/> if
/// the bucket has changed, or if its path within the bucket has a symbolic link.
/// </summary>
internal sealed record CachedBucket(string Path, DirectoryId Id, ulong Digest)
{
    public static readonly Refusal StaleError = new(Errno.NoEntry, "the bucket has changed");

    public static readonly Shape<CachedBucket> Codec = new(
        "cached-bucket",
        (v, w) =>
        {
            w.Text(1, v.Path);
            w.UInt(2, v.Id.Value);
            w.UInt(3, v.Digest);
        },
        r => new(r.Text(1), new DirectoryId(r.UInt(2)), r.UInt(3))
    );

    /// <summary>Hashes the owner and the attributes, which hold all settings of a bucket.</summary>
    public static ulong DigestOf(DirectoryRecord bucket)
    {
        var fields = new FieldWriter();
        fields.Value(1, RecordShapes.Owner, bucket.Owner);
        fields.Map(2, bucket.Attributes);
        return XxHash64.HashToUInt64(fields.Written.Span);
    }
}
