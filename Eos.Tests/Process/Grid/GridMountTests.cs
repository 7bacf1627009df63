using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Eos.Tests.Processes;

/// <summary>Tests WLCG tokens and grid proxies with the <c>eos</c> command and on real mounts.</summary>
[Collection(GridSites.Name)]
public sealed class GridMountTests(GridSites grid)
{
    /// <summary>
    /// <c>attach</c> mounts the instance on <c>m</c>, where <c>$A</c> is the VO's directory. <c>as UID</c> runs a
    /// command as a local user, and <c>give UID FILE TEXT</c> replaces one of that user's files. <c>short</c> prints
    /// a token that expires in 20 seconds.
    /// </summary>
    private const string Functions = """
        chmod 755 .; mkdir m; A=m/atlas; PROXY=$X509_USER_PROXY; unset X509_USER_PROXY XDG_RUNTIME_DIR KRB5CCNAME
        export EOS_MGM_URL=${HERE%%/eos/*} SSL_CERT_DIR=$X509_CERT_DIR; top=$PWD
        trap 'set +e; cd $top; cat log >&2; fusermount3 -quz m; fusermount3 -quz own
          for name in *; do [ ! -p $name ] || : <> $name; done # A program that waits for a pipe would hold the test.
          rm -f $SSL_CERT_DIR/list.r0; kill $(jobs -p)' EXIT
        eos() { dotnet $PROGRAM "$@"; }
        root() { eos --socket $SOCKET "$@"; }
        soon() { waited_ms=0; until "$@"; do [ $waited_ms -lt 60000 ]; backoff; done; }
        attach() { dotnet $PROGRAM mount m --path /eos/dev --foreground "$@" 2> log & server=$!; soon mountpoint -q m; }
        as() { setpriv --reuid $1 --regid $1 --clear-groups env "${@:2}"; }
        give() { printf '%s\n' "$3" > next; chown $1 next; chmod 600 next; mv next $2; }
        refused() { if "${@:2}" 2> error; then return 1; fi; cat error >&2; grep -q -- "$1" error; }
        short() { curl -fsS $WEB/short; }
        denied() { refused 'Permission denied' "$@"; }
        """;

    /// <summary>Opens two files, and uses them after the token has expired and again after its renewal.</summary>
    private const string ProgramWithOpenFiles = """
        import os, sys, time
        def is_denied(call):
            try: call()
            except PermissionError: return True
        def pause(state, event): open(f'state/{state}', 'w').close(); open(event).read()
        source = os.open(f'{sys.argv[1]}/large', os.O_RDONLY)
        target = os.open(f'{sys.argv[1]}/written', os.O_WRONLY | os.O_CREAT)
        os.write(target, b'one\n')
        def read(): return os.pread(source, 8, os.fstat(source).st_size - 8)
        def write(): os.pwrite(target, b'two\n', 4); os.fsync(target)
        pause('opened', 'expired')
        assert is_denied(write) and is_denied(read)
        pause('denied', 'renewed')
        while is_denied(write): time.sleep(0.1)
        assert read() == b'2000000\n'
        os.close(target)
        """;

