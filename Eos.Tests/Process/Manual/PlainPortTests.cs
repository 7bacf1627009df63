using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests what other machines get without TLS from nodes that were started without options.</summary>
public sealed class PlainPortTests : IAsyncLifetime
{
    private const string Functions = """
        status() { curl -s -m 30 -o body -w '%{http_code}' -H "Authorization: Bearer $(cat token)" "$@" || true; }
        answers() { [ "$(status "${@:2}")" = "$1" ]; }
        password() { sed -n 's/^eos.resp.password = "\(.*\)"/\1/p' host1/lib/eos/keytab; }
        redis() { REDISCLI_AUTH=$(password) redis-cli -h host1 -p 7777 "$@" 2>&1 || true; }
        two() { [ "$(admin fs ls -m | grep -c 'stat.active=online')" = 2 ]; }
        root() { XRD_CONNECTIONRETRY=1 XRD_CONNECTIONWINDOW=5 timeout 60 xrdcp -s "root://$1//eos/dev/f?authz=$(cat token)" -; }
        """;

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("curl", "openssl", "xrdcp", "redis-cli")]
    public async Task Other_machines_need_TLS_on_every_port_until_plain_traffic_is_allowed()
    {
        await RunAsync(
            """
            sed -i /trusted-proxies/d host1/eos.conf
            on host1 sudo -u eos eos server --init --host host1; on host1 systemctl start eos
            soon admin node token; join=$(admin node token | grep -o 'eosjoin:[^ ]*')
            fails 'cannot sign for box: join with a --host like host1' on box sudo -u eos eos server --init --host box --join $join
            on host2 sudo -u eos eos server --init --host host2 --join $join --roles fst; on host2 systemctl start eos
            soon two
            admin attr set sys.forced.layout=replica /eos/dev; admin attr set sys.forced.nstripes=2 /eos/dev
            echo secret >text; admin cp /mnt/text /eos/dev/f
            admin user add ann >/dev/null; admin chown ann /eos/dev/f
            admin token --path /eos/dev/ --tree --permission rx --expires 1d --owner ann >token
            curl -fs http://host1:8000/ca.pem >ca.pem; mkdir trusted; cp ca.pem trusted; openssl rehash trusted
            """
        );

        await RunAsync(
            """
            for page in host1:8000/{health,metrics} host{1,2}:8001/{health,metrics}; do is 200 $(status http://$page); done
            for page in host1:8000/{eos/dev/f,eos/dev/,console/,login} host{1,2}:8001/ca.pem; do
              is 403 $(status http://$page); has 'only over TLS' "$(cat body)"
            done
            for port in 8002 8003; do is 000 $(status http://host1:$port/); done
            fails '' env EOSAUTHZ=$(cat token) EOS_TIMEOUT=5 eos --mgm http://host1:8000 cat /eos/dev/f
            fails 'TLS' root host1
            has 'only over TLS' "$(redis set key plain)"; is OK "$(redis --tls --cacert ca.pem set key secure)"

            is 307 $(status --cacert ca.pem https://host1:8443/eos/dev/f -D headers)
            data=$(sed -n 's/^Location: https\(.*\)\r/\1/p' headers)
            is secret $(web https$data); is 403 $(status http$data)
            is secret $(X509_CERT_DIR=/mnt/trusted root host1)
            for port in 8000 8002; do
              is secret $(on host1 curl -fsL "http://localhost:$port/eos/dev/f?authz=$(cat token)")
            done
            is 403 $(status --interface 10.9.0.253 http://host1:8001/eos/dev/f)
            status --interface 10.9.0.253 http://host2:8001/eos/dev/f; has capability "$(cat body)"
            """
        );

        await RunAsync(
            """
            admin network plain on
            soon answers 200 http://host1:8002/eos/dev/f; soon answers 200 -L http://host1:8000/eos/dev/f
            soon root host1; has 'eos network plain off' "$(admin health)"
            is secure "$(redis get key)"; exec 7<>/dev/tcp/host1/7777; echo ping >&7; read -r -t 30 reply <&7
            admin network plain off
            timeout 60 cat <&7 || [ $? != 124 ]
            soon answers 000 http://host1:8002/eos/dev/f; is 403 $(status http://host1:8000/eos/dev/f)
            soon admin cp /mnt/text /eos/dev/g; has '#Rep: 2' "$(admin fileinfo /eos/dev/g)"
            """
        );
    }

    [SiteFact("curl", "xrdcp", "redis-cli")]
    public Task A_member_with_a_keytab_and_no_authority_serves_no_other_machine_until_it_gets_one() =>
        RunAsync(
            """
            sed -i /trusted-proxies/d host1/eos.conf; install -d -m 700 host1/lib/eos
            printf '%s = "%032d"\n' akka.remote.embedded.client-key 1 eos.resp.password 2 >host1/lib/eos/keytab
            printf '%s\n' 'eos.node.host = host1' 'eos.qdb.members = ["host1:2552"]' >>host1/eos.conf
            on host1 systemctl start eos; echo secret >text; soon admin cp /mnt/text /eos/dev/f
            admin token --path /eos/dev/ --tree --permission rx --expires 1d >token
            is secret $(on host1 curl -fsL "http://localhost:8000/eos/dev/f?authz=$(cat token)")

            [ ! -e host1/lib/eos/authority.pem ]; has 'cannot serve clients over TLS' "$(admin health || true)"
            for port in 8000 8001; do is 403 $(status http://host1:$port/eos/dev/f); done
            for port in 8002 8003 8443; do is 000 $(status http://host1:$port/); done
            fails 'Login failed' root host1; has 'only over TLS' "$(redis ping)"

            line=$(admin health | grep -o "echo eos.http[^']*"); on host1 bash -c "${line/\/etc\/eos//mnt/host1}"
            soon curl -fs -o ca.pem http://host1:8000/ca.pem
            soon answers 200 --cacert ca.pem --location-trusted https://host1:8443/eos/dev/f
            """
        );

    [SiteFact("curl")]
    public Task Embedded_nodes_with_Raft_are_their_own_authority_and_serve_other_machines_only_over_TLS() =>
        RunEmbeddedAsync(
            "raft",
            """
            curl -fs http://10.9.0.1:8000/ca.pem >ca.pem
            is 200 $(status --cacert ca.pem --location-trusted https://10.9.0.2:8443/eos/dev/f)
            """
        );

    [SiteFact("curl")]
    public Task Embedded_nodes_with_a_shared_database_serve_other_machines_only_over_TLS() =>
        RunEmbeddedAsync(
            "/mnt/shared.db",
            "admin network plain on; soon answers 200 -L http://10.9.0.2:8000/eos/dev/f"
        );

    /// <summary>The path of this assembly in the repository. The optimized program's folder does not have it.</summary>
    private static string TestAssembly =>
        Path.GetRelativePath(
            Path.GetDirectoryName(RepositoryFile.Path("eos"))!,
            typeof(PlainPortTests).Assembly.Location
        );

    /// <summary>The file gets two replicas only if its transfers use TLS, as the data ports require.</summary>
    private Task<string> RunEmbeddedAsync(string store, string lines) =>
        RunAsync(
            $$"""
            run() { on "$1" dotnet '/mnt/repository/{{TestAssembly}}' "${@:2}"; }
            admin() { on host1 eos --socket /mnt/node1/socket "$@"; }
            run host1 member 10.9.0.1 10.9.0.1 /mnt/node1 {{store}} >host1/log 2>&1 & soon admin ls /eos/dev
            run host2 member 10.9.0.2 10.9.0.1 /mnt/node2 {{store}} >host2/log 2>&1 & soon two
            run host3 proxy 10.9.0.3 10.9.0.1 /eos/dev/f; has '#Rep: 2' "$(admin fileinfo /eos/dev/f)"
            admin token --path /eos/dev/ --tree --permission rx --expires 1d >token
            for port in 10.9.0.{1,2}:{8000,8001}; do
              is 403 $(status http://$port/eos/dev/f); has 'only over TLS' "$(cat body)"
            done
            {{lines}}
            """
        );

    private Task<string> RunAsync(string lines) => _site.RunAsync($"{Functions}\n{lines}");
}
