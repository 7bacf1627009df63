using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs the packages without a container engine, on the machines of <c>site.sh</c>.</summary>
[Collection(PackagesCollection.Name)]
public sealed class PackageTests : IAsyncLifetime
{
    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact("buildah", "jq", "pgrep")]
    public async Task Nodes_from_the_image_store_a_file_with_the_commands_of_the_compose_file()
    {
        await PackageAsync("x64");
        await RunAsync(
            """
            mkdir tmp
            buildah=(env TMPDIR=/mnt/tmp buildah --root /mnt/storage --runroot /mnt/state --storage-driver vfs)
            builder() { on box "${buildah[@]}" "$@"; }
            builder from --name base scratch
            builder add base "$tools/base.tar" /
            builder config --env PATH=/usr/sbin:/usr/bin base
            builder commit --rm base docker.io/library/debian:stable-slim

            "$tools/conda/bin/docker-compose" -f repository/deploy/compose.yaml config --format json >compose.json
            compose() { jq -r ".services.node$1 | $2" /mnt/compose.json; }
            context=$(compose 1 .build.context)
            builder build --isolation chroot --pull-never --format docker -t eos \
              -f "$(cd "$context" && realpath "$(compose 1 .build.dockerfile)")" "$context"
            builder inspect --type image eos >image.json
            image() { jq -r ".Docker.config | $1" image.json; }
            is 1 "$(jq '.Docker.rootfs.diff_ids | length' image.json)"
            check=$(image '.Healthcheck.Test[1]')
            is "$check" "$(compose 1 '.healthcheck.test[1]')"

            mkdir volumes
            for volume in $(jq -r '.volumes | keys[]' compose.json); do install -d -o 990 volumes/$volume; done
            for n in 1 2 3; do builder from --pull-never --name node$n eos; done
            # An engine gives a new volume the owner that its folder has in the image.
            for folder in var/lib/eos run/eos; do is 990 "$(stat -c %u "$(builder mount node1)/$folder")"; done
            for n in 1 2 3; do
              printf '%s\n' 10.9.0.{'1 node1','2 node2','3 node3'} >>host$n/hosts
              on host$n "${buildah[@]}" run --isolation chroot --hostname $(compose $n .hostname) \
                $(compose $n '.environment | to_entries[] | "--env=\(.key)=\(.value)"') \
                $(compose $n '.volumes[] | "--volume=/mnt/volumes/\(.source):\(.target)"') \
                node$n -- $(image '.Entrypoint[]') $(compose $n '.command[]') >host$n/log 2>&1 &
              containers[n]=$!
            done
            first_process() { pgrep -f "^/usr/bin/tini .* --host node$1"; }
            inside() { nsenter -t "$(first_process $1)" -m -n -u -r -w -S 990 -G 990 \
              /usr/bin/env -i $(image '.Env[]') "${@:2}"; }
            for n in 1 2 3; do soon inside $n sh -c "$check"; done
            three() { [ "$(inside 1 eos fs ls -m | grep -c stat.active=online)" = 3 ]; }
            soon three
            soon grep -q 'admin is set up' host1/log

            link=$(grep -o 'https://localhost:8443/console/#invitation=\S*' host1/log)
            echo 'a long password' | on host1 as ann eos login "$link"
            on host1 as ann eos cp /mnt/random /eos/dev/home/admin/file
            inside 3 eos cat /eos/dev/home/admin/file | cmp - random
            has nrep=2 "$(inside 2 eos fileinfo /eos/dev/home/admin/file -m)"
            list() { curl -fsSk https://host1:8443/eos/dev/; }
            fails 403 list
            inside 1 eos vid anonymous on; soon list

            soon test -s volumes/node1/container-set-up
            soon lacks Z ps -o stat= -u 990
            silent find "$(builder mount node1)" -name 'eos_*.deb'
            inside 1 test -x /bin/kill
            kill "$(first_process 3)"; wait ${containers[3]}
            inside 1 eos cat /eos/dev/home/admin/file | cmp - random
            """
        );
    }

    [SiteFact("rpm", "rpmbuild")]
    public async Task The_RPM_installs_and_runs_and_its_removal_keeps_the_data()
    {
        await PackageAsync("x64");
        await RunAsync(
            """
            mkdir base; mount --bind base base
            tar -C base --numeric-owner -xf "$tools/base.tar"; cp hosts base/etc
            mount -t proc proc base/proc
            rpm() { command rpm --root /mnt/base --dbpath /var/lib/rpm "$@"; }
            rpm -i --nodeps $packages/eos-*.rpm
            silent rpm -V --nodeps eos
            is eos-client "$(rpm -q --conflicts eos)"
            is eos-client "$(dpkg-deb --field $packages/eos_*.deb Conflicts)"
            is 'eos 700' "$(chroot base stat -c '%U %a' /var/lib/eos)"

            chroot base install -d -o eos /run/eos
            HOME=/var/lib/eos chroot --userspec=eos:eos base \
              $(sed -n 's/^ExecStart=//p' base/usr/lib/systemd/system/eos.service) >box/log 2>&1 & node=$!
            cp random base
            soon chroot base eos cp /random /eos/dev/file
            chroot base eos cat /eos/dev/file | cmp - random
            kill $node; wait $node

            echo '# changed' >>base/etc/eos/eos.conf
            fails /etc/eos/eos.conf rpm -V --nodeps eos
            rpm -e eos
            test ! -e base/usr/lib/eos; test ! -L base/usr/bin/eos
            test -s base/var/lib/eos/keytab; grep -q '# changed' base/etc/eos/eos.conf.rpmsave
            """
        );
    }

    [SiteFact]
    public async Task The_tarball_runs_a_node_with_TLS_and_users_without_root()
    {
        await PackageAsync("x64");
        await _site.FollowAsync(Guide.Install, "Without root", lines => $$"""
                mkdir -p home/me; cp repository/artifacts/packages/eos-*-linux-x64.tar.gz home/me
                cat - {{lines}} >as-user <<'LINES'
                systemctl() {
                  $(sed -n "s,%h,$HOME,g; s/^ExecStart=//p" ~/.config/systemd/user/eos.service) >log 2>&1 </dev/null &
                }
                loginctl() { :; }
                LINES
                on host1 as me bash -e /mnt/as-user >printed

                echo 'a long password' | as ann eos login "$(grep -o 'https://.*invitation.*' printed)"
                echo text >text; soon as ann eos cp /mnt/text /eos/dev/home/ann/text
                is text "$(as ann eos cat /eos/dev/home/ann/text)"
                is 4242 "$(stat -c %u home/me/eos-data/keytab)"
                """);
    }

    [SiteFact("qemu-aarch64", "rpmbuild")]
    public async Task The_ARM64_package_stores_replicated_and_erasure_coded_files()
    {
        await PackageAsync("arm64");
        await RunAsync(
            """
            is arm64 "$(dpkg-deb --field $packages-arm64/eos_*.deb Architecture)"
            is aarch64 "$(rpm -qp --qf '%{ARCH}' $packages-arm64/eos-*.rpm)"
            mkdir arm; tar -C arm --strip-components 1 -xf $packages-arm64/eos-*-linux-arm64.tar.gz
            for file in arm/lib/eos/{eos,*.so}; do is ' b7' "$(od -An -tx1 -j18 -N1 $file)"; done # ELF's machine

            export DOTNET_EnableWriteXorExecute=0 EOS_SOCKET=/mnt/socket EOS_TIMEOUT=300
            arm=(qemu-aarch64 -cpu cortex-a72 -L "$tools/arm64" /mnt/arm/lib/eos/eos)
            printf '%s\n' 'eos.socket.path = "/mnt/socket"' 'eos.fst.pack-up-to = 0' >>host1/eos.conf
            online() { eos --timeout 20 fs ls -m | grep stat.boot=booted | grep -c stat.active=online || true; }
            await_disks() { until [ "$(online)" = $1 ]; do kill -0 $!; backoff 2000; done; }
            start() {
              # Under qemu, getcwd fails for a working directory from another mount namespace.
              on host1 env -C /mnt "$@" server --data /mnt/data --config /mnt/host1/eos.conf --host host1 \
                $(printf ' --disk /mnt/disk%s' {1..6}) >host1/log 2>&1 &
              node=$!
            }
            start "${arm[@]}"; await_disks 6

            # The second replica needs another node.
            token=$(eos node token)
            EOS_SOCKET=/mnt/socket2 on host2 eos server --data /mnt/data2 --config /mnt/host2/eos.conf \
              --host host2 --roles fst --disk /mnt/disk7 --join "$token" >host2/log 2>&1 &
            await_disks 7

            for layout in replica raid6; do
              [ $layout = replica ] || eos fs config 7 configstatus=ro # so that no stripe moves there
              eos mkdir /eos/dev/$layout; eos attr set default=$layout /eos/dev/$layout
              "${arm[@]}" cp random /eos/dev/$layout/file
              "${arm[@]}" cat /eos/dev/$layout/file | cmp - random
              eos cat /eos/dev/$layout/file | cmp - random
            done
            has ' nrep=2 ' "$(eos fileinfo /eos/dev/replica/file -m)"
            has ' layout=raid6 nstripes=6 ' "$(eos fileinfo /eos/dev/raid6/file -m)"

            # Parity has its own code for each processor. x64 must recover two data stripes from ARM's parity.
            stripes=($(eos fileinfo /eos/dev/raid6/file -m --fullpath | grep -oP 'fullpath=\K\S+'))
            kill $node; wait $node
            rm ${stripes[0]} ${stripes[1]}
            start eos; await_disks 7
            eos cat /eos/dev/raid6/file | cmp - random
            """
        );
    }

    [SiteFact("jq", "unzip")]
    public async Task Packages_have_notices_for_their_libraries_in_the_locked_versions()
    {
        await PackageAsync("x64");
        await RunAsync(
            """
            dpkg-deb -x $packages/eos_*.deb deb; unzip -q $packages/Eos.Tool.*.nupkg -d tool
            for folder in deb/usr/lib/eos tool; do
              jq -r '.libraries | to_entries[] | select(.value.type != "project") | .key | ltrimstr("runtimepack.")' \
                "$(find $folder -name eos.deps.json)" | tr / ' ' | sort >bundled
              grep -q '^Akka ' bundled
              jq -r '.components[] | "\(.name) \(.version)"' $folder/eos.cdx.json | sort >listed
              silent comm -23 bundled listed
              silent comm -23 listed <(sort $folder/THIRD-PARTY-NOTICES.txt)
              jq -r '.dependencies[] | to_entries[] | "\(.key) \(.value.resolved)"' \
                repository/Eos.Program/packages.lock.json | sort >locked
              silent comm -23 <(grep -vF .App.Runtime. bundled) locked
            done

            min=$(grep -oP '<MinRuntime>\K[^<]+' repository/build/Precompile.props)
            for name in NETCore AspNetCore; do
              patch=$(grep -m1 -oP "$name.App.Runtime.linux-x64/\K[0-9.]+" deb/usr/lib/eos/eos.deps.json)
              printf '%s\n' $min $patch | sort -CV
            done
            """
        );
    }

    [SiteFact("systemd-analyze")]
    public Task Systemd_accepts_the_units() =>
        _site.RunAsync(
            """
            mkdir units; cp repository/deploy/*.service units
            sed -i -E 's,=(/usr|%h/.local/opt/eos)/bin/,=/mnt/program/,; s,=/usr/lib/eos/,=/mnt/repository/deploy/,' \
              units/*
            verify() { systemd-analyze verify --man=no --recursive-errors=no "$@"; }
            for unit in units/*; do verify $unit; done

            echo Misspelled=yes >>units/eos.service
            fails Misspelled verify units/eos.service
            """
        );

    [SiteFact("promtool")]
    public Task Prometheus_accepts_the_alert_rules() =>
        _site.RunAsync("promtool check rules --lint-fatal repository/deploy/alerts.yml");

    private static Task<string> PackageAsync(string processor) =>
        ReleaseTests.RunAsync($"./eos package --arch {processor} --if-changed");

    private async Task RunAsync(string lines)
    {
        var tools = await ReleaseTests.RunAsync(".ci/package-tools");
        await _site.RunAsync(
            $"""
            tools='{tools}' packages=/mnt/repository/artifacts/packages; head -c 5000000 /dev/urandom >random
            {lines}
            """
        );
    }
}
