using System.Globalization;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>What an S3 key may do of what its user may.</summary>
/// <param name="Bucket">Empty: all buckets.</param>
/// <param name="Prefix">What the keys of its objects begin with.</param>
/// <param name="Expires">Seconds since 1970. 0: never.</param>
internal sealed record KeyScope(string Bucket, string Prefix, bool IsReadOnly, long Expires)
{
    public static readonly KeyScope Unlimited = new("", "", false, 0);

    private const int MaxLength = 1024;

    /// <summary>From the options of `s3 key add`. Null: they contradict each other.</summary>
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

    /// <summary>Reads the fields of <see cref="Write"/>.</summary>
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
