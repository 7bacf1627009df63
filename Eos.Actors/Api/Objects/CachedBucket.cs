using System.IO.Hashing;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Api;

/// <summary>
/// The bucket that an S3 upload was prepared for without a lookup. The upload fails with <see cref="StaleError"/> if
/// the bucket has changed, or if its path within the bucket has a symbolic link.
/// </summary>
[Wire("cached-bucket")]
internal sealed partial record CachedBucket([Field(1)] string Path, [Field(2)] DirectoryId Id, [Field(3)] ulong Digest)
{
    public static readonly Refusal StaleError = new(Errno.NoEntry, "the bucket has changed")
    {
        Reason = ErrorReason.BucketChanged,
    };

    /// <summary>Checks whether an error may be due to stale settings.</summary>
    public static bool MayExplain(EosException error) => error.Why is not (Errno.NoNetwork or Errno.TimedOut);

    /// <summary>Hashes the owner and the attributes, which hold all settings of a bucket.</summary>
    public static ulong DigestOf(DirectoryRecord bucket)
    {
        var fields = new FieldWriter();
        fields.Value(1, RecordShapes.Owner, bucket.Owner);
        fields.Map(2, bucket.Attributes);
        return XxHash64.HashToUInt64(fields.Written.Span);
    }
}
