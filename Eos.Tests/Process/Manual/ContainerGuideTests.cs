using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Follows the containers guide with <c>engine.py</c> as the engine. The laptop publishes the ports, and has the host
/// name <c>proxy</c>.
/// </summary>
public sealed class ContainerGuideTests : IAsyncLifetime
{
    private const string Prelude = """
        docker() { /usr/bin/python3 /mnt/repository/Eos.Tests/Support/Site/engine.py "$@"; }
        hostname() { echo proxy; }
        healthy() { timeout 200 bash -c "$(declare -f docker); docker wait --condition healthy $1"; }
        invitation() { docker logs $1 | grep -o 'https://proxy:8443/console/#invitation=\S*'; }
        log_in() { curl -sS --fail-with-body --json '{"user":"admin","password":"a long password"}' "$@"; }
        export AWS_DEFAULT_REGION=us-east-1 AWS_EC2_METADATA_DISABLED=true AWS_MAX_ATTEMPTS=1
        [ ! -f secret ] || secret=$(cat secret)
        """;

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("aws", "curl", "openssl")]
    public async Task One_node_serves_logins_by_TLS_and_S3_once_it_is_healthy_and_on_any_port()
    {
        await BuildAsync();
        await FollowAsync(Guide.Containers, "Start a node", "echo $secret >secret; healthy eos");
        await FollowAsync(Guide.Containers, "Log in");
        await FollowAsync(Guide.Containers, "Store a file by S3");
        await FollowAsync(
            Guide.Containers,
            "Log in",
            """
            lacks PRIVATE cat ca.pem
            echo 'a long password' | on host2 as ann eos login "$(invitation eos)"
            on host2 as ann eos cat /eos/dev/s3/first/readme | cmp - README.md
            log_in -c jar --cacert ca.pem https://proxy:8443/console/api/session/login
            has '"s3":"https://proxy:8445"' "$(web -b jar https://proxy:8443/console/api/session/clients)"

            # Docker forwards from its bridge, and rootless Podman from the container's own address.
            fails TLS log_in http://box:8000/console/api/session/login
            fails 403 on box curl -fsS http://10.9.0.4:8000/console/api/session/methods
            has '"refusal":""' "$(on box curl -fsS http://127.0.0.1:8000/console/api/session/methods)"
            has posix "$(docker exec eos eos attr ls /eos/dev)"

            kill -STOP "$(cat engine/eos.pid)"; fails unhealthy docker healthcheck run eos
            kill -CONT "$(cat engine/eos.pid)"; healthy eos
            """
        );
        await FollowAsync(Guide.Containers, "Replace the container");
        await FollowAsync(
            Guide.Containers,
            "Use other port numbers",
            """
            healthy eos
            export AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY=$secret
            on host2 aws --ca-bundle ca.pem --endpoint-url https://proxy:9000 s3 cp s3://first/readme - | cmp - README.md

            fingerprint=$(openssl x509 -in ca.pem -outform der | sha256sum | cut -c-64)
            echo 'a long password' | as ann eos login --user admin "https://proxy:9443/#ca=$fingerprint"
            head -c 3000000 /dev/urandom >random; as ann eos cp /mnt/random /eos/dev/home/admin/file
            token=$(as ann eos token --path /eos/dev/home/admin/file --permission rx --expires 1h)
            web -H "Authorization: Bearer $token" https://proxy:9443/eos/dev/home/admin/file | cmp - random
            has https://proxy:9443/ "$(as ann eos share add /eos/dev/home/admin/file --link 2>&1)"

            kill -9 "$(cat engine/eos.pid)"
            grep state=up engine/volumes/eos/node.status; fails unhealthy docker healthcheck run eos
            """
        );
    }

    [SiteFact("aws", "curl", "openssl")]
    public async Task Three_nodes_of_the_compose_file_store_a_file_once_they_are_healthy_and_restart_together()
    {
        await BuildAsync();
        await FollowAsync(
            Guide.Containers,
            "Three nodes with compose",
            """
            curl -fsS -o ca.pem http://localhost:8000/ca.pem
            export AWS_ACCESS_KEY_ID=admin AWS_SECRET_ACCESS_KEY=$EOS_S3_SECRET_KEY AWS_CA_BUNDLE=/mnt/ca.pem
            on box aws --endpoint-url https://proxy:8445 s3 cp README.md s3://first/readme
            echo 'a long password' | as ann eos login "$(invitation node1)"
            as ann eos cat /eos/dev/s3/first/readme | cmp - README.md
            has ' nrep=2 ' "$(docker exec node3 eos fileinfo /eos/dev/s3/first/readme -m)"

            for node in node1 node2 node3; do docker stop -t 60 $node; done
            docker compose -f deploy/compose.yaml up -d --wait
            aws --endpoint-url https://proxy:8445 s3 cp s3://first/readme - | cmp - README.md
            """
        );
    }

    private async Task BuildAsync()
    {
        await _site.RunAsync(
            """
            ln -s repository/deploy repository/README.md .
            ln -s /bin/true eos # The containers run the program of the tests, not a package.
            grep -v -e trusted-proxies -e eos.oidc box/eos.conf >engine.conf
            """
        );
        await FollowAsync(Guide.Containers, "Build the image");
    }

    private Task<string> FollowAsync(string page, string heading, string checks = "") =>
        _site.FollowAsync(page, heading, lines => $"{Prelude}\n. {lines}\n{checks}");
}
