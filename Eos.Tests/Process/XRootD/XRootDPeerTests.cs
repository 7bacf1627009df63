using System.Security.Cryptography.X509Certificates;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Marks a test that needs the XRootD server and Python bindings.</summary>
public sealed class XRootDPeerFactAttribute : FactAttribute
{
    public XRootDPeerFactAttribute() =>
        Skip = Child.Missing(
            "needs the Debian packages xrootd-client, xrootd-server and python3-xrootd",
            "xrdcp",
            "xrootd",
            "/usr/lib/python3/dist-packages/XRootD/__init__.py"
        );
}

public sealed class NodeWithCertificate : IAsyncLifetime
{
    internal EosProcess Node { get; } = new() { HasTestUser = true };

    internal string Authorities => Node.Scratch("authorities");

    internal GridCertificate Certificate { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var server = Certificate = new GridAuthority(Authorities).Sign("localhost");
        using var whole = server.Certificate.CopyWithPrivateKey(server.Key);
        await File.WriteAllBytesAsync(Node.Scratch("server.p12"), whole.Export(X509ContentType.Pkcs12, "word"));
        string[] settings =
        [
            "dav.ssl-port=0",
            "http.enable-ssl=on",
            "http.ssl.port=0",
            $"http.ssl.certificate.path={Node.Scratch("server.p12")}",
            "http.ssl.certificate.password=word",
            $"http.ssl.authorities={Authorities}",
        ];
        await Node.StartAsync([.. settings.SelectMany(setting => new[] { "--set", $"eos.{setting}" })]);
        await Node.CliAsync("network", "copies", "on", "127.0.0.0/8", "::1");
    }

    public async Task DisposeAsync() => await Node.DisposeAsync();
}

