using System.Runtime.InteropServices;
using System.Text;

namespace Eos.Mount;

/// <summary>Authenticates with another user's Kerberos ticket cache. .NET supports only the process's own.</summary>
internal static unsafe partial class Gssapi
{
    private const string Library = "libgssapi_krb5.so.2";

    private const int InitiateUsage = 1;

    /// <summary>The error bits of a GSSAPI major status.</summary>
    private const uint ErrorMask = 0xffff0000;

    private static ReadOnlySpan<byte> Kerberos => [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 1, 2, 2];

    private static ReadOnlySpan<byte> ServiceAtHost => [0x2a, 0x86, 0x48, 0x86, 0xf7, 0x12, 1, 2, 1, 4];

    public static bool IsInstalled { get; } = NativeLibrary.TryLoad(Library, out _);

    /// <summary>Returns a token for the service <c>host/HOST</c>, or null if the cache is unusable.</summary>
    /// <param name="cache">The contents of a ticket cache file.</param>
    public static byte[]? TicketFor(string host, byte[] cache)
    {
        using var copy = Libc.CreateMemoryFile();
        RandomAccess.Write(copy, cache, 0);
        nint credentials = 0,
            target = 0,
            context = 0;
        var token = default(Bytes);
        var service = Encoding.UTF8.GetBytes($"host@{host}");

        // Specify an empty keytab; otherwise an empty cache would be filled from the machine's keytab.
        fixed (
            byte* cacheKey = "ccache\0"u8,
                cacheName = Encoding.UTF8.GetBytes($"FILE:/proc/self/fd/{copy.DangerousGetHandle()}\0"),
                keytabKey = "client_keytab\0"u8,
                keytabName = "FILE:/dev/null\0"u8,
                name = service,
                nameType = ServiceAtHost,
                kerberos = Kerberos
        )
        {
            var pairs = stackalloc byte*[] { cacheKey, cacheName, keytabKey, keytabName };
            var mechanism = new Bytes(Kerberos.Length, kerberos);
            var mechanisms = new Bytes(1, &mechanism);
            var store = new Bytes(2, pairs);
            var text = new Bytes(service.Length, name);
            var type = new Bytes(ServiceAtHost.Length, nameType);
            var isMade =
                Acquire(out _, 0, 0, &mechanisms, InitiateUsage, &store, &credentials, 0, 0) == 0
                && ImportName(out _, &text, &type, &target) == 0
                && (Begin(out _, credentials, &context, target, &mechanism, 0, 0, 0, 0, 0, &token, 0, 0) & ErrorMask)
                    == 0;
            var ticket = isMade ? token.ToArray() : null;
            _ = ReleaseBuffer(out _, &token);
            _ = DeleteContext(out _, &context, 0);
            _ = ReleaseName(out _, &target);
            _ = ReleaseCredentials(out _, &credentials);
            return ticket;
        }
    }

    [LibraryImport(Library, EntryPoint = "gss_acquire_cred_from")]
    private static partial uint Acquire(
        out uint minor,
        nint name,
        uint life,
        Bytes* mechanisms,
        int usage,
        Bytes* store,
        nint* credentials,
        nint actual,
        nint left
    );

    [LibraryImport(Library, EntryPoint = "gss_import_name")]
    private static partial uint ImportName(out uint minor, Bytes* text, Bytes* type, nint* name);

    [LibraryImport(Library, EntryPoint = "gss_init_sec_context")]
    private static partial uint Begin(
        out uint minor,
        nint credentials,
        nint* context,
        nint target,
        Bytes* mechanism,
        uint flags,
        uint life,
        nint bindings,
        nint input,
        nint actual,
        Bytes* token,
        nint granted,
        nint left
    );

    [LibraryImport(Library, EntryPoint = "gss_release_buffer")]
    private static partial uint ReleaseBuffer(out uint minor, Bytes* buffer);

    [LibraryImport(Library, EntryPoint = "gss_delete_sec_context")]
    private static partial uint DeleteContext(out uint minor, nint* context, nint token);

    [LibraryImport(Library, EntryPoint = "gss_release_name")]
    private static partial uint ReleaseName(out uint minor, nint* name);

    [LibraryImport(Library, EntryPoint = "gss_release_cred")]
    private static partial uint ReleaseCredentials(out uint minor, nint* credentials);

    /// <summary>A count and a pointer: the layout of GSSAPI buffers, OIDs and sets on little-endian machines.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly struct Bytes(nint count, void* first)
    {
        public byte[] ToArray() => new ReadOnlySpan<byte>(first, (int)count).ToArray();
    }
}
