using System.Runtime.InteropServices;

namespace Eos.Client;

/// <summary>
/// Allows proxy certificates in one TLS handshake. .NET has OpenSSL verify each certificate before it calls the
/// application, and throws on a proxy. OpenSSL accepts proxies only with a flag that .NET can't set, so a hook sets it.
/// The flag must not affect other verifications: any user could then sign a certificate with a server's name.
/// </summary>
internal sealed partial class ProxyHandshake : IDisposable
{
    public const string Library = "libcrypto.so.3";

    private const int StoreContextClassIndex = 5; // CRYPTO_EX_INDEX_X509_STORE_CTX
    private const uint AllowProxies = 0x40; // X509_V_FLAG_ALLOW_PROXY_CERTS

    private static readonly AsyncLocal<ProxyHandshake?> Current = new();
    private static readonly Lazy<bool> IsHooked = new(Hook);

    private volatile bool _isDisposed;

    private ProxyHandshake() { }

    /// <summary>Whether OpenSSL 3 is installed. Without it, a handshake with a proxy certificate fails.</summary>
    public static bool IsSupported => IsHooked.Value;

    /// <summary>Allows proxies in the current async flow until the result is disposed.</summary>
    public static ProxyHandshake Begin() => Current.Value = new ProxyHandshake { _isDisposed = !IsSupported };

    public void Dispose() => _isDisposed = true;

    /// <summary>Has OpenSSL call a function for each new object of a class. Returns false without OpenSSL 3.</summary>
    public static unsafe bool TryHook(
        int classIndex,
        delegate* unmanaged<nint, nint, nint, int, CLong, nint, void> hook
    )
    {
        try
        {
            return AddHook(classIndex, default, 0, hook, 0, 0) >= 0;
        }
        catch (DllNotFoundException)
        {
            return false;
        }
    }

    private static unsafe bool Hook() => TryHook(StoreContextClassIndex, &Prepare);

    /// <summary>Sets the proxy flag. OpenSSL calls this hook on the thread that starts a verification.</summary>
    [UnmanagedCallersOnly]
    private static void Prepare(nint verification, nint value, nint data, int index, CLong number, nint pointer)
    {
        if (Current.Value is { _isDisposed: false })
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
