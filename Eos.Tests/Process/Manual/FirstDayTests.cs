using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests users without Unix accounts on three machines with TLS. Each test has its own users.</summary>
public sealed class FirstDayTests(SiteNetwork site) : IClassFixture<SiteNetwork>
{
    [SiteFact("aws", "chromium", "node")]
    public async Task Three_users_can_use_five_interfaces_until_they_are_disabled()
    {
        Assert.InRange(site.TypedLines, 1, 15);
        foreach (var user in site.Links.Keys)
            await site.FollowAsync(Guide.FirstDay, "Work as a user", user);
        await site.RunAsync(
            """
            has hourly=24 "$(admin snapshot ls -m)"
            for pair in ann:bob bob:cem cem:ann; do
              u=${pair%:*} other=${pair#*:}; H=/eos/dev/home/$u O=/eos/dev/home/$other
              has " $u " "$(as $u eos ls -l $H)"
              is "notes of $u" "$(as $u cat eos/home/notes.txt)"
              as $u cp notes.txt eos/home/mounted.txt
              is "notes of $u" "$(dav $u /my/home/mounted.txt)"
              s3 $u s3api create-bucket --bucket of-$u
              s3 $u s3 cp home/$u/notes.txt s3://of-$u/notes.txt
              browse open:https://host1:8443/console/ type:user=$u "type:password=$u's password" \
                'click:Log in with password' click:mounted.txt "see:notes of $u" \
                "open:https://host1:8443/console/#files?path=$O" 'see:no permission'
              fails denied as $u eos cat $O/notes.txt
              fails 403 dav $u $O/notes.txt
              fails 'without a login' web -L https://host1:8443$H/notes.txt
              fails 401 web https://host1:8444$H/notes.txt
            done
            fails 403 s3 bob s3api head-object --bucket of-ann --key notes.txt
            as bob sh -c 'mkdir all; eos mount all'
            fails denied as bob cat all/dev/home/ann/notes.txt

            T=/eos/dev/teams/physics
            as ann eos cp notes.txt $T/shared
            as bob sh -c 'echo more >>all/dev/teams/physics/shared'
            has ' physics ' "$(as ann eos ls -l $T)"
            fails denied as cem eos cat $T/shared
            browse open:https://host2:8443/console/ type:user=ann "type:password=ann's password" \
              'click:Log in with password' see:notes.txt 'run:on host1 eos user disable ann' 'see:Log in with password' \
              type:user=ann "type:password=ann's password" 'click:Log in with password' see:disabled
            admin user enable ann
            soon as ann cat eos/home/notes.txt
            """
        );
        await site.FollowAsync(Guide.FirstDay, "Lock a user out");
        await site.RunAsync(
            """
            soon refused disabled as ann eos ls /eos/dev/home/ann
            soon refused disabled dav ann /eos/dev/home/ann/notes.txt
            soon refused 403 s3 ann s3api head-object --bucket of-ann --key notes.txt
            soon refused notes.txt as ann cat eos/home/notes.txt
            is 'notes of bob' "$(as bob cat eos/home/notes.txt)"
            """
        );
    }

