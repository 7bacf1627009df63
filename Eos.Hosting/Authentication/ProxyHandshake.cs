using System.Runtime.InteropServices;

namespace Eos.Host.Authentication;

/// <summary>
/// Lets a client show a proxy certificate in one handshake of TLS. .NET has OpenSSL judge each certificate before it
/// asks the application, and throws at a proxy. OpenSSL takes proxies only with a flag that .NET can't set, so a hook
/// sets it. The flag must not reach other checks: with it, each user could sign a certificate with a server's name.
/// </summary>
internal sealed partial class ProxyHandshake : IDisposable
{
    private const string Library = "libcrypto.so.3";
    private const int OfVerifications = 5; // CRYPTO_EX_INDEX_X509_STORE_CTX
    private const uint AllowProxies = 0x40; // X509_V_FLAG_ALLOW_PROXY_CERTS

    private static readonly AsyncLocal<ProxyHandshake?> Current = new();
    private static readonly Lazy<bool> IsHooked = new(Hook);

    private volatile bool _isOver;

    private ProxyHandshake() { }

    /// <summary>False: the machine has no OpenSSL 3, and a handshake with a proxy fails.</summary>
    public static bool IsSupported => IsHooked.Value;

    /// <summary>Counts for the calling flow of execution, until it is disposed.</summary>
    public static ProxyHandshake Begin() => Current.Value = new ProxyHandshake { _isOver = !IsSupported };

    public void Dispose() => _isOver = true;

    private static unsafe bool Hook()
    {
        try
        {
            return AddHook(OfVerifications, default, 0, &Prepare, 0, 0) >= 0;
        }
        catch (DllNotFoundException)
        {
            return false;
        }
    }

    /// <summary>OpenSSL calls it on the thread that begins a verification.</summary>
    [UnmanagedCallersOnly]
    private static void Prepare(nint verification, nint value, nint data, int index, CLong number, nint pointer)
    {
        if (Current.Value is { _isOver: false })
            SetFlags(verification, new CULong(AllowProxies));
    }

    [LibraryImport(Library, EntryPoint = "CRYPTO_get_ex_new_index")]
    private static unsafe partial int AddHook(
        int kind,
        CLong number,
        nint pointer,
        delegate* unmanaged<nint, nint, nint, int, CLong, nint, void> created,
        nint copied,
        nint freed
    );

    [LibraryImport(Library, EntryPoint = "X509_STORE_CTX_set_flags")]
    private static partial void SetFlags(nint verification, CULong flags);
}
