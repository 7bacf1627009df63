using System.Runtime.InteropServices;
using System.Text;
using Krb5 = Eos.Host.Authentication.KerberosLibrary;

namespace Eos.Host.Authentication;

/// <summary>The keytab with the key of this node's principal, used to verify the tickets of Kerberos clients.</summary>
/// <remarks>
/// Each call opens the library context and the file again. This is cheap, allows concurrent calls and picks up changes.
/// </remarks>
/// <param name="Principal">The name that clients must use, like <c>host/node1.example.org@EXAMPLE.ORG</c>.</param>
internal sealed record KerberosKeytab(string Path, string Principal)
{
    private const int MaxNameLength = 256;

    /// <summary>The first error code of libkrb5. Offsets below 128 are the error codes of RFC 4120.</summary>
    private const int ErrorBase = -1765328384;

    /// <param name="principal">The node's principal, or empty to use the first in the file.</param>
    /// <exception cref="InvalidDataException">Kerberos is not installed, or the file has no key.</exception>
    public static KerberosKeytab Open(string path, string principal)
    {
        try
        {
            using var session = new Session(path);
            return new KerberosKeytab(path, session.FindPrincipal(principal));
        }
        catch (DllNotFoundException)
        {
            throw new InvalidDataException("krb5 needs the library libkrb5.so.3 (Debian package libkrb5-3)");
        }
        catch (CredentialException none)
        {
            throw new InvalidDataException($"{path} has no key for krb5: {none.Message}");
        }
    }

    /// <summary>Verifies a request and returns the client's local user name, or else its principal name.</summary>
    /// <param name="request">An AP-REQ message, which is accepted only once.</param>
    /// <param name="isForAnyKey">Whether the ticket may be for any principal in the keytab.</param>
    /// <exception cref="CredentialException">The request is invalid.</exception>
    public string ReadClient(ReadOnlySpan<byte> request, bool isForAnyKey)
    {
        using var session = new Session(Path);
        return session.ReadClient(request, isForAnyKey ? null : Principal);
    }

    private sealed class Session : IDisposable
    {
        private readonly nint _context;
        private readonly nint _keytab;

        public Session(string path)
        {
            if (Krb5.CreateContext(out _context) != 0)
                throw new CredentialException("the Kerberos configuration cannot be read");
            var error = Krb5.OpenKeytab(_context, $"FILE:{path}", out _keytab);
            if (error == 0)
                return;
            var refusal = new CredentialException(TextOf(error));
            Krb5.FreeContext(_context);
            throw refusal;
        }

        public void Dispose()
        {
            _ = Krb5.CloseKeytab(_context, _keytab);
            Krb5.FreeContext(_context);
        }

        public string FindPrincipal(string wanted)
        {
            Check(Krb5.StartEntries(_context, _keytab, out var cursor));
            try
            {
                while (true)
                {
                    Check(Krb5.NextEntry(_context, _keytab, out var entry, ref cursor));
                    var name = NameOf(entry.Principal);
                    _ = Krb5.FreeEntry(_context, ref entry);
                    if (wanted.Length == 0 || name == wanted || name.StartsWith($"{wanted}@", StringComparison.Ordinal))
                        return name;
                }
            }
            finally
            {
                _ = Krb5.EndEntries(_context, _keytab, ref cursor);
            }
        }

        public unsafe string ReadClient(ReadOnlySpan<byte> request, string? server)
        {
            nint principal = 0;
            if (server is not null)
                Check(Krb5.ParseName(_context, server, out principal));
            nint exchange = 0;
            try
            {
                fixed (byte* bytes = request)
                {
                    var data = new Krb5.Data { Length = (uint)request.Length, Bytes = (nint)bytes };
                    Check(Krb5.ReadRequest(_context, ref exchange, data, principal, _keytab, 0, 0));
                }
                Check(Krb5.Authenticator(_context, exchange, out var authenticator));
                var client = Marshal.PtrToStructure<Krb5.AuthenticatorPrefix>(authenticator).Client;
                var name = LocalNameOf(client) ?? NameOf(client);
                Krb5.FreeAuthenticator(_context, authenticator);
                return name;
            }
            finally
            {
                if (exchange != 0)
                    _ = Krb5.FreeExchange(_context, exchange);
                Krb5.FreePrincipal(_context, principal);
            }
        }

        /// <summary>Returns the auth_to_local name from krb5.conf, or null if unmapped, as for other realms.</summary>
        private string? LocalNameOf(nint principal)
        {
            var name = new byte[MaxNameLength];
            return Krb5.LocalName(_context, principal, name.Length - 1, name) == 0
                ? Encoding.UTF8.GetString(name).TrimEnd('\0')
                : null;
        }

        private string NameOf(nint principal)
        {
            Check(Krb5.WriteName(_context, principal, out var name));
            var text = Marshal.PtrToStringUTF8(name) ?? "";
            Krb5.FreeName(_context, name);
            return text;
        }

        private void Check(int error)
        {
            if (error != 0)
                throw new CredentialException(TextOf(error));
        }

        private string TextOf(int error) =>
            ((long)error - ErrorBase) switch
            {
                31 or 41 => "the Kerberos ticket is damaged, or does not match the node's keytab",
                32 => "the Kerberos ticket has expired; run kinit",
                33 or 37 =>
                    "the Kerberos ticket is not valid at this time; check the clocks of the client and the node",
                34 => "the Kerberos request has already been used",
                35 or 44 or 45 => "the node's keytab has no key for this Kerberos ticket",
                181 or 182 => "the keytab has no entry for the principal",
                _ => LibraryTextOf(error),
            };

        private string LibraryTextOf(int error)
        {
            var message = Krb5.ErrorMessage(_context, error);
            var text = Marshal.PtrToStringUTF8(message) ?? $"error {error}";
            Krb5.FreeErrorMessage(_context, message);
            return text;
        }
    }
}