    [SiteFact("curl")]
    public Task The_top_folder_has_the_home_teams_and_shares_by_mount_and_WebDAV() =>
        site.RunAsync(
            """
            enroll kim; enroll leo; K=/eos/dev/home/kim/way; echo text >text
            as leo sh -ec 'mkdir my all; eos mount my --my; eos mount all'
            fails combined as leo eos mount my --my --path /eos
            is 'home shared teams' "$(echo $(as leo ls my))"
            admin team add optics kim leo
            as kim eos mkdir -p $K/project/inner; as kim eos cp /mnt/text $K/single
            for name in project project/inner single; do as kim eos share add $K/$name --with leo --write; done
            soon as leo test -f my/shared/kim/single
            is 'inner project single' "$(echo $(as leo ls my/shared/kim))"
            is ../../shared/kim/project/inner "$(as leo readlink my/shared/kim/inner)"

            as leo sh -ec 'cd my; echo a >home/a; cp home/a shared/kim/inner/; mv home/a teams/optics/'
            as leo sh -ec 'echo b >my/shared/kim/single; echo c >>my/shared/kim/single'
            is 'b c' "$(echo $(dav kim /my/home/way/single))"
            is a "$(dav kim /my/teams/optics/a)"
            is a "$(dav leo /my/shared/kim/inner/a)"
            as leo mkdir -p /mnt/home/leo/all${K#/eos}/project/x/y
            fails denied as leo ls all${K#/eos}
            fails denied as leo mkdir my/new
            fails denied as leo mv my/teams/optics/a my/teams/
            fails denied as leo mv my/shared/kim/project my/home/

            P=/my/shared/kim/project
            members() { echo $(dav leo $1 -X PROPFIND -H 'Depth: 1' | grep -oP '(?<=href>)/[^<]*'); }
            is '/my/ /my/home/ /my/shared/ /my/teams/' "$(members /my)"
            is "/my/shared/kim/ /my/shared/kim/inner/ $P/ /my/shared/kim/single" "$(members /my/shared/kim/)"
            is "$P/ $P/inner/ $P/x/" "$(members $P)"
            is optics/ "$(dav leo /my/teams/)"
            dav leo /my/home/b -T text
            dav leo /my/home/b -X MOVE -H "Destination: $P/b"
            lock=$(dav leo $P/b -X LOCK -d '<lockinfo xmlns="DAV:"><lockscope><exclusive/></lockscope></lockinfo>')
            has ">$P/b<" "$lock"; grep -qP 'Second-\d{1,3}<' <<<"$lock"
            dav leo $P/b -T text -H "If: <$P/b> (<$(grep -o 'opaquelocktoken:[^<]*' <<<"$lock")>)"
            fails 403 dav leo $P -X DELETE
            fails 403 dav leo /my/teams/optics/a -X MOVE -H 'Destination: /my/home'
            fails 403 dav leo /my/new -T text
            fails 405 dav leo $P -X MKCOL
            fails 401 web https://host1:8444/my/

            as kim eos cp /mnt/text $K/é; as kim eos share add $K/é --with leo
            soon dav leo /my/shared/kim/e%CC%81; as leo eos share leave $K/é
            as leo eos share leave $K/project
            soon refused 404 dav leo $P/b
            soon as leo sh -c '[ "$(echo $(ls my/shared/kim))" = "inner single" ]'
            soon as leo cat my/shared/kim/inner/a
            """
        );

    [SiteFact("flock", "pgrep")]
    public Task The_top_folder_works_like_a_mounted_home() =>
        site.RunAsync(". repository/Eos.Tests/Support/Site/top-folder.sh");