    [FuseFact("gfal-copy", "voms-proxy-fake", "xrdcp", "rclone", KerberosRealm.Server)]
    public Task Each_process_on_a_mount_gets_only_the_scopes_of_its_token() =>
        RunAsync(
            """
            attach --allow-other --own-logins; S=$A/scopes
            all() { as 4001 BEARER_TOKEN=$TOKEN "$@"; }
            all sh -ec "mkdir -p $S/read $S/new; echo secret > $S/f; echo open > $S/read/f; seq 200000 > $S/large"
            [ $(all stat -c %u $S/f) = 2001 ]

            # The same local user fills the caches of the mount and of the kernel before each attempt.
            narrow() { all sh -ec "ls -l $S; cat $S/f $S/f $S/large" > /dev/null; as 4001 BEARER_TOKEN="$@"; }
            [ $(narrow $READ cat $S/read/f) = open ]; [ $(narrow $READ ls $S/read) = f ]
            for token in $READ $CREATE; do
              denied narrow $token cat $S/f; denied narrow $token cat $S/large; denied narrow $token ls $S
              denied narrow $token rm $S/f; denied narrow $token chmod 600 $S/f; denied narrow $token mv $S/f $S/new/
              denied narrow $token sh -c "echo x >> $S/f"; denied narrow $token truncate -s 0 $S/f
            done
            denied narrow $READ touch $S/read/g
            narrow $CREATE sh -ec "echo one > $S/new/f; seq 200000 > $S/new/large"
            denied narrow $CREATE cat $S/new/f; denied narrow $CREATE sh -c "echo two > $S/new/f"
            [ $(all cat $S/new/f) = one ]; all cmp $S/large $S/new/large; [ $(all cat $S/f) = secret ]

            [ $(as 4002 EOSAUTHZ=$READ cat $S/read/f) = open ]; denied as 4002 cat $S/read/f
            denied as 4002 BEARER_TOKEN=$EXPIRED cat $S/read/f; denied as 4002 BEARER_TOKEN=$EXPIRED ls m
            grep 'uid 4002: the token in the environment is not used: .*expired' log; lacks $EXPIRED cat log

            far=${FAR#https://}; far=${far%%/*}; root route link /eos/dev/routed/ $far:${far#*:}
            soon refused 'Object is remote' ls m/routed; root route unlink /eos/dev/routed/
            grep "the instance at $far serves /eos/dev/routed" log
            """,
            ("READ", grid.Issuer.Sign("storage.read:/scopes/read")),
            ("CREATE", grid.Issuer.Sign("storage.create:/scopes/new")),
            ("EXPIRED", grid.Issuer.Sign("storage.read:/", ("exp", 1)))
        );

    [FuseFact("gfal-copy", "voms-proxy-fake", "xrdcp", "rclone", KerberosRealm.Server)]
    public Task A_mount_finds_only_credential_files_of_the_process_and_follows_their_changes() =>
        RunAsync(
            """
            attach --allow-other --own-logins; F=$A/files
            give 4001 proxy "$(cat $PROXY)"; give 4001 token $TOKEN; mkdir run; give 4001 run/bt_u4001 $TOKEN
            as 4001 X509_USER_PROXY=$PWD/proxy sh -ec "mkdir $F; echo proxy > $F/f"
            reads() { [ "$(as "$@" cat $F/f)" = proxy ]; }
            reads 4001 X509_USER_PROXY=proxy; reads 4001 BEARER_TOKEN_FILE=$PWD/token
            reads 4001 XDG_RUNTIME_DIR=$PWD/run; denied as 4001 BEARER_TOKEN=damaged X509_USER_PROXY=$PWD/proxy cat $F/f
            reads 4001 KRB5CCNAME=$PWD/proxy BEARER_TOKEN_FILE=$PWD/token # A useless ticket cache leaves nobody.

            # Files of other users, pipes, and files on the mount itself do not count.
            ln -s $PWD/token link; reads 4001 BEARER_TOKEN_FILE=$PWD/link; mkfifo pipe; chown 4002 pipe
            for name in token link pipe; do denied as 4002 BEARER_TOKEN_FILE=$PWD/$name cat $F/f; done
            denied as 4002 X509_USER_PROXY=$PWD/proxy cat $F/f
            root mkdir /eos/dev/public; root chmod 777 /eos/dev/public; root cp token /eos/dev/public/
            root chown 4001 /eos/dev/public/token; root chmod 644 /eos/dev/public/token; cmp token m/public/token
            denied as 4001 BEARER_TOKEN_FILE=$PWD/m/public/token cat $F/f
            denied as 4001 BEARER_TOKEN_FILE=$PWD/m/public/token touch m/public/beside

            # In another mount namespace, a link leads to that namespace's file, and the default names are its own.
            export -f as; export F; unshare -m bash -ec '
              mount -t tmpfs none run; ln -s $PWD/run/inner run/link; install -o 4002 token run/inner
              as 4002 BEARER_TOKEN_FILE=$PWD/run/link cat $F/f
              cp -p proxy run/; mount --bind m /mnt; mount --bind run /tmp
              mv /tmp/proxy /tmp/x509up_u4001; as 4001 cat /mnt/atlas/files/f
              mv /tmp/inner /tmp/bt_u4002; as 4002 cat /mnt/atlas/files/f'

            # A running process gets each new credential at once.
            give 4001 token $READ; give 4001 second $TOKEN; give 4001 third $READ
            as 4001 BEARER_TOKEN_FILE=$PWD/token sh -ec "
              cat $F/f; if echo x > $F/g; then exit 1; fi
              cat second > token; echo x > $F/g
              cat third > token; if echo y > $F/g; then exit 1; fi"
            """,
            ("READ", grid.Issuer.Sign("storage.read:/"))
        );

