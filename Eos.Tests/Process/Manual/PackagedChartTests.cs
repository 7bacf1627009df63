namespace Eos.Tests.Processes;

/// <summary>Installs the chart on a real API server with its controllers and scheduler. No pod runs.</summary>
[Collection(PackagesCollection.Name)]
public sealed class PackagedChartTests : IAsyncLifetime
{
    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("helm", "jq")]
    public Task A_new_release_is_restricted_keeps_its_voters_apart_and_grows() =>
        RunAsync(
            """
            kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
            fails PodSecurity kubectl run unrestricted --image=eos
            add_machine m1; add_machine m2
            helm install eos $chart --set service.type=LoadBalancer
            is '8443 8444 8445' "$(ports_of eos)"
            soon placed eos 'm1 m2 nowhere'
            helm install trial $chart --set separateVoters=false --set 'nodeSelector.kubernetes\.io/hostname=m1'
            soon placed trial 'm1 m1 m1'

            add_machine m3; soon placed eos 'm1 m2 m3'
            before=$(volumes_and_keys)
            helm upgrade eos $chart --reuse-values --set image=eos:next
            replace_pods; soon placed eos 'm1 m2 m3'
            is '8443 8444 8445' "$(ports_of eos)"; lacks automatic settings_of eos
            is eos:next "$(kubectl get pod eos-0 -o 'jsonpath={.spec.containers[0].image}')"
            has requiredDuringScheduling "$(kubectl get pod eos-0 -o 'jsonpath={.spec.affinity.podAntiAffinity}')"

            for n in 0 1 2; do
              kubectl patch pvc data-eos-$n -p '{"spec":{"resources":{"requests":{"storage":"200Gi"}}}}'
            done
            kubectl delete statefulset eos --cascade=orphan
            kubectl label node m3 pool=disks
            helm upgrade eos $chart --reuse-values --set storage.size=200Gi \
              --set diskPods.count=2,diskPods.storage.size=50Gi,diskPods.nodeSelector.pool=disks
            soon placed eos-disks 'm3 m3'; soon placed eos 'm1 m2 m3'
            is "$before" "$(volumes_and_keys)"
            """
        );

    [SiteFact("helm", "jq", "git")]
    public Task A_release_of_0_5_0_on_one_machine_upgrades_with_its_placement_values_and_volumes() =>
        RunAsync(
            """
            git -c 'safe.directory=*' -C repository archive -o /mnt/old.tar a867825 deploy/helm; tar -xf old.tar
            add_machine m1
            helm install eos deploy/helm/eos --set admin=boss,storage.size=20Gi,storage.className=local
            soon placed eos 'm1 m1 m1'
            before=$(volumes_and_keys)

            add_machine m2; add_machine m3
            kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
            for mode in reuse reset-then-reuse; do
              helm upgrade eos $chart --$mode-values --set image=eos:$mode
              replace_pods; soon placed eos 'm1 m1 m1'
              pod=$(kubectl get pod eos-0 -o yaml)
              has "image: eos:$mode" "$pod"; has 'value: boss' "$pod"
              is "$before" "$(volumes_and_keys)"
            done
            """
        );

    [SiteFact("helm", "git")]
    public Task A_release_of_0_8_0_keeps_its_ports_and_encrypted_contents_and_publishes_no_further_plain_port() =>
        RunAsync(
            """
            git -c 'safe.directory=*' -C repository archive -o /mnt/old.tar af2fd35 deploy/helm; tar -xf old.tar
            helm install open deploy/helm/eos --set service.type=LoadBalancer
            helm install inner deploy/helm/eos
            before=$(ports_of open); has 8003 "$before"

            for mode in reuse reset; do
              helm upgrade open $chart --$mode-values --set service.type=LoadBalancer
              is "$before" "$(ports_of open)"
              helm upgrade inner $chart --$mode-values --set service.type=LoadBalancer
              is '8443 8444 8445' "$(ports_of inner)"
              for release in open inner; do has 'ssl.automatic = true' "$(settings_of $release)"; done
            done
            """
        );

    private async Task RunAsync(string lines)
    {
        var tools = await ReleaseTests.RunAsync(".ci/package-tools");
        await _site.RunAsync(
            $"""
            PATH='{tools}/conda/bin':$PATH chart=/mnt/repository/deploy/helm/eos
            . repository/Eos.Tests/Support/Site/kubernetes.sh; start_kubernetes
            {lines}
            """
        );
    }
}
