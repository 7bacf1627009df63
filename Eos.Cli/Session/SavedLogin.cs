using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>The credentials from <c>eos login</c>, stored in a file that only the user can read.</summary>
/// <param name="Authority">The instance's own CA certificate as PEM, or empty if it has none.</param>
internal sealed record SavedLogin(string Login, IReadOnlyList<Uri> Nodes, string Authority)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public static string Folder =>
        Path.Combine(
            Environment.GetEnvironmentVariable("XDG_CONFIG_HOME") is { Length: > 0 } config
                ? config
                : Path.Combine(
                    Environment.GetFolderPath(
                        Environment.SpecialFolder.UserProfile,
                        Environment.SpecialFolderOption.DoNotVerify
                    ),
                    ".config"
                ),
            "eos"
        );

    /// <summary>The path of a copy of the CA certificate, for use by other programs.</summary>
    public static string AuthorityFile => Path.Combine(Folder, "ca.pem");

    public static bool Exists => File.Exists(LoginFile);

    private static string LoginFile => Path.Combine(Folder, "login");

    /// <summary>Reads the saved login, or returns null if the user has not logged in.</summary>
    public static SavedLogin? Read()
    {
        if (!Exists)
            return null;
        return
            File.ReadAllText(LoginFile).Split('\n', 3, StringSplitOptions.TrimEntries)
                is [var login, var nodes, var authority]
            && GlobalOptions.ParseUrls(nodes) is { Count: > 0 } urls
            ? new SavedLogin(login, urls, authority)
            : throw Damaged();
    }

    public static void Delete() => File.Delete(LoginFile);

    public X509Certificate2? ReadAuthority()
    {
        try
        {
            return Authority.Length > 0 ? X509Certificate2.CreateFromPem(Authority) : null;
        }
        catch (CryptographicException)
        {
            throw Damaged();
        }
    }

    /// <summary>
    /// Checks whether a node belongs to the instance of this login. The saved list lacks aliases and newer nodes, which
    /// are recognized by a certificate from the instance's own authority. This method may block.
    /// </summary>
    public bool IsFor(Uri node)
    {
        if (Nodes.Contains(node))
            return true;

        using var authority = node.Scheme == Uri.UriSchemeHttps ? ReadAuthority() : null;
        return authority is not null && Blocking.Run(() => ProtocolProbe.IsCertifiedByAsync(node, authority, default));
    }

    /// <summary>Returns connection options that use this login. A token given by the user takes precedence.</summary>
    public GlobalOptions ApplyTo(GlobalOptions options)
    {
        var urls = options.Urls.Count > 0 ? options.Urls : Nodes;
        var hasOtherLogin = options.Claim.Token.Length > 0 || options.GridLogin == GridLoginUse.Preferred;
        return options with
        {
            Login = this,
            Urls = urls,
            Endpoints = [.. urls.Select(url => $"{url.Host}:{url.Port}")],
            Sockets = [],
            Claim = hasOtherLogin ? options.Claim : options.Claim with { Token = Login },
        };
    }

    public void Write()
    {
        StableStorage.CreateFolder(Folder);
        if (Authority.Length > 0)
            StableStorage.WriteFile(AuthorityFile, Encoding.ASCII.GetBytes(Authority));

        var temporary = $"{LoginFile}.{Environment.ProcessId}";
        var options = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        using (var file = new FileStream(temporary, options))
        {
            var nodes = string.Join(',', Nodes.Select(node => $"{node.Scheme}://{node.Host}:{node.Port}"));
            file.Write(Encoding.UTF8.GetBytes($"{Login}\n{nodes}\n{Authority}"));
            file.Flush();
            StableStorage.FlushFile(file.SafeFileHandle, LoginFile);
        }
        File.Move(temporary, LoginFile, overwrite: true);
        StableStorage.FlushFolder(Folder);
    }

    private static EosException Damaged() =>
        new(Errno.Invalid, $"{LoginFile} is corrupt; delete it and run 'eos login'");
}