    [FuseFact("gfal-copy", "voms-proxy-fake", "voms-proxy-init", "xrdgsiproxy", "rclone", KerberosRealm.Server)]
    public Task Open_files_continue_with_a_renewed_token_or_proxy_also_after_an_upgrade_of_the_mount()
    {
        var revoked = grid.Files.Authority.Sign("Rita");
        grid.Files.Write("revoked", revoked);

        // As in real certificates. xrdgsiproxy copies it into the proxy, where it names the wrong issuer.
        var keyId = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(
            grid.Files.Authority.Own.Certificate,
            includeKeyIdentifier: true,
            includeIssuerAndSerial: false
        );
        grid.Files.Write("rita", grid.Files.Authority.Sign("Rita", keyId));
        return RunAsync(
            """
            root vid set map -https /DC=org/DC=example/CN=Rita vuid:2001 vgid:2000
            attach --allow-other --own-logins
            voms-proxy-init -rfc -valid 0:30 -cert $FILES/revoked.pem -key $FILES/revoked.key -out first >&2
            xrdgsiproxy init -valid 0:30 -cert $FILES/rita.pem -key $FILES/rita.key -out second
            X509_USER_PROXY=second eos whoami | grep 'uid=2001 '
            give 4001 proxy "$(cat first)"; mkfifo -m 666 go-proxy go-token; mkdir -m 777 state
            write() {
              as 4001 $2=$PWD/$1 sh -ec "exec 3> $A/by-$1; echo one >&3; touch state/$1; read _ < go-$1; echo two >&3
                exec 3>&-; cat $A/by-$1 > state/$1"
            }
            write proxy X509_USER_PROXY & by_proxy=$!; soon test -e state/proxy
            SHORT=$(short); give 4001 token $SHORT
            write token BEARER_TOKEN_FILE & by_token=$!; soon test -e state/token

            give 4001 proxy "$(cat second)"; give 4001 token $TOKEN; echo "$LIST" > $SSL_CERT_DIR/list.r0
            worker=$(pgrep -P $server); kill -HUP $server; soon test ! -e /proc/$worker
            give 4002 old "$(cat first)"
            soon denied as 4002 X509_USER_PROXY=$PWD/old ls $A; soon denied as 4002 EOSAUTHZ=$SHORT ls $A
            echo > go-proxy; echo > go-token; wait $by_proxy; wait $by_token
            [ "$(cat state/proxy state/token | xargs)" = 'one two one two' ]
            X509_USER_PROXY=$PROXY XrdSecPROTOCOL=gsi xrdcp $ROOTS/by-token - | cmp - state/token
            """,
            ("LIST", grid.Files.Authority.Revoke(revoked))
        );
    }

