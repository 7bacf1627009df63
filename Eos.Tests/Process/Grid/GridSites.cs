using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// A fixture with two single-node instances set up as in the grid manual, a token issuer, a Kerberos realm and a web
/// server. The <c>Far</c> instance does not redirect.
/// </summary>
public sealed class GridSites : IAsyncLifetime
{
    public const string Name = "grid";

    private int[] _ports = [];

    internal GridFiles Files { get; private set; } = null!;

    internal KerberosRealm Realm { get; private set; } = null!;

    internal WebServer Web { get; private set; } = null!;

    internal WebServer SecureWeb { get; private set; } = null!;

    internal MockIssuer Issuer { get; private set; } = null!;

    internal EosProcess Here { get; private set; } = null!;

    internal EosProcess Far { get; } = new();

    public async Task InitializeAsync()
    {
        if (GridFiles.Missing is not null)
            return;
        Files = new GridFiles();
        Realm = new KerberosRealm(Files.Folder);
        Here = new EosProcess { Environment = Realm.Environment };
        Web = await WebServer.StartAsync();
        SecureWeb = await WebServer.StartAsync(Files.Server);
        Issuer = new MockIssuer(SecureWeb, "/atlas");
        _ports = [.. FreePort.Take(2)];
        await Realm.StartAsync();
        await Realm.AddServiceAsync("host/localhost");
        var keytab = await Realm.AddServiceAsync("HTTP/localhost");
        await Task.WhenAll(
            StartAsync(
                Here,
                _ports[0],
                $"eos.root.authentication.krb5-keytab={keytab}",
                "eos.grid.copy.marker-interval=100ms",
                "eos.grid.copy.max-running=2"
            ),
            StartAsync(Far, _ports[1], "eos.dav.at-http-ports=on"),
            Files.MakeProxyAsync("proxy", "-fqan /atlas/Role=production/Capability=NULL -fqan /atlas")
        );
    }

    public async Task DisposeAsync()
    {
        await Far.DisposeAsync();
        if (GridFiles.Missing is not null)
            return;
        await Here.DisposeAsync();
        await Web.DisposeAsync();
        await SecureWeb.DisposeAsync();
        Realm.Dispose();
        Files.Dispose();
    }

    /// <summary>Returns the examples under a heading of the grid manual, using the mock issuer's address.</summary>
    internal IEnumerable<string> ExamplesOf(string heading) =>
        File.ReadLines(RepositoryFile.Path("docs/reference/grid.md"))
            .SkipWhile(line => line.TrimStart('#', ' ') != heading)
            .Skip(1)
            .TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith("    ", StringComparison.Ordinal))
            .Select(line => line.Trim().Replace("https://iam.example.org", Issuer.Url));

    /// <summary>
    /// Runs bash in a new directory with the user's proxy. <c>status</c> and <c>has</c> check curl's response.
    /// </summary>
    internal async Task<string> RunAsync(string script, params (string, string?)[] more)
    {
        using var folder = new TemporaryFolder();
        var checks = RepositoryFile.Path("Eos.Tests/Support/checks.sh");
        var functions = """
            status() { got=$(curl -sSL -o body -D head -w '%{http_code}' "${@:2}"); cat body >&2; [ $got = $1 ]; }
            has() { grep -qi -- "$1" head body; }
            fails() { ! "$@"; }
            ask() { status $1 -H 'Content-Type: application/macaroon-request' -d "${@:2}"; }
            echo grid > f
            """;
        var outcome = await Child.RunAsync(
            "/bin/bash",
            ["-exo", "pipefail", "-c", $"source '{checks}'\ncd '{folder.Path}'\n{functions}\n{script}"],
            [.. Variables, ("HOME", folder.Path), .. more]
        );
        Assert.True(outcome.Code == 0, $"{outcome}\n{Here.Log}\n{Far.Log}");
        return outcome.Output;
    }

    internal static async Task<string> RunCommandAsync(EosProcess node, string line)
    {
        var args = Examples.ArgumentsOf($"eos {line}");
        return (await node.CliAsync([.. args])).MustBe(Errno.None, "").Output.Trim();
    }

    private (string, string?)[] Variables =>
        [
            ("HERE", $"https://localhost:{_ports[0]}/eos/dev/atlas"),
            ("FAR", $"https://localhost:{_ports[1]}/eos/dev/atlas"),
            ("PLAIN", $"http://{Here.Status.Http}/eos/dev/atlas"),
            ("DAVS", $"https://localhost:{Here.Status.Values["davs"].Split(':')[1]}/eos/dev/atlas"),
            ("ROOTS", $"roots://localhost:{Here.Status.Values["root"].Split(':')[1]}//eos/dev/atlas"),
            ("WEB", Web.Url),
            ("SECURE_WEB", SecureWeb.Url),
            ("TOKEN", Issuer.Sign("storage.read:/ storage.modify:/")),
            ("X509_USER_PROXY", Files.Of("proxy")),
            ("X509_CERT_DIR", Files.Authorities),
            ("CURL_CA_BUNDLE", Directory.GetFiles(Files.Authorities, "*.0").Single()),
            ("GFAL_PYTHONBIN", "/usr/bin/python3"),
            ("BEARER_TOKEN", null),
            ("no_proxy", "*"),
            ("http_proxy", null),
            ("https_proxy", null),
            .. Realm.Environment,
        ];

    private async Task StartAsync(EosProcess node, int port, params string[] more)
    {
        string[] settings =
        [
            "eos.http.enable-ssl=on",
            $"eos.http.ssl.port={port}",
            "eos.dav.ssl-port=0",
            $"eos.http.ssl.certificate.path={Files.Of("server.p12")}",
            "eos.http.ssl.certificate.password=word",
            $"eos.http.ssl.authorities={Files.Authorities}",
            $"eos.grid.voms-folder={Files.VomsFolder}",
            $"eos.grid.issuers=[\"{Issuer.Url} /eos/dev/atlas\"]",
            "eos.root.authentication.order=[ztn, krb5, gsi, host]",
            .. more,
        ];
        await node.StartAsync([.. settings.SelectMany(setting => new[] { "--set", setting })]);
        await node.AllowAnonymousAsync(); // The tests tell rejected credentials from those that map to nobody.
        var setup = ExamplesOf("Set up a site").Concat(ExamplesOf("Tokens of issuers"));
        foreach (var line in setup.Where(line => line.StartsWith("eos ", StringComparison.Ordinal)))
            await RunCommandAsync(node, line["eos ".Length..]);
        await RunCommandAsync(node, "network copies on 127.0.0.0/8 ::1");
    }
}

[CollectionDefinition(GridSites.Name)]
public sealed class GridCollection : ICollectionFixture<GridSites>;
