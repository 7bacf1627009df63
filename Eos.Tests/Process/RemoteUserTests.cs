using System.Net;
using System.Security.Cryptography.X509Certificates;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A node with a certificate and a Kerberos realm that transfers file contents only over TLS.</summary>
public sealed class SecuredNode : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();

    public SecuredNode()
    {
        Realm = new KerberosRealm(_folder);
        Node = new EosProcess { Environment = Realm.Environment };
        Authority = new GridAuthority(Authorities);
    }

    internal KerberosRealm Realm { get; }

    internal EosProcess Node { get; }

    internal GridAuthority Authority { get; }

    internal string Authorities => _folder.Of("authorities");

    internal int TlsPort { get; } = FreePort.Take(1)[0];

    public async Task InitializeAsync()
    {
        var server = Authority.Sign("localhost");
        using var whole = server.Certificate.CopyWithPrivateKey(server.Key);
        await File.WriteAllBytesAsync(_folder.Of("server.p12"), whole.Export(X509ContentType.Pkcs12, ""));
        List<string> settings =
        [
            "eos.http.enable-ssl=on",
            "eos.http.encrypt-contents=on",
            $"eos.http.ssl.port={TlsPort}",
            $"eos.http.ssl.certificate.path={_folder.Of("server.p12")}",
            $"eos.http.ssl.authorities={Authorities}",
        ];
        if (new KerberosFactAttribute().Skip is null)
        {
            await Realm.StartAsync();
            settings.Add($"eos.root.authentication.krb5-keytab={await Realm.AddServiceAsync("host/localhost")}");
        }
        await Node.StartAsync([.. settings.SelectMany(setting => new[] { "--set", setting })]);
    }

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        Realm.Dispose();
        _folder.Dispose();
    }
}

/// <summary>Tests ordinary users on other machines, who have neither the cluster key nor the local socket.</summary>
public sealed class RemoteUserTests(SecuredNode secured) : IClassFixture<SecuredNode>, IAsyncLifetime
{
    private const int Login = 3007,
        TlsRequired = 3028;

    private EosProcess Node => secured.Node;

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => AdministerAsync("vid anonymous off");

    [Fact]
    public async Task A_token_grants_its_permissions_and_callers_without_it_are_refused()
    {
        await AdministerAsync("mkdir -p /eos/dev/bearer");
        var issued = await AdministerAsync("token --path /eos/dev/bearer/ --permission rwx --expires 4000000000");

        await StoreAndReadAsync("/eos/dev/bearer/f", ("EOSAUTHZ", issued.Output.Trim()));
        (await UserAsync("rm /eos/dev/bearer/f", ("EOS_KEYTAB", Node.Keytab))).MustBe(Errno.AccessDenied, "");
    }

    [Fact]
    public async Task A_certificate_is_mapped_to_its_user_and_one_from_an_unknown_CA_is_rejected()
    {
        await AdministerAsync("mkdir -p /eos/dev/ann");
        await AdministerAsync("chown 4711:4711 /eos/dev/ann");
        await AdministerAsync("vid set map -https /DC=org/DC=example/CN=ann vuid:4711 vgid:4711");

        await StoreAndReadAsync("/eos/dev/ann/f", await FilesOfAsync(secured.Authority.Sign("ann")));
        (await Node.CliAsync("ls", "-l", "/eos/dev/ann/f")).MustBe(Errno.None, " 4711 ");
        var foreign = await FilesOfAsync(new GridAuthority(Node.Scratch("foreign")).Sign("ann"));
        (await UserAsync("whoami", foreign)).MustBe(Errno.AccessDenied, "does not accept the certificate");
    }

    [Fact]
    public async Task A_certificate_logs_in_to_the_console_and_metrics_show_the_node_certificate_expiry()
    {
        await AdministerAsync("vid set map -https /DC=org/DC=example/CN=bob vuid:games");
        var bob = secured.Authority.Sign("bob");
        var handler = TrustingHandler();
        handler.SslOptions.ClientCertificates = [bob.Certificate.CopyWithPrivateKey(bob.Key)];
        using var console = new ConsoleClient($"https://localhost:{secured.TlsPort}", handler);

        Assert.Equal("games", await console.UserAsync());
        Assert.Equal(HttpStatusCode.OK, (await console.PostAsync("session/login", new { })).Status);
        Assert.True(console.Cookies.GetAllCookies().Single().Secure);
        Assert.StartsWith(
            $"https://127.0.0.1:{secured.TlsPort}/console/#login=",
            (await AdministerAsync("console")).Output
        );
        Assert.Matches(
            @"eos_certificate_expiry_seconds\{port=""https""\} \d{10}\n",
            await console.Http.GetStringAsync("/metrics")
        );
    }