    [FuseFact("gfal-copy", "voms-proxy-fake", "xrdcp", "rclone", KerberosRealm.Server)]
    public Task An_expired_token_denies_access_until_it_is_renewed_also_while_a_node_is_down() =>
        RunAsync(
            """
            EOS_MGM_URL=$DOWN,$EOS_MGM_URL; E=$A/expiry; deep=$E/walk$(printf '/%0200d' {1..15})
            attach --allow-other --own-logins; mkdir -m 777 state own; mkfifo -m 666 expired renewed find
            as 4001 BEARER_TOKEN=$TOKEN bash -ec "mkdir -p $deep; touch $deep/{1..300}; seq 2000000 > $E/large"

            # A private mount, a paused search and a program with open files all begin with the same token.
            short > mine; give 4001 token $(cat mine)
            BEARER_TOKEN_FILE=mine dotnet $PROGRAM mount own --path /eos/dev/atlas/expiry --foreground &
            BEARER_TOKEN_FILE=mine eos find -f /eos/dev/atlas/expiry/walk | { read _ < find; cat > found; } & search=$!
            as 4001 BEARER_TOKEN_FILE=$PWD/token python3 -c "$PROGRAM_WITH_OPEN_FILES" $E & program=$!
            soon test -e state/opened; soon mountpoint -q own; echo before > own/private

            soon denied touch own/late; soon denied as 4001 BEARER_TOKEN_FILE=$PWD/token touch $E/late
            echo > expired; soon test -e state/denied
            echo $TOKEN > mine; give 4001 token $TOKEN; echo > renewed; echo > find
            wait $program; wait $search; soon cp own/private own/copy; fusermount3 -u own

            [ $(wc -l < found) = 300 ]; [ $(sort -u found | wc -l) = 300 ]
            [ "$(as 4001 BEARER_TOKEN=$TOKEN cat $E/written $E/copy | xargs)" = 'one two before' ]
            """,
            ("DOWN", $"https://127.0.0.1:{FreePort.Take(1)[0]}"),
            ("PROGRAM_WITH_OPEN_FILES", ProgramWithOpenFiles)
        );

    [FuseFact("gfal-copy", "voms-proxy-fake", "xrdcp", "rclone", KerberosRealm.Server)]
    public Task On_a_trusted_mount_a_discovered_credential_counts_only_if_it_is_preferred()
    {
        grid.Files.Write("mounter", grid.Files.Authority.Sign("mounter"));
        return RunAsync(
            """
            root vid set map -https /DC=org/DC=example/CN=mounter vuid:0 vgid:0
            root mkdir /eos/dev/atlas/trusted; root chmod 777 /eos/dev/atlas/trusted; T=$A/trusted
            refused 'requires --own-logins' eos mount m --grid-logins
            refused 'requires --mgm' eos mount m --own-logins --grid-logins --mgm ${PLAIN%%/eos/*}
            trusted() { X509_USER_CERT=$FILES/mounter.pem X509_USER_KEY=$FILES/mounter.key attach "$@"; }
            creates() { as 2000 "${@:2}" touch $T/f; [ $(stat -c %u $T/f) = $1 ]; rm $T/f; }

            trusted --allow-other --own-logins
            creates 2000 BEARER_TOKEN=$TOKEN; creates 2001 BEARER_TOKEN=$TOKEN EOS_GRID_LOGIN=1
            denied as 2000 EOS_GRID_LOGIN=1 touch $T/f
            fusermount3 -u m; wait $server

            trusted --allow-other --own-logins --grid-logins --cache 0
            as 2000 BEARER_TOKEN=$TOKEN stat $T; denied as 2000 BEARER_TOKEN=$ELSEWHERE stat $T
            creates 2000; creates 2001 BEARER_TOKEN=$TOKEN; denied as 2000 BEARER_TOKEN=$EXPIRED touch $T/f
            """,
            ("ELSEWHERE", grid.Issuer.Sign("storage.read:/elsewhere")),
            ("EXPIRED", grid.Issuer.Sign("storage.modify:/", ("exp", 1)))
        );
    }

