using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Hashes the password of a share's link, as a salt and a PBKDF2 digest in hexadecimal. That is slow on purpose, so
/// clients and endpoints do it, and a gateway only stores the result.
/// </summary>
internal static class LinkPassword
{
    private const int MinLength = 8,
        MaxLength = 256,
        SaltBytes = 16,
        DigestBytes = 32,
        Iterations = 210_000;

    /// <exception cref="EosException">EINVAL: the password is too short or too long.</exception>
    public static string Hash(string password)
    {
        if (password.Length is < MinLength or > MaxLength)
            throw new EosException(Errno.Invalid, $"a password must have {MinLength} to {MaxLength} characters");

        var salt = RandomNumberGenerator.GetBytes(SaltBytes);
        return Convert.ToHexString(salt) + Convert.ToHexString(DigestOf(password, salt));
    }

    public static bool IsHash(string text) =>
        text.Length == 2 * (SaltBytes + DigestBytes) && text.All(char.IsAsciiHexDigit);

    public static bool Matches(string hash, string password)
    {
        var bytes = Convert.FromHexString(hash);
        return CryptographicOperations.FixedTimeEquals(bytes.AsSpan(SaltBytes), DigestOf(password, bytes[..SaltBytes]));
    }

    private static byte[] DigestOf(string password, byte[] salt)
    {
        var text = Encoding.UTF8.GetBytes(password);
        return Rfc2898DeriveBytes.Pbkdf2(text, salt, Iterations, HashAlgorithmName.SHA512, DigestBytes);
    }
}