    [SiteFact("setfacl")]
    public Task The_mode_and_ACL_of_a_file_are_enforced_by_every_protocol() =>
        site.RunAsync(
            """
            enroll dan; enroll eve; admin team add lab dan eve; T=/eos/dev/teams/lab
            as dan sh -ec "mkdir m; eos mount m --path $T; echo secret >m/private; chmod 600 m/private"
            as dan sh -ec "mkdir -m 700 m/closed; echo secret >m/closed/f"
            fails denied as eve eos cat $T/private
            fails 403 dav eve $T/private
            echo other >other; fails 403 dav eve $T/private -T other
            as dan setfacl -m "u:$(admin user show eve -m | sed 's/.* uid=\([0-9]*\).*/\1/'):r" m/private
            is secret "$(dav eve $T/private)"
            fails 403 dav eve $T/private -T other
            as dan setfacl -b m/private; as dan chmod 600 m/private

            as dan sh -ec 'mkdir all; eos mount all; cd all/dev; echo text >home/dan/paper; ln home/dan/paper teams/lab/paper'
            is text "$(dav eve $T/paper)"
            fails 403 dav eve $T/paper -T other
            as dan chmod 600 m/paper
            fails 403 dav eve $T/paper

            fails permission as eve eos mv $T/closed /eos/dev/home/eve/
            admin attr set sys.versioning=5 $T
            for text in first second; do echo $text | as dan eos cp - $T/history; done
            as dan eos chmod 600 $T/history
            echo third | as eve eos cp - $T/mine; as eve eos mv $T/mine $T/history
            versions=$(admin ls "$T/.sys.v#.history"); is 2 "$(wc -w <<<"$versions")"
            for version in $versions; do fails denied as eve eos cat "$T/.sys.v#.history/$version"; done
            admin team add former; admin team rm former; fails --reuse-name admin team add former --directory $T/new

            admin mkdir /eos/dev/plain; admin attr rm sys.permissions /eos/dev/plain; admin chmod 777 /eos/dev/plain
            as dan eos cp $T/private /eos/dev/plain/copied
            as dan eos cp -r $T/closed /eos/dev/plain/
            dav dan $T/private -X COPY -H 'Destination: https://host3:8444/eos/dev/plain/by-dav'
            as dan eos mv $T/private /eos/dev/plain/moved
            for name in copied closed/f by-dav moved; do
              is secret "$(dav dan /eos/dev/plain/$name)"
              fails 403 dav eve /eos/dev/plain/$name
            done
            as dan eos cp -r /eos/dev/plain/ down/
            is '700 600' "$(echo $(stat -c %a home/dan/down/{closed,moved}))"

            as dan eos cp /mnt/other /eos/dev/plain/loose; as dan eos chmod 600 /eos/dev/plain/loose
            fails 403 dav eve /eos/dev/plain/loose

            # An earlier release left such a file without a mark.
            admin attr rm sys.permissions /eos/dev/plain/loose
            is other "$(dav eve /eos/dev/plain/loose)"
            has 'loses read' "$(admin permissions posix --dry-run /eos/dev/plain)"
            fails --yes admin permissions posix /eos/dev/plain
            admin permissions posix --yes /eos/dev/plain
            soon refused 403 dav eve /eos/dev/plain/loose
            """
        );

    [SiteFact("aws", "mc")]
    public Task Credentials_are_limited_listed_and_revoked() =>
        site.RunAsync(
            """
            enroll fay --quota 1M; H=/eos/dev/home/fay
            head -c 2000000 /dev/zero >large; fails quota as fay eos cp /mnt/large $H/large
            echo text >text; as fay eos cp /mnt/text $H/gone; as fay eos rm $H/gone
            has $H/gone "$(as fay eos recycle ls | grep ' fay  *fay ')"
            has 'Owner: fay Group: fay' "$(as fay eos fileinfo $H)"
            s3 fay s3api create-bucket --bucket limited
            s3 fay s3api put-object --bucket limited --key in/a --body text --storage-class STANDARD_IA
            s3 fay s3api put-object --bucket limited --key out --body text
            mkdir -p home/app; as fay eos s3 key add --bucket limited --prefix in/ --read-only --expires 1d >home/app/s3.env
            is text "$(s3 app s3 cp s3://limited/in/a -)"
            fails 403 s3 app s3api head-object --bucket limited --key out
            fails AccessDenied s3 app s3api put-object --bucket limited --key in/b --body text

            . home/fay/s3.env
            export SSL_CERT_FILE=/mnt/ca.pem MC_HOST_eos=https://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@host1:8445
            mc ready eos; has 's3 public on' "$(mc anonymous set download eos/limited/in 2>&1 || true)"
            admin s3 public on; soon mc anonymous set download eos/limited/in
            has download "$(mc anonymous get eos/limited/in)"
            soon web https://host1:8445/limited/in/a
            fails 403 web https://host1:8445/limited/out
            admin s3 public off; admin vid anonymous on; trap 'admin vid anonymous off' EXIT

            token=$(as fay eos token --path $H/ --tree --expires 30d)
            is 6 "$(as fay eos user credentials -m | wc -l)"
            web -H "Authorization: Bearer $token" https://host1:8443$H/
            admin config save with-password
            admin user revoke fay --id "$(admin user credentials fay -m | grep -o 'password:[0-9a-f]*')"
            admin config load with-password
            fails 401 dav fay $H/
            admin user revoke fay --all
            soon refused revoked web -H "Authorization: Bearer $token" https://host1:8443$H/
            soon refused 403 s3 app s3api head-object --bucket limited --key in/a
            fails 401 dav fay $H/
            fails login as fay eos ls $H
            link=$(admin user invite fay)
            echo 'another password' | as fay eos login "$link"
            fails used as fay sh -c "echo 'a third password' | eos login '$link'"
            fails fingerprint as fay eos login "${link%ca=*}ca=00"
            as fay eos logout
            fails wrong as fay sh -c "echo 'a third password' | eos login '$link' --user fay"
            """
        );

