using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Encodings;
using Org.BouncyCastle.Crypto.Engines;

namespace Eos.Host.Authentication;

/// <summary>
/// Signs data as XRootD does: each block is encrypted with the private key (RSA, PKCS #1 type 1), so that the public
/// key recovers the data.
/// </summary>
internal static class GsiSignature
{
    public static byte[] Sign(ReadOnlySpan<byte> text, AsymmetricKeyParameter privateKey) =>
        Run(text, privateKey, signs: true);

    /// <exception cref="CredentialException">The data was not signed with the matching key.</exception>
    public static byte[] Recover(ReadOnlySpan<byte> signed, AsymmetricKeyParameter publicKey)
    {
        try
        {
            return Run(signed, publicKey, signs: false);
        }
        catch (Exception e) when (e is InvalidCipherTextException or DataLengthException)
        {
            throw new CredentialException("the client's signature does not match its key");
        }
    }

    private static byte[] Run(ReadOnlySpan<byte> input, AsymmetricKeyParameter key, bool signs)
    {
        var rsa = new Pkcs1Encoding(new RsaBlindedEngine());
        rsa.Init(signs, key);
        var output = new List<byte>();
        for (var left = input.ToArray().AsSpan(); !left.IsEmpty; )
        {
            var piece = left[..Math.Min(left.Length, rsa.GetInputBlockSize())];
            output.AddRange(rsa.ProcessBlock(piece.ToArray(), 0, piece.Length));
            left = left[piece.Length..];
        }
        return [.. output];
    }
}