    [GridFact]
    public async Task The_eos_command_uses_a_discovered_credential_over_TLS_if_its_caller_would_be_nobody()
    {
        var ticket = await grid.Realm.AddUserAsync("cleo");
        await GridSites.RunCommandAsync(grid.Here, "vid set map -krb5 cleo vuid:2003 vgid:2000");

        await RunAsync(
            """
            D=/eos/dev/atlas/command; echo $CREATE > token; seq 200000 > large; HTTP=${PLAIN%%/eos/*}
            is() { eos whoami 2> error | grep "uid=$1 " || { cat error >&2; false; }; }
            BEARER_TOKEN_FILE=token eos cp -p large $D/f
            BEARER_TOKEN_FILE=token refused 'does not allow' eos cat $D/f
            EOSAUTHZ=$TOKEN eos cat $D/f | cmp - large
            X509_USER_PROXY=$PROXY is 2001; X509_USER_CERT=$PROXY is 2001
            BEARER_TOKEN=$FOREIGN X509_USER_PROXY=$PROXY refused 'is not used: .*audience' eos whoami
            BEARER_TOKEN_FILE=<(echo $CREATE) X509_USER_PROXY=$PROXY refused 'not a regular file' eos whoami
            EOSAUTHZ=$FOREIGN refused audience eos whoami

            BEARER_TOKEN=$TOKEN X509_USER_PROXY=$PROXY EOS_MGM_URL=$HTTP refused 'only to https' eos whoami
            EOSAUTHZ=$TOKEN EOS_MGM_URL=$HTTP refused 'needs --mgm https' eos whoami
            status 403 -H "Authorization: Bearer $TOKEN" -H 'Connection: Upgrade' -H 'Upgrade: websocket' \
              -H 'Sec-WebSocket-Version: 13' -H 'Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==' $HTTP/client
            has 'only over TLS'

            export KRB5CCNAME=$CACHE
            BEARER_TOKEN=$TOKEN is 2003; BEARER_TOKEN=$TOKEN EOS_GRID_LOGIN=1 is 2001
            EOS_GRID_LOGIN=1 BEARER_TOKEN=$FOREIGN refused audience eos whoami
            EOS_GRID_LOGIN=1 refused 'no token or proxy' eos whoami
            """,
            ("CREATE", grid.Issuer.Sign("storage.create:/command")),
            ("FOREIGN", grid.Issuer.Sign("storage.read:/", ("aud", "another site"))),
            ("CACHE", ticket[^1].Item2)
        );
    }

    [GridFact]
    public Task A_token_is_not_used_at_a_node_that_ignores_it()
    {
        // A node of an earlier release accepts the connection, and takes the caller for nobody.
        grid.SecureWeb.Pages["/client"] = async http =>
        {
            var key = $"{http.Request.Headers.SecWebSocketKey}258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
            var hash = CryptographicOperations.HashData(HashAlgorithmName.SHA1, Encoding.ASCII.GetBytes(key));
            http.Response.Headers.SecWebSocketAccept = Convert.ToBase64String(hash);
            http.Response.Headers.Upgrade = "websocket";
            await using var connection = await http.Features.GetRequiredFeature<IHttpUpgradeFeature>().UpgradeAsync();
            await connection.CopyToAsync(Stream.Null);
        };
        return RunAsync(
            """
            export EOSAUTHZ=$TOKEN
            refused 'must be upgraded' eos --mgm $SECURE_WEB whoami
            eos --mgm $SECURE_WEB,$EOS_MGM_URL whoami | grep 'uid=2001 '
            """
        );
    }

    private Task<string> RunAsync(string script, params (string, string?)[] more)
    {
        grid.Web.Pages["/short"] = http =>
        {
            var end = DateTimeOffset.UtcNow.AddSeconds(20).ToUnixTimeSeconds();
            return http.Response.WriteAsync(grid.Issuer.Sign("storage.read:/ storage.modify:/", ("exp", end)));
        };
        return grid.RunAsync(
            $"{Functions}\n{script}",
            [
                ("PROGRAM", Child.PathOf("eos.dll")),
                ("SOCKET", Path.Combine(grid.Here.Data, "socket")),
                ("FILES", grid.Files.Folder.Path),
                .. more,
            ]
        );
    }
}