    [SiteFact("oidc-node", "chromium")]
    public Task Single_sign_on_works_for_the_console_and_the_command_line() =>
        site.RunAsync(
            """
            on host1 oidc-node repository/Eos.Tests/Support/Site/provider.js >provider.log 2>&1 &
            soon on host1 curl -f http://localhost:9400/.well-known/openid-configuration
            link=$(admin user add gil --email gil@example.org)
            admin user add hal --email unverified@example.org
            sign_on() { on host1 browse "open:$1" "click:$2" type:login=$3 type:password=any click:Sign-in see:Authorize click:Continue "see:$4"; }
            sign_on https://host1:8443/console/ 'Single sign-on' gil /gil
            sign_on https://host1:8443/console/ 'Single sign-on' unverified 'ask for an invitation'
            sign_on "$(admin user invite hal | sed 's/host./host1/')" 'Single sign-on' harold /hal

            on host1 as gil eos login "https://host1:8443/#ca=${link#*ca=}" 2>device & login=$!
            soon grep -q '^Open' device
            sign_on "$(cut -d' ' -f2 device)" Continue gil 'Success'
            wait $login
            has /eos/dev/home/gil "$(as gil eos user show)"
            """
        );

    [SiteFact("nginx", "aws", "chromium")]
    public Task Every_HTTP_interface_works_behind_nginx() =>
        site.RunAsync(
            """
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=proxy -addext subjectAltName=DNS:proxy -keyout proxy.key -out proxy.pem
            {
              echo 'user root; pid /mnt/nginx.pid; error_log /mnt/nginx.log; events {} http { access_log off;'
              for kind in client_body proxy fastcgi uwsgi scgi; do echo "${kind}_temp_path /mnt/nginx-$kind;"; done
              echo 'ssl_certificate /mnt/proxy.pem; ssl_certificate_key /mnt/proxy.key; proxy_bind 10.9.0.253;'
              sed -n '/^    client_max_body_size/,/^$/p' repository/docs/reference/network.md
              echo '}'
            } >nginx.conf
            nginx -e /mnt/nginx.log -c /mnt/nginx.conf
            enroll ida; H=/eos/dev/home/ida
            export CA=/mnt/proxy.pem S3=https://proxy:8445 DAV=https://proxy:8444
            web() { curl -sS --fail-with-body --cacert $CA "$@"; }
            head -c 3000000 /dev/urandom >random
            # the nodes are out of the clients' reach
            ip rule add from 10.9.0.253 lookup main pref 10; ip rule add to 10.9.0.0/29 prohibit pref 11
            trap 'ip rule del pref 10; ip rule del pref 11' EXIT

            dav ida $H/dav -T random
            dav ida $H/dav -X MOVE -H "Destination: $DAV$H/moved"
            DAV=https://proxy dav ida $H/moved | cmp - random
            DAV=https://proxy dav ida $H/http -T random
            s3 ida s3api create-bucket --bucket proxied
            s3 ida s3 cp random s3://proxied/random
            web "$(s3 ida s3 presign s3://proxied/random)" | cmp - random
            browse open:https://proxy/console/ type:user=ida "type:password=ida's password" \
              'click:Log in with password' click:moved 'see:no preview'
            export SSL_CERT_FILE=$CA
            echo "ida's password" | as ida eos login https://proxy:443 --user ida
            as ida eos cp /mnt/random $H/command; as ida eos cat $H/moved | cmp - random
            as ida sh -ec 'mkdir m; eos mount m; echo more >>m/dev/home/ida/command'
            is more "$(as ida tail -c 5 m/dev/home/ida/command)"; as ida eos umount m
            tunnel() {
              web -H 'Connection: upgrade' -H 'Upgrade: websocket' -H 'Sec-WebSocket-Version: 13' \
                -H "Sec-WebSocket-Key: $(head -c 16 random | base64)" "$@"
            }
            fails 'not a data port' tunnel https://proxy/client?data=host1:2552
            CA=/mnt/ca.pem fails 'trusted proxy' tunnel --interface 10.9.0.253 https://host1:8443/client?data=host1:8001
            """
        );