/// <summary>Tests a node with the XRootD server, with the client library that ROOT uses, and with TLS.</summary>
public sealed class XRootDPeerTests(NodeWithCertificate one) : IClassFixture<NodeWithCertificate>, IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly XRootDTools _tools = new(one.Node.Status.Values["root"], ("X509_CERT_DIR", one.Authorities));
    private readonly byte[] _bytes = HttpFiles.Bytes(1, 9_000_001);

    public void Dispose() => _folder.Dispose();

    [XRootDFact]
    public async Task Files_are_copied_over_TLS()
    {
        Assert.Equal("on", one.Node.Status.Values["roots"]);
        var url = $"roots://localhost:{one.Node.Status.Values["root"].Split(':')[1]}//eos/dev/secure";
        await File.WriteAllBytesAsync(_folder.Of("f"), _bytes);
        await _tools.CopyAsync("-C", "adler32", _folder.Of("f"), url);
        await _tools.CopyAsync("-S", "2", url, _folder.Of("back"));
        Assert.Equal(_bytes, await File.ReadAllBytesAsync(_folder.Of("back")));

        await _tools.CopyAsync("--tpc", "only", "-C", "adler32", url, url + ".copy");
    }

    [XRootDPeerFact]
    public async Task Third_party_copies_work_to_and_from_an_XRootD_server_and_within_Eos()
    {
        var port = FreePort.Take(1)[0];
        using var server = await StartServerAsync(port);
        try
        {
            var theirs = new XRootDTools($"localhost:{port}", ("XRD_CONNECTIONWINDOW", "1"));
            await AwaitServerAsync(theirs);
            await File.WriteAllBytesAsync(_folder.Of("f/source"), _bytes);
            string[] way =
            [
                theirs.Url("/f/source"),
                _tools.Url("/eos/dev/a"),
                _tools.Url("/eos/dev/b"),
                theirs.Url("/f/back"),
            ];
            foreach (var (from, to) in way.Zip(way.Skip(1)))
                await _tools.CopyAsync("--tpc", "only", "-C", "adler32", from, to);
            Assert.Equal(_bytes, await File.ReadAllBytesAsync(_folder.Of("f/back")));
        }
        finally
        {
            server.Kill(entireProcessTree: true);
            await server.WaitForExitAsync();
        }
    }

    [XRootDPeerFact]
    public async Task HTTP_copies_work_with_an_XRootD_server_with_and_without_checksums()
    {
        // The test user's key would mark the client as remote, and only a local one may copy from this machine.
        var issued = await one.Node.CliAsync(
            $"token --path /eos/dev/ --tree --permission rwx --owner {TestUser.Uid} --expires 1h".Split(' ')
        );
        using var http = OwnHttp.Client($"http://{one.Node.Status.Http}");
        http.DefaultRequestHeaders.Authorization = new("Bearer", issued.Output.Trim());
        foreach (var hasChecksums in new[] { false, true })
        {
            var port = FreePort.Take(1)[0];
            using var server = await StartServerAsync(port, $"xrd.protocol XrdHttp:{port} libXrdHttp.so", hasChecksums);
            try
            {
                var theirs = new XRootDTools($"localhost:{port}", ("XRD_CONNECTIONWINDOW", "1"));
                await AwaitServerAsync(theirs);
                await File.WriteAllBytesAsync(_folder.Of("f/source"), _bytes);
                var far = $"http://127.0.0.1:{port}/f";

                Assert.Equal((202, "success: Created"), await CopyAsync("Source", $"{far}/source"));
                Assert.Equal((202, "success: Created"), await CopyAsync("Destination", $"{far}/{hasChecksums}"));
                Assert.Equal(_bytes, await File.ReadAllBytesAsync(_folder.Of($"f/{hasChecksums}")));
                Assert.Equal(404, (await CopyAsync("Source", $"{far}/missing")).Status);
                Assert.Equal(hasChecksums ? 202 : 412, (await CopyAsync("Source", $"{far}/source", true)).Status);
            }
            finally
            {
                server.Kill(entireProcessTree: true);
                await server.WaitForExitAsync();
            }
        }

        async Task<(int Status, string Result)> CopyAsync(string header, string url, bool needsChecksum = false)
        {
            using var request = new HttpRequestMessage(new("COPY"), "/eos/dev/by-http");
            request.Headers.Add(header, url);
            request.Headers.Add("RequireChecksumVerification", needsChecksum ? "true" : "false");
            using var answer = await http.SendAsync(request);
            return ((int)answer.StatusCode, (await answer.Content.ReadAsStringAsync()).Trim().Split('\n')[^1]);
        }
    }

    [XRootDPeerFact]
    public async Task A_third_party_copy_uses_TLS_when_the_XRootD_server_requires_it()
    {
        await File.WriteAllTextAsync(_folder.Of("cert.pem"), one.Certificate.Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(_folder.Of("key.pem"), one.Certificate.Key.ExportPkcs8PrivateKeyPem());
        foreach (var demand in new[] { "login", "session", "tpc" })
        {
            var port = FreePort.Take(1)[0];
            using var server = await StartServerAsync(
                port,
                $"xrd.tls {_folder.Of("cert.pem")} {_folder.Of("key.pem")}\nxrd.tlsca noverify\nxrootd.tls {demand}"
            );
            try
            {
                var theirs = new XRootDTools(
                    $"localhost:{port}",
                    ("XRD_CONNECTIONWINDOW", "1"),
                    ("X509_CERT_DIR", one.Authorities)
                );
                await AwaitServerAsync(theirs);
                await File.WriteAllTextAsync(_folder.Of("f/source"), demand);
                await _tools.CopyAsync("--tpc", "only", theirs.Url("/f/source"), _tools.Url($"/eos/dev/{demand}"));
                Assert.Equal(demand, await _tools.AskAsync("cat", $"/eos/dev/{demand}"));
            }
            finally
            {
                server.Kill(entireProcessTree: true);
                await server.WaitForExitAsync();
            }
        }
    }

    [XRootDPeerFact]
    public async Task The_library_creates_updates_and_reads_files_as_ROOT_does()
    {
        const string program = """
            import os, sys
            from XRootD.client import File
            from XRootD.client.flags import OpenFlags
            def ok(answer):
                assert answer[0].ok, answer[0].message
                return answer[1]
            def opened(flags):
                file = File()
                ok(file.open(sys.argv[1], flags))
                return file
            body = os.urandom(3000000)
            file = opened(OpenFlags.DELETE)
            ok(file.write(body, 4))
            ok(file.write(b"head", 0))
            ok(file.close())
            file = opened(OpenFlags.UPDATE)
            ok(file.write(b"root", 0))
            ok(file.sync())
            ok(file.truncate(2500004))
            print(ok(file.read(0, 4)), ok(file.stat(force=True)).size)
            ok(file.close())
            file = opened(OpenFlags.READ)
            chunks = ok(file.vector_read([(4 + 2500 * i, 700) for i in range(1000)])).chunks
            print(sum(c.buffer == body[c.offset - 4:c.offset + 696] for c in chunks))
            ok(file.close())
            """;
        var outcome = await Child.RunAsync("/usr/bin/python3", ["-c", program, _tools.Url("/eos/dev/tree.root")]);
        Assert.True(outcome.Code == 0, $"{outcome}");
        Assert.Equal("b'root' 2500004\n1000\n", outcome.Output);
    }

    /// <summary>Waits until the XRootD server answers. A failure shows the server's log.</summary>
    private Task AwaitServerAsync(XRootDTools theirs) =>
        Eventually.Is(
            async () =>
                await theirs.AskAsync("stat", "/f")
                + (File.Exists(_folder.Of("log")) ? await File.ReadAllTextAsync(_folder.Of("log")) : ""),
            said => said.Contains("IsDir"),
            "xrootd serves"
        );

    /// <summary>Starts an XRootD server, which cannot run as root.</summary>
    private async Task<System.Diagnostics.Process> StartServerAsync(
        int port,
        string more = "",
        bool hasChecksums = true
    )
    {
        Directory.CreateDirectory(_folder.Of("f"));
        await File.WriteAllTextAsync(
            _folder.Of("settings"),
            $"""
            xrd.port {port}
            all.export /f
            oss.localroot {_folder.Path}
            all.adminpath {_folder.Of("admin")}
            all.pidpath {_folder.Of("admin")}
            {(hasChecksums ? "xrootd.chksum max 2 adler32" : "")}
            ofs.tpc pgm /usr/bin/xrdcp --server
            {more}

            """
        );
        await Child.RunAsync("chmod", ["-R", "777", _folder.Path]);
        foreach (var pem in Directory.GetFiles(_folder.Path, "*.pem"))
        {
            await Child.RunAsync("chmod", ["600", pem]);
            if (Environment.IsPrivilegedProcess)
                await Child.RunAsync("chown", ["nobody", pem]);
        }
        string[] args = ["-I", "v4", "-c", _folder.Of("settings"), "-l", _folder.Of("log")];
        return Environment.IsPrivilegedProcess
            ? Child.Start("setpriv", ["--reuid=nobody", "--clear-groups", "xrootd", .. args], [])
            : Child.Start("xrootd", args, []);
    }
}