    [KerberosFact]
    public async Task A_Kerberos_principal_is_mapped_to_its_user()
    {
        await AdministerAsync("vid enable krb5");
        await AdministerAsync("mkdir -p /eos/dev/games");
        await AdministerAsync("chown games /eos/dev/games");

        await StoreAndReadAsync("/eos/dev/games/f", await secured.Realm.AddUserAsync("games"));
        (await Node.CliAsync("ls", "-l", "/eos/dev/games/f")).MustBe(Errno.None, " games ");
    }

    [FuseFact(KerberosRealm.Server, "kinit", "xrdcp")]
    public async Task On_a_mount_each_process_authenticates_with_its_own_ticket_cache()
    {
        await Node.AllowAnonymousAsync();
        await AdministerAsync("vid enable krb5");
        await AdministerAsync("mkdir -p /eos/dev/mounted");
        await AdministerAsync("chmod 777 /eos/dev/mounted");
        var first = await secured.Realm.AddUserAsync("man");
        var second = await secured.Realm.AddUserAsync("news");
        var script = $$"""
            set -e; cd $(mktemp -d /tmp/eos-test-XXXXXX); chmod 755 .; mkdir m
            trap 'fusermount3 -uz m; rm -rf $PWD' EXIT
            dotnet {{Child.PathOf(
                "eos.dll"
            )}} mount m --path /eos/dev/mounted --allow-other --own-logins --mgm https://localhost:{{secured.TlsPort}}
            make() { setpriv --reuid $1 --regid $1 --clear-groups env KRB5CCNAME=$PWD/cache sh -c "echo > m/$2"; }
            install -o 4001 -m 600 {{first[^1].Item2![5..]}} cache; make 4001 a; make 4002 b
            cat {{second[^1].Item2![5..]}} > cache; make 4001 c
            echo damaged > cache; make 4001 d
            ring() { setpriv --reuid $1 --regid $1 --clear-groups env KRB5CCNAME=KEYRING:persistent:4001 sh -ec "$2"; }
            install -o 4001 -m 600 {{first[^1].Item2![5..]}} cache; install -m 644 $KRB5_CONFIG krb5.conf
            export KRB5_CONFIG=$PWD/krb5.conf
            ring 4001 'kvno --cached-only -c cache --out-cache $KRB5CCNAME $(klist cache | grep -o "krbtgt/.*") >&2'
            ring 4001 'echo > m/e'; ring 4002 'echo > m/f'; ring 4001 kdestroy
            echo $(stat -c %u m/[a-f]) = $(id -u man) 99 $(id -u news) 99 $(id -u man) 99
            """;

        var outcome = await Child.RunAsync(
            "bash",
            ["-c", script],
            [.. secured.Realm.Environment, ("SSL_CERT_DIR", secured.Authorities)]
        );
        Assert.True(outcome.Code == 0, outcome.Error);
        var owners = outcome.Output.Trim().Split(" = ");
        Assert.Equal(owners[1], owners[0]);
    }

