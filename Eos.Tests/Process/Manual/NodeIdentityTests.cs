using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Follows the guides that change the certificates and names of the first-day instance's nodes.</summary>
public sealed class NodeIdentityTests : IAsyncLifetime
{
    private const string Healthy = """
        healthy() { [[ $(admin health) = 'health: OK'* ]]; }
        soon healthy
        """;

    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.InitializeAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("curl", "openssl")]
    public async Task Users_keep_their_logins_when_the_nodes_get_and_renew_the_certificate_of_an_institute()
    {
        await _site.RunAsync(
            """
            enroll dan; echo text >text; as dan eos cp /mnt/text /eos/dev/home/dan/before
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=Institute -keyout institute.key -out institute.pem
            openssl req -newkey rsa:2048 -nodes -subj /CN=host1 -keyout host.key -out host.csr
            for serial in 1 2; do
              openssl x509 -req -in host.csr -CA institute.pem -CAkey institute.key -set_serial $serial -days 365 \
                -extfile <(echo subjectAltName=DNS:host1,DNS:host2,DNS:host3) | cat - host.key >tls$serial.pem
            done
            admin user add fay >invitation; has ca= "$(cat invitation)"
            mkdir -p /etc/eos
            for host in host1 host2 host3; do on $host mount --bind /mnt/$host /etc/eos; done
            """
        );

        await _site.FollowAsync(Guide.Certificate, "Install it", lines => $"""
                cp tls1.pem tls.pem
                for host in host1 host2 host3; do
                  on $host bash -e {lines}
                  soon curl -fs --cacert institute.pem https://$host:8445/minio/health/ready
                  {Healthy}
                done
                export SSL_CERT_FILE=/mnt/institute.pem
                as dan eos cp /mnt/text /eos/dev/home/dan/after
                is text "$(as dan eos cat /eos/dev/home/dan/before)"
                cp institute.pem ca.pem
                is text "$(dav dan /my/home/after)"
                enroll eve
                echo "fay's password" | as fay eos login "$(cat invitation)"
                """);
        await _site.FollowAsync(Guide.Certificate, "Renew it", lines => $$"""
                cp tls2.pem tls.pem; on host2 bash -e {{lines}}
                serial() { openssl s_client -connect host2:8444 </dev/null | openssl x509 -noout -serial; }
                renewed() { [ "$(serial)" = serial=02 ]; }
                soon renewed
                """);
    }

    [SiteFact("curl")]
    public async Task A_renamed_node_keeps_its_filesystem_and_votes_again()
    {
        await _site.RunAsync(
            """
            enroll dan; mkdir files; for n in {1..12}; do echo $n >files/$n; done
            as dan eos cp -r /mnt/files/ /eos/dev/home/dan/files/
            for hosts in etc/hosts host{1,2,3}/hosts; do echo '10.9.0.3 host5' >>$hosts; done
            admin fs ls -m | grep -oP '\buuid=\S+' | sort >uuids
            """
        );

        await _site.FollowAsync(Guide.Grow, "Rename a node");
        await _site.RunAsync(
            """
            offline() { [[ $(admin fs ls -m) = *stat.active=offline* ]]; }
            soon offline
            """
        );
        await _site.FollowAsync(Guide.Grow, "Join under the new name");

        await _site.RunAsync(
            $$"""
            votes() { [[ $(admin qdb ls -m | grep host5) = *role=voter* ]]; }
            soon votes
            {{Healthy}}
            has host5 "$(admin fs ls -m)"
            is "$(cat uuids)" "$(admin fs ls -m | grep -oP '\buuid=\S+' | sort)"
            is 7 "$(DAV=https://host5:8444 dav dan /my/home/files/7)"
            as dan eos cp -r /eos/dev/home/dan/files/ copy/; diff -r files home/dan/copy
            """
        );
    }
}
