using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>
/// Copies Kerberos ticket caches from the kernel keyring or a KCM daemon into the file format. Both identify users by
/// effective uid, so each copy runs on a dedicated thread with the user's uid.
/// </summary>
internal static partial class KerberosCacheReader
{
    private const string Library = "libkrb5.so.3",
        Keyring = "KEYRING:persistent:",
        Daemon = "KCM:";

    private const int MaxCopies = 1024;

    private static readonly TimeSpan CopyLifetime = TimeSpan.FromSeconds(1);

    private static readonly ConcurrentDictionary<(string Name, uint Uid), (byte[]? Bytes, Instant At)> Copies = [];

    private static readonly Lazy<string> SystemDefault = new(() =>
        WithContext(context => Marshal.PtrToStringUTF8(DefaultName(context))) ?? ""
    );

    /// <summary>Returns the default cache from <c>krb5.conf</c>, or null unless it is a keyring or KCM.</summary>
    public static string? DefaultOf(uint uid) =>
        SystemDefault.Value.StartsWith(Keyring, StringComparison.Ordinal) ? $"{Keyring}{uid}"
        : SystemDefault.Value.StartsWith(Daemon, StringComparison.Ordinal) ? Daemon
        : null;

    /// <summary>Reads a ticket cache. This method may block.</summary>
    /// <returns>Null if there are no tickets, or the keyring belongs to this process or another user.</returns>
    public static byte[]? Read(string name, uint uid)
    {
        if (
            !name.StartsWith(Daemon, StringComparison.Ordinal)
            && !$"{name}:".StartsWith($"{Keyring}{uid}:", StringComparison.Ordinal)
        )
            return null;
        if (Copies.TryGetValue((name, uid), out var copy) && BootClock.Instance.Now - copy.At < CopyLifetime)
            return copy.Bytes;

        if (Copies.Count >= MaxCopies)
            Copies.Clear();
        var at = BootClock.Instance.Now;
        return (Copies[(name, uid)] = (WithContext(context => Copy(context, name, uid)), at)).Bytes;
    }

    private static byte[]? Copy(nint context, string name, uint uid)
    {
        if (NewUnique(context, "MEMORY", 0, out var memory) != 0)
            return null;

        var (principal, isRead) = ((nint)0, false);
        var reader = new Thread(() =>
        {
            // Without persistent keyrings, the library would take the keyring of the real uid.
            if (
                !Libc.TrySetThreadUid(uid)
                || (name.StartsWith(Keyring, StringComparison.Ordinal) && !Libc.HasPersistentKeyring(uid))
                || Resolve(context, name, out var cache) != 0
            )
                return;

            isRead =
                GetPrincipal(context, cache, out principal) == 0
                && Initialize(context, memory, principal) == 0
                && CopyCredentials(context, cache, memory) == 0;
            _ = Close(context, cache);
        })
        {
            IsBackground = true,
        };
        reader.Start();
        reader.Join();
        var bytes = isRead ? Serialize(context, memory, principal) : null;
        FreePrincipal(context, principal);
        _ = Destroy(context, memory);
        return bytes;
    }

    /// <summary>Serializes a cache to a file, in a private directory because the library replaces the file.</summary>
    private static byte[]? Serialize(nint context, nint cache, nint principal)
    {
        var directory = Directory.CreateTempSubdirectory("eos-mount-");
        var path = Path.Join(directory.FullName, "tickets");
        try
        {
            if (Resolve(context, $"FILE:{path}", out var file) != 0)
                return null;

            var isWritten = Initialize(context, file, principal) == 0 && CopyCredentials(context, cache, file) == 0;
            _ = Close(context, file);
            return isWritten ? File.ReadAllBytes(path) : null;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static T? WithContext<T>(Func<nint, T?> use)
        where T : class
    {
        if (InitContext(out var context) != 0)
            return null;

        try
        {
            return use(context);
        }
        finally
        {
            FreeContext(context);
        }
    }

    [LibraryImport(Library, EntryPoint = "krb5_init_context")]
    private static partial int InitContext(out nint context);

    [LibraryImport(Library, EntryPoint = "krb5_free_context")]
    private static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "krb5_cc_default_name")]
    private static partial nint DefaultName(nint context);

    [LibraryImport(Library, EntryPoint = "krb5_cc_resolve", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Resolve(nint context, string name, out nint cache);

    [LibraryImport(Library, EntryPoint = "krb5_cc_new_unique", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int NewUnique(nint context, string type, nint hint, out nint cache);

    [LibraryImport(Library, EntryPoint = "krb5_cc_get_principal")]
    private static partial int GetPrincipal(nint context, nint cache, out nint principal);

    [LibraryImport(Library, EntryPoint = "krb5_free_principal")]
    private static partial void FreePrincipal(nint context, nint principal);

    [LibraryImport(Library, EntryPoint = "krb5_cc_initialize")]
    private static partial int Initialize(nint context, nint cache, nint principal);

    [LibraryImport(Library, EntryPoint = "krb5_cc_copy_creds")]
    private static partial int CopyCredentials(nint context, nint from, nint to);

    [LibraryImport(Library, EntryPoint = "krb5_cc_close")]
    private static partial int Close(nint context, nint cache);

    [LibraryImport(Library, EntryPoint = "krb5_cc_destroy")]
    private static partial int Destroy(nint context, nint cache);
}
