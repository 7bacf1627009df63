using System.Security.Cryptography;
using Eos.Fst;
using Eos.Instance;

namespace Eos.Host;

/// <summary>
/// The key for the digests of secrets in an <see cref="AccountSummary"/>. It is stored only where those secrets are, so
/// a data disk gives no means to test a guess. An instance gets it with format 10, and never changes it.
/// </summary>
internal static class DigestKey
{
    public const string Section = InstanceState.AccountPrefix + "digest-key";

    private const string Name = "current";

    public static string Row => InstanceRows.RowOf(Section, Name);

    /// <summary>Returns null if the instance has no key yet.</summary>
    public static string? In(InstanceState state) => state[Section, Name];

    /// <summary>Derives the key from the signing key, so that a backup of format 9 yields the same one.</summary>
    /// <param name="signingKeys">Null after the restore of a backup without secrets.</param>
    public static string Create(CapabilityKeys? signingKeys) =>
        Convert.ToHexString(
            signingKeys is null
                ? RandomNumberGenerator.GetBytes(HMACSHA256.HashSizeInBytes)
                : HKDF.DeriveKey(
                    HashAlgorithmName.SHA256,
                    [.. signingKeys.Current.Secret],
                    HMACSHA256.HashSizeInBytes,
                    info: [.. "account summary"u8]
                )
        );
}