    [FuseFact("python3")]
    public async Task Mounts_and_their_open_files_lose_access_when_their_certificate_or_token_is_revoked()
    {
        await File.WriteAllBytesAsync(Node.Scratch("large"), new byte[60 << 20]);
        await AdministerAsync("mkdir -p /eos/dev/revoked");
        await AdministerAsync($"cp {Node.Scratch("large")} /eos/dev/revoked/large");
        await AdministerAsync("chown -r 4712:4712 /eos/dev/revoked");
        await AdministerAsync("vid set map -https /DC=org/DC=example/CN=eve vuid:4712 vgid:4712");
        var token = await AdministerAsync(
            "token --path /eos/dev/revoked/ --tree --permission rwx --owner 4712 --group 4712 --expires 1d"
        );
        var eve = secured.Authority.Sign("eve");
        var files = await FilesOfAsync(eve);
        var script = $$"""
            set -e; cd $(mktemp -d /tmp/eos-test-XXXXXX); mkdir certificate token
            trap 'fusermount3 -uz certificate; fusermount3 -uz token; rm -rf $PWD' EXIT
            attach() { dotnet $PROGRAM mount $1 --path /eos/dev/revoked --mgm https://localhost:{{secured.TlsPort}}; }
            X509_USER_CERT={{files[0].Item2}} X509_USER_KEY={{files[1].Item2}} attach certificate
            EOSAUTHZ={{token.Output.Trim()}} attach token
            python3 - <<'END'
            import os, subprocess, time
            def is_denied(action):
                try: action()
                except PermissionError: return True
            mounts = "certificate", "token"
            readers = [os.open(f"{mount}/large", os.O_RDONLY) for mount in mounts]
            writers = [os.open(f"{mount}/{mount}", os.O_WRONLY | os.O_CREAT) for mount in mounts]
            for file in readers: os.pread(file, 1, 0)
            for file in writers: os.write(file, b"x"); os.fsync(file)
            print(os.environ["LIST"], file=open(os.environ["SSL_CERT_DIR"] + "/list.r0", "w"), flush=True)
            subprocess.run(["dotnet", os.environ["PROGRAM"], "space", "config", "default", "space.token.generation=7"],
                env={**os.environ, "EOS_SOCKET": "{{Path.Combine(Node.Data, "socket")}}"}, check=True)
            for megabyte in range(59, 0, -1):
                readers = [file for file in readers if not is_denied(lambda: os.pread(file, 1, megabyte << 20))]
                if readers: time.sleep(1)
            assert not readers, "an open file can still be read"
            for file in writers: assert is_denied(lambda: (os.write(file, b"y"), os.fsync(file)))
            for mount in mounts: assert is_denied(lambda: open(f"{mount}/new", "w"))
            END
            """;

        var outcome = await Child.RunAsync(
            "bash",
            ["-c", script],
            [
                ("PROGRAM", Child.PathOf("eos.dll")),
                ("LIST", secured.Authority.Revoke(eve)),
                ("SSL_CERT_DIR", secured.Authorities),
            ]
        );
        Assert.True(outcome.Code == 0, outcome.Error);
    }

    [Fact]
    public async Task A_client_rejects_a_node_whose_certificate_has_no_trusted_CA() =>
        (await UserAsync("whoami", ("SSL_CERT_DIR", null))).MustBe(Errno.AccessDenied, "SSL_CERT_FILE");

    [Fact]
    public async Task A_client_claiming_to_be_root_is_anonymous_and_fails_over_when_a_node_is_down()
    {
        await Node.AllowAnonymousAsync();
        Uri[] nodes = [new($"http://127.0.0.1:{FreePort.Take(1)[0]}"), new($"http://{Node.Status.Http}")];
        await using var line = new CommandLineInProcess(HttpLink.To(nodes, []));

        (await line.RunAsync(["whoami"])).MustBe(Errno.None, "uid=99");
        (await line.RunAsync(["-r", "0", "0", "whoami"])).MustBe(Errno.NotPermitted, "may not act as user root");
        (await line.RunAsync(["key", "rotate"])).MustBe(Errno.NotPermitted, "privileges");
    }

    [Fact]
    public async Task A_request_without_the_ticket_of_its_connection_is_rejected()
    {
        await Node.AllowAnonymousAsync();
        await using var link = HttpLink.To([new($"http://{Node.Status.Http}")], []);
        var proved = await link.ProveAsync(GatewayProtocol.Claim.Nobody, default);
        await using var socket = SocketLink.To(Path.Combine(Node.Data, "socket"));
        var ofRoot = await socket.ProveAsync(proved, default);

        Assert.IsType<GatewayProtocol.Status>(await StatAsync(proved));
        foreach (var forged in new[] { proved with { Ticket = "", Door = "" }, proved with { Door = "https" }, ofRoot })
            Assert.IsType<GatewayProtocol.Refused>(await StatAsync(forged));

        ValueTask<GatewayProtocol.IReply> StatAsync(GatewayProtocol.Claim claim) =>
            link.AskAsync(new GatewayProtocol.Stat(new(OpSource.Fresh().Next(), 0, claim), "/eos/dev"), default)
                .FirstAsync();
    }

