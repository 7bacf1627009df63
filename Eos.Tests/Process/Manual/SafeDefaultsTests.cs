namespace Eos.Tests.Processes;

/// <summary>Starts an instance in each way, with no option, and checks every default of the security page.</summary>
public sealed class SafeDefaultsTests : IAsyncLifetime
{
    private const string Functions = """
        here() { on host1 env EOS_DATA="$(cat data)" "$@"; }
        root() { here eos "$@"; }
        status() { "${@:1:1}" curl -sk -m 30 -o /mnt/body -w '%{http_code}' "${@:2}" || true; }
        signed() { status here --aws-sigv4 aws:amz:us-east-1:s3 -u "key-$1:example-only" \
          -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "${@:3}" "https://localhost:8445$2"; }
        answers() { [ "$("${@:2}")" = "$1" ]; }
        """;

    private const string Prepare = """
        soon root cp /mnt/hosts /eos/dev/file
        root -b --stop-on-error <<'END'
        user add ann bob
        mkdir /eos/dev/project
        chown ann:ann /eos/dev/project
        s3 key add --user ann --id key-ann --secret example-only
        s3 key add --user bob --id key-bob --secret example-only
        END
        root token --path /eos/dev/ --tree --permission rwx --expires 1d --owner ann >token
        root fileinfo /eos/dev/project -m | sed 's/.* uid=\([0-9]*\).*/\1/' >ann
        """;

