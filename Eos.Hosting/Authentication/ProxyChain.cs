using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;
using Org.BouncyCastle.Security.Certificates;
using Org.BouncyCastle.X509;

namespace Eos.Host.Authentication;

/// <summary>
/// Validates chains of proxy certificates (RFC 3820): short-lived certificates signed by the user's certificate or by
/// another proxy. A proxy authenticates as the user, unless its policy restricts it.
/// </summary>
internal static class ProxyChain
{
    private const string ProxyInfo = "1.3.6.1.5.5.7.1.14";
    private const string CommonName = "2.5.4.3";
    private const int MaxChainLength = 10;

    /// <summary>Allows for clock skew: a proxy may be used seconds after another machine created it.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(10);

    /// <summary>The accepted policies: full, and limited, which only forbids starting jobs (Eos starts none).</summary>
    private static readonly string[] AcceptedPolicies = ["1.3.6.1.5.5.7.21.1", "1.3.6.1.4.1.3536.1.1.1.9"];

    private static readonly string[] KnownExtensions =
    [
        ProxyInfo,
        "2.5.29.15", // key usage
        "2.5.29.19", // basic constraints
        "2.5.29.37", // extended key usage
    ];

    /// <summary>Validates the proxies and returns the user's certificate, which the caller must still verify.</summary>
    /// <param name="last">The client's leaf certificate.</param>
    /// <param name="all">The candidate issuers.</param>
    /// <param name="proxies">Receives the proxies of the chain, leaf first.</param>
    /// <exception cref="CredentialException">A proxy is invalid or restricted.</exception>
    public static X509Certificate2 FindUser(
        X509Certificate2 last,
        X509Certificate2Collection all,
        Instant now,
        ICollection<X509Certificate2>? proxies = null
    )
    {
        var certificate = last;
        for (var below = 0; certificate.Extensions[ProxyInfo] is { } info; below++)
        {
            var issuer =
                below < MaxChainLength
                    ? all.FirstOrDefault(one => IsSame(one.SubjectName, certificate.IssuerName))
                    : throw new CredentialException($"the certificate chain has more than {MaxChainLength} proxies");
            if (issuer is null)
                throw new CredentialException("the certificate that signed the proxy is missing");
            CheckProxyInfo(info, below);
            CheckProxy(certificate, issuer, now);
            proxies?.Add(certificate);
            certificate = issuer;
        }
        return certificate;
    }

    private static void CheckProxy(X509Certificate2 proxy, X509Certificate2 issuer, Instant now)
    {
        var time = now.ToDateTimeOffset();
        if (time + ClockSkew < proxy.NotBefore || time >= proxy.NotAfter)
            throw new CredentialException("the proxy has expired, or is not valid yet");
        if (!IsNamedAfter(proxy.SubjectName, issuer.SubjectName))
            throw new CredentialException("the proxy's subject must be its issuer's subject plus one CN");
        if (proxy.Extensions.Any(one => one.Critical && !KnownExtensions.Contains(one.Oid?.Value)))
            throw new CredentialException("the proxy has an unsupported critical extension");
        if (issuer.Extensions.OfType<X509BasicConstraintsExtension>().Any(one => one.CertificateAuthority))
            throw new CredentialException("a certificate authority may not sign proxies");
        var usage = issuer.Extensions.OfType<X509KeyUsageExtension>().FirstOrDefault()?.KeyUsages;
        if (usage is { } allowed && !allowed.HasFlag(X509KeyUsageFlags.DigitalSignature))
            throw new CredentialException("the user's certificate may not sign proxies");
        try
        {
            var parser = new X509CertificateParser();
            parser.ReadCertificate(proxy.RawData).Verify(parser.ReadCertificate(issuer.RawData).GetPublicKey());
        }
        catch (Exception e)
            when (e is CertificateException or Org.BouncyCastle.Security.GeneralSecurityException or ArgumentException)
        {
            throw new CredentialException("the proxy was not signed by its user");
        }
    }

    /// <summary>Checks a proxy's policy, and that its path length limit allows <c>below</c> derived proxies.</summary>
    private static void CheckProxyInfo(X509Extension info, int below)
    {
        try
        {
            var reader = new AsnReader(info.RawData, AsnEncodingRules.DER).ReadSequence();
            if (reader.PeekTag().HasSameClassAndValue(Asn1Tag.Integer) && reader.ReadInteger() < below)
                throw new CredentialException("the proxy's path length limit does not allow further proxies");
            if (!AcceptedPolicies.Contains(reader.ReadSequence().ReadObjectIdentifier()))
                throw new CredentialException("the proxy's policy does not inherit the rights of its user");
        }
        catch (AsnContentException)
        {
            throw new CredentialException("the proxy's ProxyCertInfo extension is malformed");
        }
    }

    private static bool IsNamedAfter(X500DistinguishedName proxy, X500DistinguishedName user)
    {
        var names = proxy.EnumerateRelativeDistinguishedNames(reversed: false).ToList();
        var own = user.EnumerateRelativeDistinguishedNames(reversed: false).ToList();
        return names.Count == own.Count + 1
            && !names[^1].HasMultipleElements
            && names[^1].GetSingleElementType().Value == CommonName
            && own.Zip(names).All(pair => pair.First.RawData.Span.SequenceEqual(pair.Second.RawData.Span));
    }

    private static bool IsSame(X500DistinguishedName one, X500DistinguishedName other) =>
        one.RawData.AsSpan().SequenceEqual(other.RawData);
}
