using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Eos.Host.Authentication;

/// <summary>A parsed but unverified VOMS attribute certificate (RFC 5755).</summary>
/// <param name="Signed">The bytes that the signature covers.</param>
/// <param name="HolderName">With <paramref name="HolderSerial"/>, identifies the user's certificate.</param>
/// <param name="Attributes">For example, <c>/atlas/Role=production/Capability=NULL</c>.</param>
/// <param name="Signers">The VOMS server's certificate, and optionally its issuers.</param>
internal sealed record VomsCertificate(
    ReadOnlyMemory<byte> Signed,
    string Algorithm,
    byte[] Signature,
    ReadOnlyMemory<byte> HolderName,
    ReadOnlyMemory<byte> HolderSerial,
    (DateTimeOffset Start, DateTimeOffset End) Validity,
    IReadOnlyList<string> Attributes,
    X509Certificate2Collection Signers
)
{
    /// <summary>The OID of the proxy extension that holds attribute certificates.</summary>
    public const string Extension = "1.3.6.1.4.1.8005.100.100.5";

    private const string AttributeType = "1.3.6.1.4.1.8005.100.100.4";
    private const string SignersExtension = "1.3.6.1.4.1.8005.100.100.10";
    private const int MaxCertificates = 8;
    private const int MaxAttributeBytes = 1024;

    /// <exception cref="CredentialException">The data is malformed, too large or unsupported.</exception>
    public static IReadOnlyList<VomsCertificate> ReadAll(ReadOnlyMemory<byte> extension)
    {
        try
        {
            var all = Items(Open(extension).ReadSequence().ReadSequence()).Take(MaxCertificates + 1).ToList();
            return all.Count <= MaxCertificates
                ? [.. all.Select(Read)]
                : throw new CredentialException($"the proxy has more than {MaxCertificates} attribute certificates");
        }
        catch (Exception e) when (e is AsnContentException or CryptographicException)
        {
            throw new CredentialException("the attribute certificates are malformed");
        }
    }

    private static VomsCertificate Read(AsnReader whole)
    {
        var signed = whole.PeekEncodedValue();
        var info = whole.ReadSequence();
        var algorithm = whole.ReadSequence().ReadObjectIdentifier();
        var signature = whole.ReadBitString(out _);

        info.ReadInteger(); // version
        var holder = info.ReadSequence().ReadSequence(Tag(0));
        var holderName = holder.ReadSequence().ReadSequence(Tag(4)).ReadEncodedValue();
        var holderSerial = holder.ReadIntegerBytes();
        info.ReadEncodedValue(); // issuer; the signature identifies it
        info.ReadSequence(); // signature algorithm (repeated)
        info.ReadEncodedValue(); // serial number
        var period = info.ReadSequence();
        var validity = (period.ReadGeneralizedTime(), period.ReadGeneralizedTime());
        var attributes = ReadAttributes(info.ReadSequence());
        var signers = ReadSigners(info.ReadSequence());
        return new VomsCertificate(
            signed,
            algorithm,
            signature,
            holderName,
            holderSerial,
            validity,
            attributes,
            signers
        );
    }

    private static List<string> ReadAttributes(AsnReader list)
    {
        var attributes = new List<string>();
        foreach (var attribute in Items(list).Where(one => one.ReadObjectIdentifier() == AttributeType))
        {
            var syntax = attribute.ReadSetOf().ReadSequence();
            syntax.ReadSequence(Tag(0)); // VOMS server address
            for (var values = syntax.ReadSequence(); values.HasData; )
                attributes.Add(Encoding.UTF8.GetString(values.ReadOctetString()));
        }

        // Rules use the first matching attribute, and ticket space is limited, so drop the excess.
        var room = MaxAttributeBytes;
        return [.. attributes.TakeWhile(one => (room -= Encoding.UTF8.GetByteCount(one) + 1) >= 0)];
    }

    private static X509Certificate2Collection ReadSigners(AsnReader extensions)
    {
        var signers = new X509Certificate2Collection();
        foreach (var extension in Items(extensions))
        {
            var id = extension.ReadObjectIdentifier();
            var isCritical = extension.PeekTag() == Asn1Tag.Boolean && extension.ReadBoolean();
            if (id == SignersExtension)
            {
                var list = Open(extension.ReadOctetString()).ReadSequence().ReadSequence();
                while (list.HasData && signers.Count < MaxCertificates)
                    signers.Add(X509CertificateLoader.LoadCertificate(list.ReadEncodedValue().Span));
            }
            else if (isCritical)
            {
                throw new CredentialException($"the attribute certificate has the unsupported critical extension {id}");
            }
        }
        return signers;
    }

    private static IEnumerable<AsnReader> Items(AsnReader list)
    {
        while (list.HasData)
            yield return list.ReadSequence();
    }

    private static AsnReader Open(ReadOnlyMemory<byte> bytes) => new(bytes, AsnEncodingRules.BER);

    private static Asn1Tag Tag(int number) => new(TagClass.ContextSpecific, number, isConstructed: true);
}
