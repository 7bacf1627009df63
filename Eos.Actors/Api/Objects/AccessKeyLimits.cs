using System.Text;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>The limits on the id, secret and policy of an S3 key.</summary>
internal static class AccessKeyLimits
{
    public const int MaxPolicyLength = 8192;

    public const int MinSecretLength = 16;

    /// <summary>The min length of a secret that root imports, which is that of MinIO.</summary>
    public const int MinImportedSecretLength = 8;

    private const int MaxLength = 128;

    public static Refusal? ValidateId(string id) =>
        id.Length is < 3 or > MaxLength || !id.All(c => char.IsAsciiLetterOrDigit(c) || "-_.@+".Contains(c))
            ? new(Errno.Invalid, $"a key id must consist of 3 to {MaxLength} letters, digits and the signs . - _ @ +")
            : null;

    public static Refusal? ValidateSecret(string secret, int minLength) =>
        Encoding.UTF8.GetByteCount(secret) < minLength || secret.Length > MaxLength || secret.Any(char.IsControl)
            ? new(Errno.Invalid, $"a secret must consist of {minLength} to {MaxLength} printable characters")
            : null;
}
