using System.Formats.Asn1;

namespace Eos.Host.Authentication;

/// <summary>Parses <c>Authorization: Negotiate</c>: an initial Kerberos token, bare or in SPNEGO (RFC 4178).</summary>
internal static class NegotiateToken
{
    private const string Spnego = "1.3.6.1.5.5.2";
    private const string Kerberos = "1.2.840.113554.1.2.2";

    /// <summary>Returns the token's AP-REQ (RFC 4121, 4.1).</summary>
    /// <exception cref="CredentialException">The token has no AP-REQ.</exception>
    public static byte[] ReadRequest(string text)
    {
        try
        {
            var (mechanism, token) = Unwrap(Convert.FromBase64String(text));
            if (mechanism == Spnego)
                (mechanism, token) = Unwrap(ReadMechToken(token));
            if (mechanism == Kerberos && token is [1, 0, .. var request])
                return request;
        }
        catch (Exception e) when (e is FormatException or AsnContentException)
        {
            // A malformed token is rejected below.
        }
        throw new CredentialException("the Authorization header does not contain a Kerberos ticket");
    }

    private static (string Mechanism, byte[] Token) Unwrap(byte[] wrapped)
    {
        AsnDecoder.ReadEncodedValue(wrapped, AsnEncodingRules.BER, out var start, out var length, out _);
        var inner = wrapped.AsSpan(start, length);
        var mechanism = AsnDecoder.ReadObjectIdentifier(inner, AsnEncodingRules.BER, out var used);
        return (mechanism, inner[used..].ToArray());
    }

    /// <summary>Returns the <c>mechToken</c> field of a <c>NegTokenInit</c> message.</summary>
    private static byte[] ReadMechToken(byte[] offer)
    {
        var fields = new AsnReader(offer, AsnEncodingRules.BER).ReadSequence(Field(0)).ReadSequence();
        while (fields.PeekTag() != Field(2))
            fields.ReadEncodedValue();
        return fields.ReadSequence(Field(2)).ReadOctetString();
    }

    private static Asn1Tag Field(int number) => new(TagClass.ContextSpecific, number, isConstructed: true);
}
