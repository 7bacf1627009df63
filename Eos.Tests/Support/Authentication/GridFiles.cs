using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A test that is skipped unless the grid tools are installed.</summary>
public sealed class GridFactAttribute : FactAttribute
{
    public GridFactAttribute() => Skip = GridFiles.Missing;
}

/// <summary>
/// The credential files of a grid site: a CA, the VOMS server of the organisation <c>atlas</c>, and a user.
/// </summary>
internal sealed class GridFiles : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public GridFiles()
    {
        Authority = new GridAuthority(Authorities);
        Server = Authority.Sign("localhost");
        using (var whole = Server.Certificate.CopyWithPrivateKey(Server.Key))
            File.WriteAllBytes(Of("server.p12"), whole.Export(X509ContentType.Pkcs12, "word"));
        Write("ann", Authority.Sign("Ann Lee"));
        Write("voms", Authority.Sign("voms"));
        Directory.CreateDirectory(Path.Combine(VomsFolder, "atlas"));
        File.WriteAllText(
            Path.Combine(VomsFolder, "atlas", "voms.lsc"),
            "/DC=org/DC=example/CN=voms\n/DC=org/DC=example/CN=Authority\n"
        );
    }

    public static string? Missing =>
        Child.Missing(
            "needs the programs of gfal2, VOMS, XRootD, rclone and Kerberos that .ci/run installs",
            "gfal-copy",
            "voms-proxy-fake",
            "xrdcp",
            "rclone",
            KerberosRealm.Server
        );

    public TemporaryFolder Folder => _folder;

    public GridAuthority Authority { get; }

    public GridCertificate Server { get; }

    public string Authorities => Of("authorities");

    public string VomsFolder => Of("vomsdir");

    public string Of(string name) => _folder.Of(name);

    /// <summary>Writes the certificate to <c>NAME.pem</c> and its key to <c>NAME.key</c>.</summary>
    public void Write(string name, GridCertificate certificate)
    {
        File.WriteAllText(Of($"{name}.pem"), certificate.Certificate.ExportCertificatePem() + "\n");
        File.WriteAllText(Of($"{name}.key"), certificate.Key.ExportRSAPrivateKeyPem() + "\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Of($"{name}.key"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <summary>Creates a VOMS proxy certificate for the user and returns the path of its file.</summary>
    /// <param name="options">Options for <c>voms-proxy-fake</c>, such as <c>-fqan /atlas</c>.</param>
    /// <param name="signer">The name of the certificate and key that sign the attributes.</param>
    public async Task<string> MakeProxyAsync(string name, string options, string signer = "voms")
    {
        var line =
            $"-q -rfc -hours 1 -certdir {Authorities} -cert {Of("ann.pem")} -key {Of("ann.key")} -out {Of(name)} "
            + $"-voms atlas -uri voms:1 -hostcert {Of($"{signer}.pem")} -hostkey {Of($"{signer}.key")} {options}";
        (await Child.RunAsync("voms-proxy-fake", line.Split(' '), [("RANDFILE", Of("random"))])).MustBe(Errno.None, "");
        return Of(name);
    }

    public void Dispose() => _folder.Dispose();
}
