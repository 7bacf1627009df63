using System.Runtime.InteropServices;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Client;

/// <summary>
/// Lets this process present a proxy certificate that is signed with SHA-1, as <c>xrdgsiproxy</c> 5.5 makes them.
/// OpenSSL would refuse to send it, although it is the node that judges it. A hook waives that one check in new TLS
/// contexts. All checks of the peer, the protocol and the ciphers stay.
/// </summary>
internal static unsafe partial class Sha1Proxies
{
    private const string Library = "libssl.so.3";
    private const string Sha1WithRsa = "1.2.840.113549.1.1.5";
    private const int TlsContextClassIndex = 1; // CRYPTO_EX_INDEX_SSL_CTX
    private const int OwnSignatureCheck = 0x60012; // SSL_SECOP_CA_MD, without SSL_SECOP_PEER
    private const uint IsProxyFlag = 0x400; // EXFLAG_PROXY

    private static readonly Lazy<bool> IsHooked = new(() => ProxyHandshake.TryHook(TlsContextClassIndex, &Prepare));

    /// <summary>OpenSSL's own security callback.</summary>
    private static delegate* unmanaged<nint, nint, int, int, int, nint, nint, int> _regularCheck;

    /// <summary>Installs the hook if a proxy's chain needs it.</summary>
    public static void AllowFor(X509Certificate2Collection chain)
    {
        if (chain.Any(certificate => certificate.SignatureAlgorithm.Value == Sha1WithRsa))
            _ = IsHooked.Value;
    }

    [UnmanagedCallersOnly]
    private static void Prepare(nint context, nint value, nint data, int index, CLong number, nint pointer)
    {
        _regularCheck = GetCheck(context);
        SetCheck(context, &Check);
    }

    [UnmanagedCallersOnly]
    private static int Check(nint session, nint context, int check, int bits, int algorithm, nint subject, nint data) =>
        check == OwnSignatureCheck && (FlagsOf(subject) & IsProxyFlag) != 0
            ? 1
            : _regularCheck(session, context, check, bits, algorithm, subject, data);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_get_security_callback")]
    private static partial delegate* unmanaged<nint, nint, int, int, int, nint, nint, int> GetCheck(nint context);

    [LibraryImport(Library, EntryPoint = "SSL_CTX_set_security_callback")]
    private static partial void SetCheck(
        nint context,
        delegate* unmanaged<nint, nint, int, int, int, nint, nint, int> check
    );

    [LibraryImport(ProxyHandshake.Library, EntryPoint = "X509_get_extension_flags")]
    private static partial uint FlagsOf(nint certificate);
}
