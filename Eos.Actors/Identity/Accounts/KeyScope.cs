using System.Globalization;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>Restricts an S3 key to a subset of its user's rights.</summary>
/// <param name="Bucket">The allowed bucket, or empty for all buckets.</param>
/// <param name="Prefix">The prefix that object keys must have.</param>
/// <param name="Expires">The expiry time in Unix seconds, or 0 for never.</param>
internal sealed record KeyScope(string Bucket, string Prefix, bool IsReadOnly, long Expires)
{
    public static readonly KeyScope Unlimited = new("", "", false, 0);

    private const int MaxLength = 1024;

    /// <summary>Reads the options of <c>s3 key add</c>. Returns null if they are invalid or inconsistent.</summary>
    public static KeyScope? Read(IReadOnlyDictionary<string, string> options, Instant now)
    {
        var (bucket, prefix) = (options.GetValueOrDefault("bucket", ""), options.GetValueOrDefault("prefix", ""));
        return
            long.TryParse(options.GetValueOrDefault("expires", "0"), CultureInfo.InvariantCulture, out var expires)
            && (expires == 0 || (expires > now.Seconds && expires <= uint.MaxValue))
            && (bucket.Length > 0 || prefix.Length == 0)
            && bucket.Length + prefix.Length <= MaxLength
            && !(bucket + prefix).Any(char.IsControl)
            ? new(bucket, prefix, options.ContainsKey("read-only"), expires)
            : null;
    }

    /// <summary>Parses the fields that <see cref="Write"/> produces.</summary>
    public static KeyScope Parse(string[] fields) =>
        fields is [var access, var expires, var place] && place.Split('/', 2) is [var bucket, var prefix]
            ? new(
                Uri.UnescapeDataString(bucket),
                Uri.UnescapeDataString(prefix),
                access == "r",
                long.Parse(expires, CultureInfo.InvariantCulture)
            )
            : Unlimited;

    public string Write() =>
        this == Unlimited
            ? ""
            : $"{(IsReadOnly ? "r" : "rw")} {Expires} {Uri.EscapeDataString(Bucket)}/{Uri.EscapeDataString(Prefix)}";

    public override string ToString()
    {
        string[] parts =
        [
            Bucket.Length > 0 ? $"{Bucket}/{Prefix}" : "",
            IsReadOnly ? "read-only" : "",
            Expires > 0 ? $"until {DateTimeOffset.FromUnixTimeSeconds(Expires):u}" : "",
        ];
        return string.Join(", ", parts.Where(part => part.Length > 0));
    }
}
