using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Authentication;

/// <summary>
/// Verifies VOMS attributes against the trusted VOMS servers. <c>FOLDER/ORGANISATION/*.lsc</c> lists each server in two
/// lines: the subjects of its certificate and of its CA. The files are read at every login.
/// </summary>
internal sealed class VomsSigners(string folder, ClientAuthorities authorities, IClock clock, ILogger log)
{
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    private static readonly Dictionary<string, HashAlgorithmName> Hashes = new()
    {
        ["1.2.840.113549.1.1.5"] = HashAlgorithmName.SHA1,
        ["1.2.840.113549.1.1.11"] = HashAlgorithmName.SHA256,
        ["1.2.840.113549.1.1.12"] = HashAlgorithmName.SHA384,
        ["1.2.840.113549.1.1.13"] = HashAlgorithmName.SHA512,
    };

    /// <summary>Returns the valid attributes of the first verified proxy (leaf first) that has any.</summary>
    public IReadOnlyList<string> AttributesOf(X509Certificate2 user, IEnumerable<X509Certificate2> proxies) =>
        proxies.Select(proxy => proxy.Extensions[VomsCertificate.Extension]).OfType<X509Extension>().FirstOrDefault()
            is { } found
            ? AttributesOf(user, found)
            : [];

    /// <summary>Returns the verified attributes. A failure is only logged; the subject stays valid.</summary>
    public IReadOnlyList<string> AttributesOf(X509Certificate2 user, X509Extension found)
    {
        if (!Directory.Exists(folder))
            return [];
        try
        {
            return [.. VomsCertificate.ReadAll(found.RawData).SelectMany(certificate => Verify(certificate, user))];
        }
        catch (Exception e)
            when (e is CredentialException or IOException or UnauthorizedAccessException or CryptographicException)
        {
            var subject = CertificateSubject.Format(user.SubjectName);
            log.LogWarning("ignoring the VOMS attributes of {Subject}: {Text}", subject, e.Message);
            return [];
        }
    }

    /// <summary>Returns the verified attributes, or none if the organisation has no directory.</summary>
    private IReadOnlyList<string> Verify(VomsCertificate certificate, X509Certificate2 user)
    {
        var organisation = certificate.Attributes.Select(OrganisationOf).FirstOrDefault();
        if (
            Directory.GetDirectories(folder).FirstOrDefault(one => Path.GetFileName(one) == organisation) is not { } own
        )
            return [];
        if (certificate.Attributes.Any(one => OrganisationOf(one) != organisation || one.Any(char.IsControl)))
            throw new CredentialException($"not all attributes belong to the organisation {organisation}");
        if (certificate.Signers is not [var signer, ..] || !IsListed(signer, own))
            throw new CredentialException($"no .lsc file in {own} lists the VOMS server");
        if (!authorities.IsTrustedServer(signer, certificate.Signers))
            throw new CredentialException(
                "the VOMS server's certificate is not signed by a trusted authority, or has expired"
            );
        if (!IsSigned(certificate, signer))
            throw new CredentialException("the attributes are not signed by the VOMS server");
        if (!IsIssuedTo(certificate, user))
            throw new CredentialException("the attributes were issued for another certificate");

        var now = clock.Now.ToDateTimeOffset();
        return now + ClockSkew >= certificate.Validity.Start && now < certificate.Validity.End
            ? certificate.Attributes
            : throw new CredentialException("the attributes have expired, or are not valid yet");
    }

    private static string OrganisationOf(string attribute) => attribute.Split('/') is ["", var name, ..] ? name : "";

    /// <summary>Checks whether an <c>.lsc</c> file lists the signer. Lines of dashes separate chains.</summary>
    private static bool IsListed(X509Certificate2 signer, string folder)
    {
        var names = (CertificateSubject.Format(signer.SubjectName), CertificateSubject.Format(signer.IssuerName));
        return Directory
            .GetFiles(folder, "*.lsc")
            .Select(file => File.ReadLines(file).Select(line => line.Trim()).Where(line => line.Length > 0))
            .Select(lines => lines.Select(OpenSslSubject.Normalize).ToList())
            .Any(lines =>
                Enumerable
                    .Range(0, Math.Max(0, lines.Count - 1))
                    .Any(at => (at == 0 || lines[at - 1][0] != '/') && (lines[at], lines[at + 1]) == names)
            );
    }

    private static bool IsSigned(VomsCertificate certificate, X509Certificate2 signer)
    {
        using var key = signer.GetRSAPublicKey();
        return key is not null
            && Hashes.TryGetValue(certificate.Algorithm, out var hash)
            && key.VerifyData(certificate.Signed.Span, certificate.Signature, hash, RSASignaturePadding.Pkcs1);
    }

    /// <summary>Checks the holder, which the standard names by its issuer and older servers by its subject.</summary>
    private static bool IsIssuedTo(VomsCertificate certificate, X509Certificate2 user)
    {
        var name = CertificateSubject.Format(new X500DistinguishedName(certificate.HolderName.Span));
        return certificate.HolderSerial.Span.SequenceEqual(user.SerialNumberBytes.Span)
            && name.Length > 0
            && (
                name == CertificateSubject.Format(user.IssuerName)
                || name == CertificateSubject.Format(user.SubjectName)
            );
    }
}