    [SiteFact("aws")]
    public Task The_container_entry_point_sets_up_a_user_a_key_and_buckets() =>
        site.RunAsync(
            """
            mkdir -p home/box; printf 'AWS_ACCESS_KEY_ID=first-key\nAWS_SECRET_ACCESS_KEY=the-secret-of-the-first-key\n' >home/box/s3.env
            echo 'a long password' >box/password
            on box mkdir /run/eos
            start() {
              EOS_ADMIN_USER=boss EOS_ADMIN_PASSWORD_FILE=/mnt/box/password EOS_PUBLIC_URL=https://box:8443 \
                EOS_S3_ACCESS_KEY=first-key EOS_S3_SECRET_KEY=the-secret-of-the-first-key EOS_S3_BUCKETS=logs,photos \
                on box repository/deploy/container-entrypoint --bind 0.0.0.0 >box/log 2>&1 & node=$!
            }
            start
            trap 'kill $node; wait $node' EXIT
            soon grep -q 'boss is set up' box/log
            curl -fsS -o box/ca.pem http://box:8000/ca.pem
            export S3=https://box:8445 CA=/mnt/box/ca.pem
            has photos "$(s3 box s3 ls)"
            s3 box s3 cp box/password s3://logs/first
            fails 403 curl -fsSk $S3/logs/first
            on box as boss eos login http://localhost:8000 --user boss <box/password
            on box as boss eos user add second
            root() { on box eos --socket /run/eos/socket "$@"; }
            fails 'error: 40' curl -fsSk https://box:8443/eos/dev/

            # A new volume has no record of the setup.
            root s3 key rm first-key
            soon on box test -s /var/lib/eos/container-set-up
            kill $node; wait $node
            on box rm /var/lib/eos/container-set-up
            start
            soon on box test -s /var/lib/eos/container-set-up
            lacks first-key root s3 key ls
            """
        );

    [SiteFact("curl")]
    public Task A_localhost_node_can_move_to_an_IPv6_address_and_behind_NAT_and_survives_SIGHUP() =>
        site.RunAsync(
            """
            start() { on box eos server --data /srv/tried --no-token --set eos.raft.timeouts=relaxed "$@" >>box/log 2>&1 & node=$!; }
            stop() { kill $node; wait $node; }
            tried() { on box eos --socket /srv/tried/socket "$@"; }
            rename() { on box eos restore /srv/tried/qdb/main --data /srv/tried --cluster "$2" --host "$1"; }
            start; echo kept >kept; soon tried cp kept /eos/dev/kept
            tried vid anonymous on; tried network plain on; stop
            fails 'eos restore' on box eos server --data /srv/tried --host fd00::4

            on box ip addr add fd00::4/128 dev lo
            rename fd00::4 second; start
            soon on box curl -fsL 'http://[fd00::4]:8000/eos/dev/kept'
            kill -HUP $node
            is kept "$(tried cat /eos/dev/kept)"
            stop

            rename 10.8.0.4 third; start; trap 'kill $node; wait $node' EXIT
            soon curl -fsI http://box:8002/eos/dev/kept
            has 10.8.0.4:2552 "$(tried qdb ls)"
            """
        );
}
