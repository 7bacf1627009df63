namespace Eos.Tests.Processes;

/// <summary>Runs the entry point of the image through first starts that are interrupted or must wait.</summary>
public sealed class ContainerStartTests : IAsyncLifetime
{
    private readonly SiteNetwork _site = new();

    public Task InitializeAsync() => _site.StartMachinesAsync();

    public Task DisposeAsync() => _site.DisposeAsync();

    [SiteFact]
    public Task An_interrupted_key_copy_join_or_disk_registration_goes_on_at_the_next_start() =>
        _site.RunAsync(
            """
            start() {
              EOS_SOCKET=/mnt/$1/socket exec on $1 repository/deploy/container-entrypoint --host $1 --disk /srv/disk \
                --config $1/eos.conf "${@:2}" >$1/log 2>&1
            }
            first() { eos --socket /mnt/host1/socket "$@"; }
            shows() { first "${@:2}" | grep -E "$1"; }

            mkdir -p host{1,2}/srv/disk
            echo "akka.remote.embedded.client-key = \"$(openssl rand -hex 32)\"" >keytab
            install -D -m 600 /dev/null host1/lib/eos/keytab
            EOS_KEYTAB_FILE=/mnt/keytab start host1 &
            soon shows leader qdb ls
            has "$(cat keytab)" "$(cat host1/lib/eos/keytab)"

            (EOS_JOIN_SOCKET=/mnt/host1/socket start host2 --init)
            soon shows 'host2.*candidate' qdb ls
            sed -i 's/"token": "[^"]*"/"token": null/' host2/lib/eos/node.json
            echo reserved >host2/srv/disk/.eosfsuuid
            EOS_JOIN_SOCKET=/mnt/host1/socket start host2 &
            soon shows 'candidate +up-to-date' qdb ls
            soon shows 'uuid=reserved' fs ls -m
            is 2 "$(first fs ls -m | wc -l)"

            kill $!; wait $!
            (EOS_JOIN_SOCKET=/mnt/none start host2 --init)
            fails 'a member of the metadata store already' \
              on host2 eos server --init --data /srv/other --host host2 --join "$(first node token)"
            """
        );

    [SiteFact("curl")]
    public Task Joined_nodes_share_an_authority_and_the_variables_open_a_new_instance_and_leave_out_its_snapshots() =>
        _site.RunAsync(
            """
            grep -v -e trusted-proxies -e eos.oidc box/eos.conf >eos.conf
            start() {
              EOS_SOCKET=/mnt/$1/socket on $1 repository/deploy/container-entrypoint --host $1 --config eos.conf \
                >$1/log 2>&1 &
            }
            EOS_ANONYMOUS=on EOS_SNAPSHOTS=off start host1; EOS_JOIN_SOCKET=/mnt/host1/socket start host2
            for host in host1 host2; do soon on $host repository/deploy/container-health; done

            curl -fsS -o ca.pem http://host1:8000/ca.pem
            web https://host2:8443/health
            second() { eos --socket /mnt/host2/socket "$@"; }
            echo hello | second cp - /eos/dev/hello; second chmod 644 /eos/dev/hello
            for host in host1 host2; do is hello "$(web -L https://$host:8443/eos/dev/hello)"; done
            fails 403 curl -fsSL http://host1:8000/eos/dev/hello
            lacks hourly second snapshot ls
            lacks automatic cat host2/lib/eos/node.json
            """
        );

    [SiteFact]
    public Task Only_the_first_node_of_a_new_instance_adds_the_default_administrator() =>
        _site.RunAsync(
            """
            cat >bin/eos <<'END'
            #!/bin/bash
            [ "$1" != server ] || { mkdir -p $EOS_DATA/qdb; touch $EOS_DATA/keytab; }
            END
            # The entry point writes this marker before it starts the setup.
            sets_up() {
              EOS_DATA=/mnt/$1 repository/deploy/container-entrypoint "${@:2}" >/dev/null 2>&1
              [ -e $1/container-setting-up ] && echo yes || echo no
            }
            is yes "$(sets_up new)"
            is yes "$(sets_up new)"

            mkdir -p old/qdb; touch old/keytab
            is no "$(sets_up old)"
            is yes "$(EOS_ADMIN_USER=boss sets_up old)"
            is no "$(sets_up joined --join eosjoin:token)"
            is no "$(sets_up joined)"
            is no "$(sets_up member --member host1:2552)"
            is no "$(EOS_ADMIN_USER= sets_up without)"
            is no "$(sets_up without)"
            """
        );

    [SiteFact]
    public Task An_existing_instance_gets_no_default_administrator_from_a_volume_that_looks_new() =>
        _site.RunAsync(
            """
            export EOS_DATA=/mnt/data EOS_SOCKET=/mnt/socket
            on box eos server --data $EOS_DATA --set eos.socket.path=$EOS_SOCKET --config box/eos.conf >log 2>&1 &
            soon eos ls /eos/dev
            kill $!; wait $!

            touch data/container-is-first
            on box repository/deploy/container-entrypoint --config box/eos.conf >log 2>&1 &
            soon eos ls /eos/dev
            soon on box repository/deploy/container-health
            lacks admin eos user ls
            """
        );

    [SiteFact]
    public Task A_node_asks_for_its_token_again_while_the_first_node_is_starting() =>
        _site.RunAsync(
            """
            cat >bin/eos <<'END'
            #!/bin/bash
            [ "$1" != server ] || exec cat
            echo >>calls
            [ "$(wc -l <calls)" -gt 1 ] || exit 11
            [ "$2" = first ] || { echo refused >&2; exit 13; }
            echo eosjoin:token
            END
            start() { EOS_DATA=/mnt/data EOS_JOIN_SOCKET=$1 repository/deploy/container-entrypoint; }
            is eosjoin:token "$(start first)"
            fails refused start other
            """
        );

    [SiteFact]
    public Task A_failed_setup_is_repeated_and_the_container_is_unhealthy_until_it_is_done() =>
        _site.RunAsync(
            """
            export EOS_DATA=/mnt/data EOS_SOCKET=/mnt/socket
            mv bin/eos bin/real
            cat >bin/eos <<'END'
            #!/bin/bash
            [[ $* != *'user add'* ]] || [ -f /mnt/allowed ] || exit 5
            exec real "$@"
            END
            chmod 755 bin/eos
            on box repository/deploy/container-entrypoint --config box/eos.conf >log 2>&1 &
            soon grep -q 'setup of admin has failed' log
            curl -fsSk https://box:8443/health
            fails 'not set up' on box repository/deploy/container-health

            touch allowed
            soon on box repository/deploy/container-health
            eos user show admin
            """
        );
}
