using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>A test that needs the programs of the grid.</summary>
public sealed class GridFactAttribute : FactAttribute
{
    public GridFactAttribute() => Skip = GridFiles.Missing;
}

/// <summary>
/// What a site of the grid has in files: an authority, the VOMS server of the organisation `atlas`, and a user.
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

    /// <summary>As `NAME.pem` and `NAME.key`.</summary>
    public void Write(string name, GridCertificate certificate)
    {
        File.WriteAllText(Of($"{name}.pem"), certificate.Certificate.ExportCertificatePem() + "\n");
        File.WriteAllText(Of($"{name}.key"), certificate.Key.ExportRSAPrivateKeyPem() + "\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(Of($"{name}.key"), UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <summary>A proxy of the user, made by the programs of VOMS; the path of its file.</summary>
    /// <param name="options">Those of `voms-proxy-fake`, as `-fqan /atlas`.</param>
    /// <param name="signer">Whose certificate and key sign the attributes.</param>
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
