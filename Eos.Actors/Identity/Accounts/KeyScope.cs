using System.Buffers.Text;
using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using Eos.Api;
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

    /// <summary>The first field of a scope that format 8 cannot express.</summary>
    private const string ExtendedMark = "v9";

    /// <summary>An expiry time in the past. A node that cannot read a scope rejects its key as expired.</summary>
    private const long Expired = 1;

    public bool IsWriteOnly { get; init; }

    /// <summary>The JSON of the policy that applies in addition to the other limits, or empty.</summary>
    public string Policy { get; init; } = "";

    /// <summary>Whether the scope is write-only or has a policy, which needs the longer stored form.</summary>
    public bool IsExtended => IsWriteOnly || Policy.Length > 0;

    /// <summary>Reads the options of <c>s3 key add</c>. Returns an error if they are invalid or inconsistent.</summary>
    public static (KeyScope Scope, Refusal? Error) Read(IReadOnlyDictionary<string, string> options, Instant now)
    {
        var (bucket, prefix) = (options.GetValueOrDefault("bucket", ""), options.GetValueOrDefault("prefix", ""));
        var hasValidExpiry =
            long.TryParse(options.GetValueOrDefault("expires", "0"), CultureInfo.InvariantCulture, out var expires)
            && (expires == 0 || (expires > now.Seconds && expires <= uint.MaxValue));
        var scope = new KeyScope(bucket, prefix, options.ContainsKey("read-only"), expires)
        {
            IsWriteOnly = options.ContainsKey("write-only"),
            Policy = options.GetValueOrDefault("policy", ""),
        };
        if (!hasValidExpiry)
            return (scope, new(Errno.Invalid, "the expiry time must be in the future, and before the year 2106"));
        if (bucket.Length == 0 && prefix.Length > 0)
            return (scope, new(Errno.Invalid, "a prefix requires a bucket"));
        if (bucket.Length + prefix.Length > MaxLength || (bucket + prefix).Any(char.IsControl))
            return (scope, new(Errno.Invalid, $"a bucket and prefix may have up to {MaxLength} printable characters"));
        if (ExplainMismatch(bucket, prefix) is { } mismatch)
            return (scope, new(Errno.Invalid, mismatch));
        if (scope is { IsReadOnly: true, IsWriteOnly: true })
            return (scope, new(Errno.Invalid, "--read-only and --write-only are mutually exclusive"));
        return (
            scope,
            options.ContainsKey("policy")
                ? CredentialPolicy.Validate(scope.Policy, AccessKeyLimits.MaxPolicyLength)
                : null
        );
    }

    /// <summary>Parses the fields that <see cref="Write"/> produces.</summary>
    public static KeyScope Parse(string[] fields) =>
        fields switch
        {
            [] or [""] => Unlimited,
            [ExtendedMark, _, ['/', .. var rest]]
                when rest.Split(',') is [var access, var end, var place, var policy] => Parse([access, end, place]) with
            {
                Policy = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(policy)),
            },
            [("r" or "w" or "rw") and var access, var end, var place]
                when place.Split('/', 2) is [var bucket, var prefix] => new(
                Uri.UnescapeDataString(bucket),
                Uri.UnescapeDataString(prefix),
                access == "r",
                long.Parse(end, CultureInfo.InvariantCulture)
            )
            {
                IsWriteOnly = access == "w",
            },
            _ => Unlimited with { Expires = Expired },
        };

    /// <remarks>Release 0.7.0 takes anything but three fields for an unlimited key, so there are never more.</remarks>
    public string Write()
    {
        if (this == Unlimited)
            return "";

        var access = (IsWriteOnly ? "" : "r") + (IsReadOnly ? "" : "w");
        var place = $"{Uri.EscapeDataString(Bucket)}/{Uri.EscapeDataString(Prefix)}";
        var policy = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Policy));
        return IsExtended
            ? $"{ExtendedMark} {Expired} /{access},{Expires},{place},{policy}"
            : $"{access} {Expires} {place}";
    }

    /// <summary>Returns the policies that enforce this scope, apart from its expiry time.</summary>
    /// <param name="owner">What a denial calls the owner of the scope, such as "the access key".</param>
    public ImmutableArray<CredentialPolicy> ToPolicies(string owner)
    {
        ImmutableArray<CredentialPolicy> policies = [];
        if (ScopePolicy.Of(this) is { } json)
            policies = [CredentialPolicy.Parse($"{owner} is limited to: {this with { Policy = "" }}; it", json)];
        return Policy.Length > 0 ? policies.Add(CredentialPolicy.Parse($"the policy of {owner}", Policy)) : policies;
    }

    public override string ToString()
    {
        string[] parts =
        [
            Bucket.Length > 0 ? $"{Bucket}/{Prefix}" : "",
            IsReadOnly ? "read-only" : "",
            IsWriteOnly ? "write-only" : "",
            Policy.Length > 0 ? "policy" : "",
            Expires > 0 ? $"until {DateTimeOffset.FromUnixTimeSeconds(Expires):u}" : "",
        ];
        return string.Join(", ", parts.Where(part => part.Length > 0));
    }

    /// <summary>Recognizes a URL, a path or a pattern, which is compared literally and would never match.</summary>
    private static string? ExplainMismatch(string bucket, string prefix)
    {
        if (bucket.AsSpan().ContainsAny('/', '*'))
            return $"'{bucket}' is not a bucket's name; give the name alone, without s3://, a folder or a wildcard";
        if (prefix.StartsWith('/') || prefix.StartsWith("s3://", StringComparison.Ordinal))
            return $"the prefix '{prefix}' would not match; give it as object names begin in the bucket, such as raw/";
        return prefix.Contains('*')
            ? $"the prefix '{prefix}' would not match, because * is not a wildcard there; raw/ covers all below raw"
            : null;
    }
}
