using System.Security.Cryptography;
using System.Text;

namespace Eos.Api;

/// <summary>
/// Creates and verifies passwords of the form <c>eos-ID-SECRET</c>. The client generates the password and sends the
/// instance only its id and digest. The secret has 160 random bits, so a plain digest is sufficient.
/// </summary>
internal static class Passwords
{
    public const string Prefix = "eos-";
    public const int IdLength = 12;

    public static string Create() =>
        $"{Prefix}{RandomNumberGenerator.GetHexString(IdLength, true)}-{RandomNumberGenerator.GetHexString(40, true)}";

    /// <summary>Returns the id in a password, or an empty string if the password has another form.</summary>
    public static string IdOf(string password) => password.Split('-') is [_, var id, _] ? id : "";

    public static bool HasDigest(string secret, string digest) =>
        CryptographicOperations.FixedTimeEquals(
            Encoding.ASCII.GetBytes(DigestOf(secret)),
            Encoding.ASCII.GetBytes(digest)
        );

    public static string DigestOf(string password) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)));
}
