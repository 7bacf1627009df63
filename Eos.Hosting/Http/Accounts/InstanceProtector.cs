using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.DataProtection;

namespace Eos.Host.Http;

/// <summary>
/// Encrypts the state of a login with a key that all nodes share, so that any node can continue it. The format is
/// nonce, tag and AES-GCM ciphertext.
/// </summary>
internal sealed class InstanceProtector(Func<byte[]> sharedKey, string purposes = "eos sso") : IDataProtector
{
    private const int KeySize = 32,
        NonceSize = 12,
        TagSize = 16,
        HeaderSize = NonceSize + TagSize;

    public IDataProtector CreateProtector(string purpose) => new InstanceProtector(sharedKey, $"{purposes}\0{purpose}");

    public byte[] Protect(byte[] plaintext)
    {
        var message = new byte[HeaderSize + plaintext.Length];
        RandomNumberGenerator.Fill(Nonce(message));
        using var cipher = CreateCipher();
        cipher.Encrypt(Nonce(message), plaintext, message.AsSpan(HeaderSize), Tag(message));
        return message;
    }

    public byte[] Unprotect(byte[] protectedData)
    {
        if (protectedData.Length < HeaderSize)
            throw new CryptographicException("the message is too short");
        var plaintext = new byte[protectedData.Length - HeaderSize];
        using var cipher = CreateCipher();
        cipher.Decrypt(Nonce(protectedData), protectedData.AsSpan(HeaderSize), Tag(protectedData), plaintext);
        return plaintext;
    }

    private static Span<byte> Nonce(byte[] message) => message.AsSpan(0, NonceSize);

    private static Span<byte> Tag(byte[] message) => message.AsSpan(NonceSize, TagSize);

    private AesGcm CreateCipher() =>
        new(HKDF.Expand(HashAlgorithmName.SHA256, sharedKey(), KeySize, Encoding.UTF8.GetBytes(purposes)), TagSize);
}
