using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests one instance with two nodes at one site and a third across a high-latency link.</summary>
public sealed class SeveralSitesTests : IAsyncLifetime
{
    private readonly LongLink _sites = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _sites.DisposeAsync();

    [SiteFact("python3", "curl")]
    public async Task The_instance_serves_both_sites_through_a_failover_a_repair_and_a_partition()
    {
        await _sites.RunAsync(
            $$"""
            cat > functions <<'END'
            near() { on host1 eos "$@"; }
            far() { on host3 eos "$@"; }
            put() { head -c ${3:-4096} /dev/urandom > $2; $1 cp -s $2 /eos/dev/w/$2; }
            same() { $1 cat /eos/dev/w/$2 | cmp - $2; }
            at_home() { soon has "^site=$1 home=yes .* leader=yes master=yes" ${2:-near} site ls -m; }
            END
            source functions; link 100; token() { near node token --host eos | grep -o 'eosjoin:eos:\S*'; }
            alias=(--set eos.http.ssl.names=eos)
            start host1 "${alias[@]}" --set eos.node.geotag=geneva::1 --set eos.node.network=wan \
                {{LongLink.FirstDayOptions}}
            start host2 "${alias[@]}" --set eos.node.geotag=geneva::2 --join "$(token)"
            start host3 "${alias[@]}" --set eos.node.geotag=budapest --join "$(token)"
            grep -rI 'network.*wan' host3; near mkdir /eos/dev/w
            near chmod 777 /eos/dev/w
            soon has 'site=geneva home=yes nodes=2 running=2 voters=2' near site ls -m
            soon has 'survives the loss of budapest, but not of geneva' near health
            """
        );
        await _sites.FinishFirstDayAsync("host1", "dev");
        Assert.Contains("budapest", await _sites.FollowAsync(Guide.Sites, "Check the sites"));
        await _sites.FollowAsync(Guide.Sites, "Tell Eos where the clients are");
        await _sites.RunAsync(
            """
            near network plain on; near vid set geotag 10.8.0.9 budapest
            authz=$(near token --path /eos/dev/w/ --tree --permission rwx --expires 1h)
            openssl x509 -in host1/authority.pem -out ca.pem; export SSL_CERT_FILE=$PWD/ca.pem
            sent() { curl -s --interface $1 -o /dev/null -w '%{redirect_url}' "$2?authz=$authz"; }
            near mkdir /eos/dev/w/one; near attr set sys.forced.nstripes=1 /eos/dev/w/one; mkdir one
            for i in 1 2 3 4; do
                put near f$i; has //host3: sent 10.8.0.9 host1:8000/eos/dev/w/f$i
                has '//host[12]:' sent 10.8.0.3 host1:8000/eos/dev/w/f$i
                has //host3: on host3 curl -s -o /dev/null -w '%{redirect_url}' "host3:8000/eos/dev/w/f$i?authz=$authz"
                curl -sf --interface 10.8.0.9 --cacert ca.pem -T f$i "https://host1:8444/eos/dev/w/one/f$i?authz=$authz"
                has host3 near fileinfo /eos/dev/w/one/f$i
            done
            count() { $1 ns stat -m | grep -oPm1 'cmd=Mkdir total=\K\d+' || echo 0; }; before=$(count far)
            far mkdir -p /eos/dev/w/a/b/c; is $before "$(count far)"; has /a/b/c far find /eos/dev/w
            for _ in 1 2 3; do
                has f1 env EOSAUTHZ=$authz eos --mgm http://eos:8000 ls /eos/dev/w
                has f1 eos --mgm eos:2552 --key host1/keytab ls /eos/dev/w
            done
            mkdir m; EOSAUTHZ=$authz eos mount m --path /eos/dev/w --mgm https://eos:8443
            cmp m/f1 f1; eos umount m
            mkdir n; far mount n --path /eos/dev/w; cp f1 n/copy; cmp n/f2 f2; far umount n
            near cat /eos/dev/w/copy | cmp - f1
            near rm -r --no-confirmation /eos/dev/w/one; link 200; put far large 3000000; same near large
            """
        );
        await _sites.FollowAsync(Guide.Sites, "Move the home site");
        await _sites.RunAsync(
            """
            at_home budapest; put near g1; crash host3
            soon has '^site=geneva home=no .* leader=yes master=yes' near site ls -m; put near g2; same near g1
            start host3; at_home budapest; same far g2; near site home auto; at_home geneva

            fs=$(near fs ls -m | grep host3 | grep -oP ' id=\K\d+'); near file drop /eos/dev/w/large $fs
            near file adjustreplica /eos/dev/w/large
            soon has ' nrep=2 ' near fileinfo -m /eos/dev/w/large; same far large
            link cut; put near h1; same near large; link 200
            soon has 'site=budapest home=no nodes=1 running=1' near site ls -m; soon same far h1; put far h2
            same near h2
            soon has '^health: OK' near health
            """
        );
    }
}
