using System.Formats.Asn1;
using System.Security.Cryptography;
using Eos.Kernel;
using Org.BouncyCastle.Crypto.Agreement;
using Org.BouncyCastle.Crypto.Generators;
using Org.BouncyCastle.Crypto.Parameters;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.Security;

namespace Eos.Host.Authentication;

/// <summary>
/// The server side of a Diffie-Hellman exchange (RFC 7919, 3072 bits) in XRootD's text format: the group as PEM,
/// followed by the public key between markers.
/// </summary>
internal sealed class GsiExchange
{
    /// <summary>The cipher's name in the protocol. The key is the first bytes of the shared secret.</summary>
    public const string Cipher = "aes-128-cbc";
    private const int KeyLength = 16,
        BlockLength = 16;
    private const string Begin = "---BPUB---",
        End = "---EPUB---";
    private static readonly DHParameters Group = DHStandardGroups.rfc7919_ffdhe3072;

    private readonly DHPrivateKeyParameters _secret;
    private readonly DHPublicKeyParameters _public;

    public GsiExchange()
    {
        var generator = new DHKeyPairGenerator();
        generator.Init(new DHKeyGenerationParameters(new SecureRandom(), Group));
        var pair = generator.GenerateKeyPair();
        _secret = (DHPrivateKeyParameters)pair.Private;
        _public = (DHPublicKeyParameters)pair.Public;
    }

    public string Text
    {
        get
        {
            var group = new AsnWriter(AsnEncodingRules.DER);
            using (group.PushSequence())
            {
                group.WriteInteger(Group.P.ToByteArray());
                group.WriteInteger(Group.G.ToByteArray());
            }
            var pem = PemEncoding.WriteString("DH PARAMETERS", group.Encode());
            return $"{pem}\n{Begin}{Convert.ToHexString(_public.Y.ToByteArrayUnsigned())}{End}";
        }
    }

    /// <summary>Decrypts client data with the shared secret. The data starts with the IV.</summary>
    /// <param name="other">The client's key exchange text.</param>
    /// <param name="isPadded">Whether the shared secret keeps its leading zeros.</param>
    /// <exception cref="CredentialException">The public key or the encrypted data is invalid.</exception>
    public byte[] Decrypt(ReadOnlySpan<byte> encrypted, string other, bool isPadded)
    {
        var begin = other.IndexOf(Begin, StringComparison.Ordinal) + Begin.Length;
        var end = other.IndexOf(End, StringComparison.Ordinal);
        if (begin < Begin.Length || end < begin || encrypted.Length < BlockLength)
            throw new CredentialException("the client's part of the key exchange is missing");
        try
        {
            var agreement = new DHBasicAgreement();
            agreement.Init(_secret);
            var number = new BigInteger(1, Convert.FromHexString(PadToBytes(other[begin..end])));
            var common = agreement.CalculateAgreement(new DHPublicKeyParameters(number, Group));
            var secret = isPadded
                ? Org.BouncyCastle.Utilities.BigIntegers.AsUnsignedByteArray((Group.P.BitLength + 7) / 8, common)
                : common.ToByteArrayUnsigned();
            using var cipher = Aes.Create();
            cipher.Key = secret[..KeyLength];
            return cipher.DecryptCbc(encrypted[BlockLength..], encrypted[..BlockLength]);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or CryptographicException)
        {
            throw new CredentialException($"the key exchange failed: {ErrorText.Of(e)}");
        }
    }

    private static string PadToBytes(string hex) => hex.Length % 2 == 0 ? hex : "0" + hex;
}
