using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs the output of <c>helm template</c>. The client reaches only the Service, and no pod by name.</summary>
public sealed class HelmChartTests : IAsyncLifetime
{
    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("helm", "curl")]
    public Task Three_pods_with_an_assigned_uid_serve_an_outside_client_during_a_rolling_update() =>
        RunWithPodsAsync(
            diskPods: 0,
            runAsUser: "platform",
            """
            soon grep -q 'admin is set up' host1/log
            link=$(grep -o 'https://localhost:8443/console/#invitation=\S*' host1/log)
            echo 'a long password' | as ann eos login "$link"
            cp home/ann/.config/eos/ca.pem ca.pem
            for host in host1 host2 host3; do on $host curl -fsS http://localhost:8000/ca.pem | cmp - ca.pem; done
            soon healthy

            H=/eos/dev/home/admin; head -c 2000000 /dev/urandom >random
            as ann eos cp /mnt/random $H/first
            token=$(as ann eos token --path $H/ --tree --permission rwx --expires 1h)
            http() { web -H "Authorization: Bearer $token" "https://localhost:8443$H/$1" "${@:2}"; }
            http first | cmp - random
            fails 'error: 40' web https://localhost:8443/eos/dev/
            for port in 8443 8444; do
              fails 404 on host1 curl -fsS --cacert /mnt/ca.pem https://localhost:$port/metrics
            done
            has eos_ "$(on host1 curl -fsS http://localhost:8000/metrics)"

            touch roll; written=0
            until [ -f rolled ]; do
              kill -0 $kubelet
              http $((++written)) -T random
              sleep 0.5
            done
            for name in $(seq $written); do http $name | cmp - random; done
            as ann eos cat $H/$written | cmp - random
            soon healthy
            """
        );

    [SiteFact("helm")]
    public Task A_pod_with_a_new_volume_votes_again_but_two_empty_pods_wait_for_a_restore() =>
        RunWithPodsAsync(
            diskPods: 1,
            runAsUser: "990",
            """
            three() { [ "$(admin qdb ls | grep -cE '(voter|leader) +up-to-date')" = 3 ]; }
            soon three; soon healthy
            soon grep -q 'admin is set up' host1/log
            for machine in host1 host2 host3 box; do has "k8s::$machine" "$(admin fs ls -m)"; done
            head -c 100000 /dev/urandom >random
            for name in 1 2 3 4 5 6; do admin cp /mnt/random /eos/dev/$name; done

            touch lose; await replaced
            four() { [ "$(admin fs ls -m | grep -c k8s::)" = 4 ]; }
            soon three; soon healthy; soon four
            for name in 1 2 3 4 5 6; do admin cat /eos/dev/$name | cmp - random; done

            admin mkdir /eos/dev/everywhere
            admin attr set default=replica /eos/dev/everywhere; admin attr set sys.forced.nstripes=4 /eos/dev/everywhere
            admin cp /mnt/random /eos/dev/everywhere/file
            touch lose-two; await lost-two
            for machine in host1 host2; do
              soon grep -q 'unreachable or not empty: eos-2' $machine/log
              [ ! -e $machine/lib/eos/node/qdb/main/log.db ]
            done

            echo 'eos.qdb.cluster = dev-2' >settings
            grep -o 'eos restore .*' repository/docs/guides/kubernetes.md >line; mv line restore; await restored
            soon three
            admin ns salvage; admin service release
            admin cat /eos/dev/everywhere/file | cmp - random
            admin cp /mnt/random /eos/dev/after
            """
        );

    [SiteFact("helm")]
    public async Task The_commands_of_the_guide_run_after_the_install_and_again_after_an_upgrade()
    {
        await FollowAsync(Guide.Kubernetes, "Keep users and buckets in a values file");
        await _site.RunAsync(
            """
            has 'helm.sh/hook: post-install,post-upgrade' "$(cat manifests)"
            lacks 'kind: Job' helm template eos repository/deploy/helm/eos
            job=$(helm template eos repository/deploy/helm/eos -s templates/commands.yaml --set commandsSecret=keys)
            has 'secretName: "keys"' "$job"
            lacks app.kubernetes.io/instance sed -n '/^  template:/,$p' <<<"$job"
            sed -n 's/^  commands: //p' manifests | base64 -d >commands

            EOS_SOCKET=/mnt/socket EOS_DATA=/mnt/data on host1 repository/deploy/container-entrypoint --host host1 \
              --config host1/eos.conf >host1/log 2>&1 &
            soon test -s data/keytab
            export EOS_MGM_URL=host1:2552 EOS_KEYTAB=/mnt/data/keytab
            echo 's3 key add --user ann --id analysis --secret 0123456789abcdef' >keys
            for release in install upgrade; do repository/deploy/container-commands commands keys; done
            has results "$(eos ls /eos/dev/s3)"
            has ann "$(eos s3 key ls)"

            printf '%s\n' '# a comment' 'rmdir /eos/dev/none' 'mkdir /eos/dev/later' >wrong
            fails 'line 2 of wrong has failed' repository/deploy/container-commands wrong
            lacks later eos ls /eos/dev
            """
        );
    }

    [SiteFact("helm")]
    public Task Only_new_releases_separate_their_voters_and_wrong_values_are_rejected() =>
        _site.RunAsync(
            """
            render() { helm template eos repository/deploy/helm/eos "$@"; }
            is 1 "$(render --set diskPods.count=2 | grep -c podAntiAffinity)"
            lacks podAntiAffinity render --set separateVoters=false
            lacks podAntiAffinity render --is-upgrade
            has podAntiAffinity "$(render --is-upgrade --set separateVoters=true)"
            rule='affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].topologyKey=zone'
            has '[{"topologyKey":"zone"},{"labelSelector"' "$(render --set "$rule")"

            manifests=$(render --set nodeSelector.pool=a,priorityClassName=high \
              --set diskPods.count=1,diskPods.nodeSelector.disks=b)
            has 'nodeSelector: {"pool":"a"}' "$manifests"
            has 'nodeSelector: {"disks":"b"}' "$manifests"
            for text in 'priorityClassName: "high"' 'drop: [ALL]' RuntimeDefault 'allowPrivilegeEscalation: false'; do
              is 2 "$(grep -cF "$text" <<<"$manifests")"
            done
            has 'name: SITE, value: "geneva"' "$(render --set settings.eos.node.geotag=geneva)"
            is 4 "$(grep -cE '(runAsUser|fsGroup): 990$' <<<"$manifests")"
            has 'runAsUser: 990' "$(render --set runAsUser=null)"
            has 'fsGroup: 1000650000' "$(render --set runAsUser=1000650000)"
            for key in runAsUser: fsGroup:; do lacks $key render --set runAsUser=platform; done
            fails runAsUser render --set runAsUser=0
            fails nodeSelecter render --set nodeSelecter.pool=a
            fails count render --set diskPods.count=-1
            fails size render --set storage.size=100GB
            fails admin render --set admin=Admin
            """
        );

    [SiteFact("helm")]
    public Task Only_an_upgraded_release_requires_TLS_for_contents_on_loopback() =>
        _site.RunAsync(
            """
            settings() { helm template eos repository/deploy/helm/eos "$@" | sed -n 's/^  eos.conf: //p' | base64 -d; }
            lacks automatic settings
            has 'eos.http.ssl.automatic = true' "$(settings --is-upgrade)"
            """
        );

    [SiteFact("helm")]
    public async Task The_guide_uses_values_and_objects_that_the_chart_has()
    {
        await FollowAsync(Guide.Kubernetes, "Install");
        await FollowAsync(Guide.Kubernetes, "Publish the TLS ports");
        await _site.RunAsync("grep 'port: 8443' manifests; lacks 'port: 8003' cat manifests");
        await FollowAsync(Guide.Kubernetes, "Keep users and buckets in a values file");
        await FollowAsync(Guide.Kubernetes, "Give pods a volume in Eos");
        await FollowAsync(Guide.Kubernetes, "Keep the keys current");
        await FollowAsync(Guide.Kubernetes, "Upgrade");
        await FollowAsync(Guide.Kubernetes, "Add disk-only pods");
        await FollowAsync(Guide.Kubernetes, "Enlarge the volumes");
        await _site.RunAsync("grep 500Gi manifests; grep 2Ti manifests");
        await FollowAsync(Guide.Kubernetes, "A volume is lost");
        await FollowAsync(Guide.Kubernetes, "Two voters have lost their volumes");
    }

    [SiteFact]
    public Task The_hooks_repeat_a_rejected_drain_and_only_a_drained_node_waits_for_redundancy() =>
        _site.RunAsync(
            """
            cat >bin/eos <<'END'
            #!/bin/bash
            echo "${*:5}" >>calls
            case "${*:5}" in
              'node drain eos-1') [ "$(grep -c drain calls)" -gt 1 ] ;;
              'node drain eos-2') false ;;
              'health -m') cat health ;;
            esac
            END
            hook() { EOS_DATA=/mnt repository/deploy/container-hook "$@"; }
            report() { echo "type=summary status=WARNING files.lost=1 files.offline=$1 files.degraded=$2 tolerance.nodes=0" >health; }
            report 0 3; hook started eos-1; is 'node resume eos-1' "$(cat calls)"
            rm calls; hook started eos-1; [ ! -e calls ]

            hook stop eos-1 60
            fails degraded=3 hook started eos-1
            has 'node resume eos-1' "$(cat calls)"
            report 2 0; fails offline=2 hook started eos-1
            report 0 0; echo 'type=nodes status=WARNING transient=1' >>health; fails transient hook started eos-1
            : >health; fails '' hook started eos-1
            report 0 0; hook started eos-1
            report 0 3; hook started eos-1

            fails '' hook stop eos-2 1
            hook started eos-2
            is 'node resume eos-2' "$(tail -1 calls)"
            """
        );

    [SiteFact("helm")]
    public Task Values_reach_the_manifests_with_their_types_and_secrets_stay_in_Secrets() =>
        _site.RunAsync(
            """
            cat >values.yaml <<'END'
            imagePullPolicy: Always
            imagePullSecrets: [{ name: registry }]
            commonLabels: { cost-center: 12345678 }
            podLabels: { tier: storage }
            storage: { size: 200000000000 }
            tlsSecret: certificate
            settings: { eos.oidc.client-secret: "hidden<&>", eos.gateway.max-file-size: 50000000000 }
            END
            helm lint --strict --quiet repository/deploy/helm/eos -f values.yaml
            manifests=$(helm template eos repository/deploy/helm/eos -f values.yaml)
            for text in 'imagePullPolicy: Always' '[{"name":"registry"}]' '"tier":"storage"' 'storage: 200000000000'; do
              has "$text" "$manifests"
            done
            is 7 "$(grep -c '"cost-center":"12345678"' <<<"$manifests")"
            has '{ name: EOS_ANONYMOUS, value: "off" }' "$manifests"
            lacks EOS_SNAPSHOTS echo "$manifests"
            open=$(helm template eos repository/deploy/helm/eos --set anonymous=true,snapshots=false)
            has '{ name: EOS_ANONYMOUS, value: "on" }' "$open"
            has '{ name: EOS_SNAPSHOTS, value: "off" }' "$open"
            has 'port: 8003' "$(helm template eos repository/deploy/helm/eos --set service.type=NodePort,service.tlsOnly=false)"
            lacks hidden echo "$manifests"
            settings=$(sed -n 's/^  eos.conf: //p' <<<"$manifests" | base64 -d)
            has 'eos.oidc.client-secret = "hidden<&>"' "$settings"
            has 'eos.gateway.max-file-size = 50000000000' "$settings"
            lacks automatic echo "$settings"
            """
        );

    /// <summary>Runs a section without a cluster: helm only renders, and kubectl checks the names it gets.</summary>
    private Task<string> FollowAsync(string page, string heading) =>
        _site.RunAsync(
            $$"""
            helm() {
              printf '%s\n' "${@:4}" | grep -vx -- --reuse-values >>options
              xargs helm template "$2" "repository/$3" <options >manifests
            }
            kubectl() {
              for name in $(sed 's/ -- .*//' <<<"$*" | grep -oE '\beos(-[a-z]+)*'); do
                grep -qx "  name: $name" manifests
              done
            }
            {{string.Join('\n', Guide.Section(page, heading))}}
            """
        );

    /// <summary>Starts the chart's pods, and runs a script once they are ready.</summary>
    private Task<string> RunWithPodsAsync(int diskPods, string runAsUser, string script) =>
        _site.RunAsync(
            $$"""
            cat >values.yaml <<'END'
            runAsUser: {{runAsUser}}
            service:
              type: LoadBalancer
            diskPods:
              count: {{diskPods}}
            settings:
              eos.raft.presets.default: { election-timeout-min: 3s, election-timeout-max: 4s }
              eos.journal.session.duration: 8s
              eos.services: { tick: 250ms, interval: 1s }
              eos.fst.report-interval: 1s
              eos.formation.isolation: 40s
              eos.master.lease: 30s
              akka.cluster.failure-detector.acceptable-heartbeat-pause: 6s
              eos: { gateway: { max-file-size: 50000000000 } }
            END
            helm template eos repository/deploy/helm/eos -f values.yaml >manifests
            /usr/bin/python3 repository/Eos.Tests/Support/Site/pods.py manifests & kubelet=$!
            await() { until [ -f "$1" ]; do kill -0 $kubelet; backoff; done; }
            healthy() { admin health | grep '^health: OK' >/dev/null || { admin health >&2; return 1; }; }
            await ready
            {{script}}
            """
        );
}