    /// <summary>The checks of each row. They run on the laptop, which is another machine.</summary>
    private static readonly string[] Rows =
    [
        """
            # The top directory, and the modes of files
            has ' mode=2755 uid=0 ' "$(root fileinfo /eos/dev -m)" # Bit 2000 makes directories inherit attributes.
            echo secret | root -r "$(cat ann)" 0 cp - /eos/dev/project/f
            is secret "$(root -r 5000 5000 cat /eos/dev/project/f)"
            root -r "$(cat ann)" 0 chmod 600 /eos/dev/project/f
            fails errc=13 root -r 5000 5000 cat /eos/dev/project/f
            """,
        """
            # Clients without credentials
            for url in http://localhost:{8000,8002}/eos/dev/file https://localhost:{8443,8444}/eos/dev/file; do
              [[ $(status here -L $url) = 40[13] ]]
              is 200 $(status here -L "$url?authz=$(cat token)"); cmp body hosts
            done
            for url in http://localhost:8003 https://localhost:8445; do is 403 $(status here $url/); done
            fails '' here timeout 60 xrdcp -s root://localhost//eos/dev/file -
            is 200 $(status here http://localhost:8000/health); lacks ann cat body
            """,
        """
            # Links and presigned URLs
            echo linked | root -r ann ann cp - /eos/dev/home/ann/linked
            link=$(root -r ann ann share add /eos/dev/home/ann --link | grep -oP '^https?://[^/]+\K\S+')
            soon answers 200 status here -L "https://localhost:8443$link/linked"; is linked "$(cat body)"

            soon answers 200 signed ann /inbox -X PUT
            is 200 $(signed ann /inbox/own -X PUT -H 'Content-Type: text/plain' --data-binary text)
            url=$(AWS_ACCESS_KEY_ID=key-ann AWS_SECRET_ACCESS_KEY=example-only AWS_EC2_METADATA_DISABLED=true \
              aws --region us-east-1 --endpoint-url https://localhost:8445 s3 presign s3://inbox/own)
            is 200 $(status here "$url"); is 403 $(status here "${url%%\?*}")
            """,
        """
            # TLS
            here curl -fsS http://localhost:8000/ca.pem >ca.pem
            here curl -fsS --cacert /mnt/ca.pem https://localhost:8443/health
            ip=$(on host1 ip -4 -br address show eth0 | grep -oP '[\d.]+(?=/)') # A pod has its own address.
            for port in 8002 8003; do is 000 $(status env http://$ip:$port/); done
            if [ ! -e loopback ]; then
              for page in 8000/{health,metrics,ca.pem} 8001/health; do is 200 $(status env http://$ip:$page); done
              is 403 $(status env "http://$ip:8000/eos/dev/file?authz=$(cat token)")
              is 200 $(status env "https://$ip:8444/eos/dev/file?authz=$(cat token)")
            fi
            """,
        """
            # The Redis port
            has NOAUTH "$(here redis-cli -p 7777 get key)"
            """,
        """
            # Roles
            fails errc=13 root -r 2 2 ls /eos/dev/home/ann
            for ids in '3 3' '5000 4'; do fails errc= root -r $ids chown 5000 /eos/dev/project; done
            root user add chief --admin
            soon root -r chief chief user add carl
            fails errc= root -r ann ann user add dave
            """,
        """
            # Third-party copies
            is 501 $(status here -L -X COPY -H 'Source: http://localhost:8000/ca.pem' \
              -H "Authorization: Bearer $(cat token)" https://localhost:8443/eos/dev/project/copy)
            has 'network copies' "$(cat body)"
            mkdir authorities; cp ca.pem authorities; openssl rehash authorities; export X509_CERT_DIR=/mnt/authorities
            url=root://localhost//eos/dev authz="authz=$(cat token)"
            fails '' here timeout 60 xrdcp -s --tpc only "$url/file?$authz" "$url/project/copy?$authz"
            here timeout 60 xrdcp -s "$url/file?$authz" "$url/project/streamed?$authz"
            """,
        """
            # Copies
            charges_two() { root quota ls -m -p /eos/dev/home/ann/ | grep ' usedbytes=14 usedlogicalbytes=7 '; }
            soon charges_two
            soon root file check /eos/dev/file # One disk can hold only one replica, which is no mismatch.
            has_two() { root fileinfo /eos/dev/file -m | grep -q ' nrep=2 '; }
            [ "$(root fs ls -m | wc -l)" != 1 ] || { mkdir host1/srv/second; root fs add "$(cat node)" /srv/second; }
            soon has_two
            """,
        """
            # Snapshots
            has 'hourly=24 daily=30' "$(root snapshot ls)"
            root snapshot create /eos/dev before
            is 200 $(signed ann /inbox/own -X PUT -H 'Content-Type: text/plain' --data-binary changed)
            is text "$(root cat /eos/dev/s3/inbox/.snap/before/own)"
            echo LINKED | root -r ann ann cp - /eos/dev/home/ann/linked
            is linked "$(root cat /eos/dev/home/ann/.snap/before/linked)"
            for field in allowance=off limit.percent=25; do has " $field" "$(root snapshot ls -m)"; done
            """,
        """
            # Uploads under a bucket's policy
            policy='{"Statement":[{"Effect":"Allow","Principal":{"AWS":"arn:aws:iam:::user/bob"},
              "Action":"s3:PutObject","Resource":"arn:aws:s3:::inbox/*"}]}'
            is 204 $(signed ann '/inbox?policy=' -X PUT -H 'Content-Type: application/json' --data-binary "$policy")
            soon answers 200 signed bob /inbox/sent -X PUT -H 'Content-Type: text/plain' --data-binary text
            is 403 $(signed bob /inbox/sent)
            """,
        """
            # Health has no notice.
            lacks NOTE root health
            """,
    ];

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("aws", "curl", "openssl", "xrdcp", "redis-cli")]
    public Task Eos_up_creates_the_default_instance() =>
        CheckAsync("echo /srv/up >data; echo node1 >node; touch loopback; root up >host1/log 2>&1");

    [SiteFact("aws", "curl", "openssl", "xrdcp", "redis-cli")]
    public Task Eos_server_creates_the_default_instance() =>
        CheckAsync("echo /srv/node >data; echo host1 >node; root server --host host1 >host1/log 2>&1 &");

    [SiteFact("aws", "curl", "openssl", "xrdcp", "redis-cli")]
    public Task The_service_creates_the_default_instance() =>
        CheckAsync(
            """
            echo /var/lib/eos >data; echo host1 >node; cp repository/deploy/eos.conf host1
            on host1 sudo -u eos eos server --init --host host1; on host1 systemctl enable --now eos
            """
        );

    [SiteFact("aws", "curl", "openssl", "xrdcp", "redis-cli")]
    public Task The_image_creates_the_default_instance_and_an_administrator() =>
        CheckAsync(
            """
            echo /var/lib/eos >data; echo eos >node; on host1 mkdir /run/eos
            here repository/deploy/container-entrypoint >host1/log 2>&1 &
            soon grep -q 'admin chooses a password at https://' host1/log
            """
        );

    /// <summary>The values only make the timeouts long enough for three pods on a busy machine.</summary>
    [SiteFact("aws", "curl", "openssl", "xrdcp", "redis-cli", "helm")]
    public Task The_chart_creates_the_default_instance() =>
        CheckAsync(
            """
            echo /var/lib/eos/node >data
            helm template eos repository/deploy/helm/eos --set settings.eos.raft.timeouts=relaxed \
              --set settings.eos.journal.session.duration=15s,settings.eos.formation.isolation=40s \
              --set settings.eos.master.lease=30s >manifests
            /usr/bin/python3 repository/Eos.Tests/Support/Site/pods.py manifests >pods.log 2>&1 &
            soon test -f ready
            """
        );

    private async Task CheckAsync(string start)
    {
        foreach (var script in (string[])[start, Prepare, .. Rows])
            await _site.RunAsync($"{Functions}\n{script}");
    }
}
