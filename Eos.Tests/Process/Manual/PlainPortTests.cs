namespace Eos.Tests.Processes;

/// <summary>Tests what other machines get without TLS from two nodes that were started without options.</summary>
public sealed class PlainPortTests : IAsyncLifetime
{
    private const string Functions = """
        status() { curl -s -m 30 -o body -w '%{http_code}' -H "Authorization: Bearer $(cat token)" "$@" || true; }
        answers() { [ "$(status "${@:2}")" = "$1" ]; }
        root() { XRD_CONNECTIONRETRY=1 XRD_CONNECTIONWINDOW=5 timeout 60 xrdcp -s "root://$1//eos/dev/f?authz=$(cat token)" -; }
        """;

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("curl", "openssl", "xrdcp")]
    public async Task Other_machines_need_TLS_on_every_port_until_plain_traffic_is_allowed()
    {
        await RunAsync(
            """
            sed -i /trusted-proxies/d host1/eos.conf
            on host1 sudo -u eos eos server --init --host host1; on host1 systemctl start eos
            soon admin node token; join=$(admin node token | grep -o 'eosjoin:[^ ]*')
            fails 'cannot sign for box: join with a --host like host1' on box sudo -u eos eos server --init --host box --join $join
            on host2 sudo -u eos eos server --init --host host2 --join $join --roles fst; on host2 systemctl start eos
            two() { [ "$(admin fs ls -m | grep -c 'stat.active=online')" = 2 ]; }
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
            admin network plain off
            soon answers 000 http://host1:8002/eos/dev/f; is 403 $(status http://host1:8000/eos/dev/f)
            soon admin cp /mnt/text /eos/dev/g; has '#Rep: 2' "$(admin fileinfo /eos/dev/g)"
            """
        );
    }

    private Task<string> RunAsync(string lines) => _site.RunAsync($"{Functions}\n{lines}");
}
