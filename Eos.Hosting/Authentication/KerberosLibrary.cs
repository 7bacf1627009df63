using System.Runtime.InteropServices;

namespace Eos.Host.Authentication;

/// <summary>Bindings for the system's MIT Kerberos library. Functions return 0 or an error code.</summary>
internal static partial class KerberosLibrary
{
    private const string Library = "libkrb5.so.3";

    [LibraryImport(Library, EntryPoint = "krb5_init_context")]
    public static partial int CreateContext(out nint context);

    [LibraryImport(Library, EntryPoint = "krb5_free_context")]
    public static partial void FreeContext(nint context);

    [LibraryImport(Library, EntryPoint = "krb5_get_error_message")]
    public static partial nint ErrorMessage(nint context, int error);

    [LibraryImport(Library, EntryPoint = "krb5_free_error_message")]
    public static partial void FreeErrorMessage(nint context, nint message);

    [LibraryImport(Library, EntryPoint = "krb5_parse_name", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int ParseName(nint context, string name, out nint principal);

    [LibraryImport(Library, EntryPoint = "krb5_unparse_name")]
    public static partial int WriteName(nint context, nint principal, out nint name);

    [LibraryImport(Library, EntryPoint = "krb5_free_unparsed_name")]
    public static partial void FreeName(nint context, nint name);

    [LibraryImport(Library, EntryPoint = "krb5_free_principal")]
    public static partial void FreePrincipal(nint context, nint principal);

    [LibraryImport(Library, EntryPoint = "krb5_aname_to_localname")]
    public static partial int LocalName(nint context, nint principal, int size, [Out] byte[] name);

    [LibraryImport(Library, EntryPoint = "krb5_kt_resolve", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int OpenKeytab(nint context, string name, out nint keytab);

    [LibraryImport(Library, EntryPoint = "krb5_kt_close")]
    public static partial int CloseKeytab(nint context, nint keytab);

    [LibraryImport(Library, EntryPoint = "krb5_kt_start_seq_get")]
    public static partial int StartEntries(nint context, nint keytab, out nint cursor);

    [LibraryImport(Library, EntryPoint = "krb5_kt_next_entry")]
    public static partial int NextEntry(nint context, nint keytab, out KeytabEntry entry, ref nint cursor);

    [LibraryImport(Library, EntryPoint = "krb5_kt_end_seq_get")]
    public static partial int EndEntries(nint context, nint keytab, ref nint cursor);

    [LibraryImport(Library, EntryPoint = "krb5_free_keytab_entry_contents")]
    public static partial int FreeEntry(nint context, ref KeytabEntry entry);

    [LibraryImport(Library, EntryPoint = "krb5_rd_req")]
    public static partial int ReadRequest(
        nint context,
        ref nint exchange,
        in Data request,
        nint server,
        nint keytab,
        nint options,
        nint ticket
    );

    [LibraryImport(Library, EntryPoint = "krb5_auth_con_free")]
    public static partial int FreeExchange(nint context, nint exchange);

    [LibraryImport(Library, EntryPoint = "krb5_auth_con_getauthenticator")]
    public static partial int Authenticator(nint context, nint exchange, out nint authenticator);

    [LibraryImport(Library, EntryPoint = "krb5_free_authenticator")]
    public static partial void FreeAuthenticator(nint context, nint authenticator);

    /// <summary>The native <c>krb5_data</c> structure.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Data
    {
        public int Magic;
        public uint Length;
        public nint Bytes;
    }

    /// <summary>The native <c>krb5_keytab_entry</c> structure.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct KeytabEntry
    {
        public int Magic;
        public nint Principal;
        public int Time;
        public uint Version;
        public int KeyMagic;
        public int KeyType;
        public uint KeyLength;
        public nint Key;
    }

    /// <summary>The leading fields of the native <c>krb5_authenticator</c> structure.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct AuthenticatorPrefix
    {
        public int Magic;
        public nint Client;
    }
}
