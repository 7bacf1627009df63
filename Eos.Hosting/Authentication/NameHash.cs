using System.Buffers.Binary;
using System.Formats.Asn1;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Host.Authentication;

/// <summary>Computes the hash that names a CA's file in a CA directory, like <c>openssl x509 -hash</c>.</summary>
internal static class NameHash
{
    /// <summary>Returns the hash. Like OpenSSL, ignores case, extra spaces and ASN.1 string types.</summary>
    public static string Of(X500DistinguishedName name)
    {
        var text = new AsnWriter(AsnEncodingRules.DER);
        foreach (var part in name.EnumerateRelativeDistinguishedNames(reversed: false))
        {
            using (text.PushSetOf())
            using (text.PushSequence())
            {
                text.WriteObjectIdentifier(part.GetSingleElementType().Value!);
                var args = (part.GetSingleElementValue() ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries);
                var letters = string.Join(' ', args).Select(c => char.IsAscii(c) ? char.ToLowerInvariant(c) : c);
                text.WriteCharacterString(UniversalTagNumber.UTF8String, string.Concat(letters));
            }
        }
        var hash = SHA1.HashData(text.Encode());
        return BinaryPrimitives.ReadUInt32LittleEndian(hash).ToString("x8", CultureInfo.InvariantCulture);
    }
}