    [Fact]
    public async Task Plaintext_transfers_are_rejected_and_other_HTTP_clients_get_the_configured_certificate()
    {
        await File.WriteAllTextAsync(Node.Scratch("public"), "hello");
        await AdministerAsync($"cp {Node.Scratch("public")} /eos/dev/public");
        var handler = TrustingHandler();
        using var http = new HttpClient(handler);
        var token = (await AdministerAsync("token --path /eos/dev/public --expires 1d")).Output.Trim();

        var url = $"https://localhost:{secured.TlsPort}/eos/dev/public?authz={token}";
        var data = (await http.GetAsync(url)).Headers.Location!;
        Assert.Equal(("https", "hello"), (data.Scheme, await http.GetStringAsync(data)));
        var clear = $"http://{data.Authority}";
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync(clear + data.PathAndQuery)).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(clear + "/health")).StatusCode);

        using var misled = DirectHttp.Client(Eventually.Timeout);
        var otherKey = new KeyPins(new string('0', 64));
        await Assert.ThrowsAsync<HttpRequestException>(() =>
            misled.SendAsync(PinnedTls.Request(HttpMethod.Get, data, otherKey))
        );
    }

    [XRootDFact]
    public async Task Xrdcp_uses_TLS_on_the_data_port_where_a_plaintext_login_is_rejected()
    {
        await Node.AllowAnonymousAsync();
        Assert.Equal("99", await XRootDTools.UploadAsync(Node, "by-tls", ("X509_CERT_DIR", secured.Authorities)));

        using var clear = await RootClient.ConnectAsync(int.Parse(Node.Status.Values["rootfst"].Split(':')[1]));
        await clear.SendAsync(Convert.FromHexString("00000000000000000000000000000004000007dc"));
        await clear.ReadAsync();
        Assert.Equal(TlsRequired, (await clear.AskAsync(Login)).Number);
    }

    private SocketsHttpHandler TrustingHandler()
    {
        var handler = DirectHttp.Handler(Eventually.Timeout);
        handler.SslOptions.CertificateChainPolicy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            CustomTrustStore = { secured.Authority.Own.Certificate },
            RevocationMode = X509RevocationMode.NoCheck,
        };
        return handler;
    }

    private async Task StoreAndReadAsync(string path, params (string, string?)[] credentials)
    {
        var bytes = HttpFiles.Bytes(1, 700_000);
        var file = Node.Scratch(path.Replace('/', '-'));
        await File.WriteAllBytesAsync(file, bytes);
        var script = $"cp {file} {path}\ncp {path} {file}.back\n";

        (await UserAsync("--stop-on-error -b", script, credentials)).MustBe(Errno.None, "");
        Assert.Equal(bytes, await File.ReadAllBytesAsync($"{file}.back"));
    }

    private async Task<(string, string?)[]> FilesOfAsync(GridCertificate user)
    {
        var file = Node.Scratch(user.Certificate.SerialNumber);
        await File.WriteAllTextAsync($"{file}.pem", user.Certificate.ExportCertificatePem());
        await File.WriteAllTextAsync($"{file}.key", user.Key.ExportPkcs8PrivateKeyPem());
        return [("X509_USER_CERT", $"{file}.pem"), ("X509_USER_KEY", $"{file}.key")];
    }

    private Task<Outcome> UserAsync(string line, params (string, string?)[] credentials) =>
        UserAsync(line, "", credentials);

    private Task<Outcome> UserAsync(string line, string script, (string, string?)[] credentials) =>
        Child.RunAsync(
            "eos-cli.dll",
            line.Split(' '),
            [
                ("EOS_MGM_URL", $"https://localhost:{secured.TlsPort}"),
                ("EOS_TIMEOUT", "60"),
                ("SSL_CERT_DIR", secured.Authorities),
                .. credentials,
            ],
            System.Text.Encoding.UTF8.GetBytes(script)
        );

    private async Task<Outcome> AdministerAsync(string line) =>
        (await Node.CliAsync(line.Split(' '))).MustBe(Errno.None, "");
}
