using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the change feed of a tree on three nodes, through all of its consumers.</summary>
[Collection(nameof(TreeCopyCollection))]
public sealed class FeedTests(MountedInstance eos)
{
    private const string Functions = """
        export NO_PROXY='*' no_proxy='*'; port() { eos status | grep -oPm1 " $1=\K\S+"; }
        if [[ $(eos tree ls -m) = *'path=/eos/dev '* ]]; then eos tree rm --snapshots /eos/dev; fi # Trees do not nest.
        changes() { eos changes "$@" | grep -v ^cursor | cut -d' ' -f2- | sed "s,$E/t,,g" | paste -sd'|'; }
        now() { eos changes $E/t --since now | cut -d' ' -f2; }
        """;

    private const string S3Functions = $$"""
        {{Functions}}
        key=$(eos s3 key add | grep -oP 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\K\S+' | paste -sd:); s3=$(port s3)
        s3() { curl -sS --aws-sigv4 aws:amz:us-east-1:s3 -u $key -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
            "${@:2}" "$s3/$1"; }
        notify() { s3 "$1?notification=" -X PUT --data-binary \
            "<NotificationConfiguration>$2</NotificationConfiguration>"; }
        """;

    [FuseFact("curl")]
    public Task Each_change_is_returned_once_by_the_command_and_over_HTTP() =>
        eos.RunAsync(
            $$"""
            {{Functions}}
            mkdir -p $A/t/old; fails 'is not in a tree' eos changes $E/t; eos tree add $E/t --feed; start=$(now)
            eos mkdir $E/t/old/d; echo one | eos cp -s - $E/t/old/d/f; echo two | eos cp -s - $E/t/old/d/f
            eos chmod 600 $E/t/old/d/f; eos mv $E/t/old/d/f $E/t/g; eos rmdir $E/t/old/d; eos mv $E/t/old $E/t/new
            all='created /new/d/|created /new/d/f|written /new/d/f|changed /new/d/f|renamed /new/d/f -> /g'
            is "$all|removed /new/d/|renamed /old/ -> /new/" \
                "$(changes $E/t --since $start | sed 's,/old ->,/old/ ->,')"
            is "${all%|*}|removed /new/d/f|removed /new/d/" "$(changes $E/t/new)"

            cursor=$(now); fs=$(eos fileinfo -m $E/t/g | grep -oP 'fsid=\K\d+' | tail -1); flock $A/t/g true
            eos fs config $fs configstatus=drain; drained() { lacks "fsid=$fs " eos fileinfo -m $E/t/g; }
            soon drained
            eos fs config $fs configstatus=rw; is $cursor "$(now)"
            eos changes $E/t --since $cursor --follow > followed & trap "kill $! || true" EXIT
            eos rm $E/t/g; soon grep -q "removed $E/t/g" followed

            token() { eos token --path $1 --tree --permission rx --owner root --expires 1d; }
            get() { curl -sS -H "Authorization: Bearer $(token $1)" -w ' %{http_code}' \
                "$(port http)$E/t?eos.changes=$2"; }
            get $E/t/ $cursor | grep "\"kind\":\"removed\",\"path\":\"$E/t/g\".* 200"
            get $E/t/new/ $cursor | tail -1 | grep 403; get $E/t/ ${cursor%-*}-9999 | tail -1 | grep 410
            fails errc=13 eos -r 4001 4001 changes $E/t; fails 'not a valid cursor' eos changes $E/t --since yesterday
            eos tree rm $E/t; gone() { lacks $E/t eos tree ls; }; soon gone
            eos tree add $E/t; fails errc=116 eos changes $E/t --since $cursor
            """
        );

    [FuseFact]
    public Task Only_the_recycle_bin_moves_entries_across_a_tree_boundary() =>
        eos.RunAsync(
            $$"""
            {{Functions}}
            mkdir -p $A/t/d/e $A/out; echo text > $A/out/f; ln $A/out/f $A/t/d/link
            fails 'has a hard link to a file outside' eos tree add $E/t; rm $A/t/d/link
            gone() { lacks $E/t eos tree ls; }; soon gone; eos tree add $E/t; sleep 1
            fails 'is inside a tree' eos tree add $E/t/d; fails 'is already a tree' eos tree add $E
            fails proc eos tree add /eos
            soon lacks "$E " eos tree ls; fails errc=18 eos mv $E/out/f $E/t/f
            fails cross-device ln $A/out/f $A/t/f
            mv $A/out/f $A/t/f; is text "$(cat $B/t/f)"

            eos recycle config --add-bin $E; cursor=$(now); eos touch $E/t/d/e/f; eos rm -r --no-confirmation $E/t/d
            is 'created /d/e/f|removed /d/' "$(changes $E/t --since $cursor)"; sleep 2; cursor=$(now)
            eos recycle restore "$(eos recycle ls --all -m | grep "$E/t/d" | grep -oPm1 'restore-key=\K\S+')"
            arrived() { changes $E/t --since $cursor | grep 'arrived /d/e/'; }; soon arrived
            cursor=$(now); eos rm $E/t/d/e/f; is 'removed /d/e/f' "$(changes $E/t --since $cursor)"
            """
        );

    [FuseFact("curl")]
    public Task A_mirror_needs_a_valid_source_and_rejects_writes_immediately() =>
        eos.RunAsync(
            $$"""
            {{Functions}}
            mkdir -p $A/t/d; echo text > $A/t/f; eos tree add $E/t; token() { eos token --tree --owner root "$@"; }
            token --path $E/t/ --expires 1d > token; add() { eos mirror add $E/$1 --from http://$(port http) "${@:2}"; }
            fails 'needs an empty directory' add t $E/t --token-file token
            fails 'cannot be followed' add copy $E/t/d --token-file token; add copy $E/t --token-file token
            soon test -s $B/copy/f; fails Read-only bash -c "echo more >> $B/copy/f"
            fails Read-only truncate -s 0 $B/copy/f; fails Read-only touch $B/copy/new; is text "$(cat $B/copy/f)"
            bearer="Authorization: Bearer $(token --path $E/copy/ --permission rwx --expires 1d)"
            status() { curl -sL -o /dev/null -w '%{http_code} ' -H "$bearer" "$@"; }; url=$(port http)$E/copy
            is "403 403 403 " "$(status -T token $url/g; status -X DELETE $url/f; status -X MKCOL $url/e)"

            eos mkdir $E/rules; eos attr set 'sys.acl=u:4005:!r' $E/rules; eos attr link $E/rules $E/t/d
            denies() { eos attr ls $E/copy/d | grep 'u:4005:!r'; }; soon denies

            exec 3>> $A/t/f; echo buffered >&3; sync $A/t/f; eos mirror demote $E/t
            fails Read-only bash -c "echo late >&3 && sync $A/t/f"; exec 3>&-; eos mirror promote $E/copy
            is "text buffered" "$(xargs < $B/copy/f)"; eos mirror rm $E/copy
            """
        );

    [FuseFact("curl")]
    public Task A_mirror_does_not_widen_access_through_a_hard_link_and_a_failover_loses_no_version() =>
        eos.RunAsync(
            $$"""
            {{Functions}}
            key=$(eos s3 key add | grep -oP 'AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY)=\K\S+' | paste -sd:); s3=$(port s3)
            s3() { curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 -u $key -H x-amz-content-sha256:UNSIGNED-PAYLOAD \
                "${@:2}" "$s3/$1"; }
            put() { s3 $1 -X PUT --data-binary "$2" -D - | grep -oiP 'x-amz-version-id: \K[^\r]+'; }
            link() { eos token --tree --owner root --path $E/$3/ --expires 1d > token
                eos mirror $1 $E/$2 --from http://$(port http) $E/$3 --token-file token; }
            shows() { eos mirror status $E/$1 -m | grep "$2"; }
            mkdir -p $A/t/{kept,z/private}; echo secret > $A/t/z/private/f; eos mkdir -p /eos/dev/s3
            # A link that the owner makes would work whatever the home allows.
            chmod a+w $A/t $A/t/z/private/f; as 4002 ln $A/t/z/private/f $A/t/link; chmod 700 $A/t/z/private
            ln $A/t/z/private/f $A/t/opened; eos ln /eos/dev/s3/first $E/t/kept; eos tree add $E/t
            s3 'first?versioning=' -X PUT --data-binary \
                '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
            replaced=$(put first/replaced one); removed=$(put first/removed two)

            link add copy t; soon shows copy state=in-sync; is secret "$(eos cat $E/copy/link)"
            for top in t copy; do fails errc=13 eos -r 4001 4001 cat $E/$top/link; done
            for top in t copy; do is secret "$(eos -r 4001 4001 cat $E/$top/opened)"; done

            eos mirror demote $E/t; eos mirror promote $E/copy; link follow t copy; soon shows t state=in-sync
            echo new | eos cp -s - $E/copy/kept/replaced; eos rm $E/copy/kept/removed
            soon grep -q new $B/t/kept/replaced; soon test ! -e $B/t/kept/removed
            fails 403 s3 'first/parts?uploads=' -X POST
            is "one two" "$(s3 "first/replaced?versionId=$replaced") $(s3 "first/removed?versionId=$removed")"

            eos mirror pause $E/t; soon shows t state=paused; sleep 2; echo latest | eos cp -s - $E/copy/latest
            eos mirror demote $E/copy; eos mirror follow $E/copy; soon shows copy 'has.*not.*taken.*over'
            is latest "$(eos cat $E/copy/latest)"; eos mirror rm $E/copy; eos mirror rm $E/t
            """
        );

    [FuseFact("curl", "python3")]
    public Task Snapshots_of_the_instance_absorb_the_tree_of_a_bucket_and_lose_none_of_its_events() =>
        eos.RunAsync(
            $$"""
            {{S3Functions}}
            python3 -u $REPOSITORY/Eos.Tests/Support/Site/webhook.py > events & trap "kill $!" EXIT; soon test -s events
            eos webhook add absorbed "http://127.0.0.1:$(head -1 events)/"; s3 absorbed -X PUT; echo text > f
            silent notify absorbed "<QueueConfiguration><Queue>arn:eos:sqs::absorbed:webhook</Queue>
                <Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
            for tree in $(eos tree ls -m | grep border=closed | grep -oP 'path=\K\S+'); do eos tree rm $tree; done
            touch refusing; s3 absorbed/d/before -T f; soon grep -q refused events

            eos snapshot schedule /eos/dev hourly=24 daily=30
            s3 absorbed/d/after -T f; rm refusing; soon grep -q after events
            is "Put d/before 5|Put d/after 5" "$(grep ^absorbed events | uniq | cut -d: -f2 | paste -sd'|')"
            soon lacks s3/absorbed eos tree ls -m
            s3 absorbed/d/last -T f; soon grep -q last events; lacks 'absorbed' eos health
            silent notify absorbed ""; eos webhook rm absorbed; eos tree rm --snapshots /eos/dev
            """
        );

    [FuseFact("curl", "python3")]
    public Task A_bucket_notifies_its_webhook_at_least_once_and_does_not_block_renames() =>
        eos.RunAsync(
            $$"""
            {{S3Functions}}
            python3 -u $REPOSITORY/Eos.Tests/Support/Site/webhook.py > events & trap "kill $!" EXIT; soon test -s events
            rule="<QueueConfiguration><Queue>arn:eos:sqs::hook:webhook</Queue><Event>s3:ObjectCreated:*</Event>
                <Event>s3:ObjectRemoved:*</Event><Filter><S3Key><FilterRule><Name>suffix</Name><Value>.txt</Value>
                </FilterRule></S3Key></Filter></QueueConfiguration>"
            s3 pics -X PUT; echo text > f; s3 pics/old/before.txt -T f; notify pics "$rule" | grep 'no webhook'
            eos webhook add hook "http://127.0.0.1:$(head -1 events)/"; silent notify pics "$rule"
            s3 'pics?notification=' | grep hook:webhook; b=/eos/dev/s3/pics

            touch refusing; s3 pics/old/a%20b.txt -T f; s3 pics/other.png -T f; soon grep -q refused events; rm refusing
            s3 pics/old/before.txt -X DELETE; mkdir -p $A/d/e; eos cp -s f $E/in.txt; eos mv $E/in.txt $b/in.txt
            eos mv $b/in.txt $E/in.txt; eos mv $E/d $b/d; arrived() { eos changes $b | grep "arrived $b/d/e"; }
            soon arrived
            eos cp -s f $b/d/e/last.txt; soon grep -q last.txt events
            is "Put old/a+b.txt 5|Delete old/before.txt|Put in.txt 5|Delete in.txt|Put d/e/last.txt 5" \
                "$(grep ^pics events | uniq | cut -d: -f2 | paste -sd'|')"

            s3 'pics?versioning=' -X PUT \
                -d '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
            id() { s3 "pics/v.txt$1" -i "${@:2}" | grep -ioP '^x-amz-version-id: \K\w+'; }
            one=$(id "" -T f); two=$(id "" -T f); marker=$(id "" -X DELETE); eos ln $b/link-v.txt v.txt
            for version in $marker $two $one; do id "?versionId=$version" -X DELETE; done
            soon grep -q "Delete v.txt $one" events
            is "Put 5 $one|Put 5 $two|DeleteMarkerCreated $marker|Delete $marker|Delete $two|Delete $one" \
                "$(grep v.txt events | uniq | cut -d: -f2 | sed 's/ v.txt//' | paste -sd'|')"
            s3 pics/from.txt -T f; eos mv $b/from.txt $b/to.txt; soon grep -q 'Put to.txt 5 \w' events
            grep 'DeleteMarkerCreated from.txt$' events
            silent notify pics ""; gone() { lacks $b eos tree ls; }; soon gone

            mkdir -p $A/t/inner; eos tree add $E/t; eos ln /eos/dev/s3/inner $E/t/inner; silent notify inner "$rule"
            eos cp -s f $E/t/outside.txt; s3 inner/x.txt -T f; soon grep -q '^inner ObjectCreated:Put x.txt' events
            is 1 "$(grep -c ^inner events)"; lacks inner eos tree ls
            """
        );

    [FuseFact("curl")]
    public Task A_listener_gets_events_with_the_metadata_that_it_may_read_until_its_access_ends() =>
        eos.RunAsync(
            $$"""
            {{S3Functions}}
            new_key() { eos s3 key add --user $1 --group $1 | grep -oP 'KEY(_ID)?=\K\S+' | paste -sd:; }
            s3 live -X PUT; eos chown 4002:4002 /eos/dev/s3/live; key=$(new_key 4002); other=$(new_key 4001)
            guest() { key=$other s3 "$@"; }; listen='live?events=s3%3AObjectCreated%3A%2A&ping=1&suffix=.txt'
            echo text > f; guest "$listen" | grep AccessDenied
            s3 'live?acl=' -X PUT -H x-amz-grant-read:id=4001
            (guest "$listen" -N > stream || touch ended) & soon test -s stream

            s3 live/closed.txt -T f -H x-amz-meta-note:secret; s3 live/other.png -T f
            s3 live/open.txt -X PUT -H x-amz-copy-source:live/closed.txt -H x-amz-grant-read:id=4001 \
                -H x-amz-metadata-directive:REPLACE -H x-amz-meta-note:shown
            soon grep -q 's3:ObjectCreated:Copy.*open.txt.*shown' stream; grep 's3:ObjectCreated:Put.*closed.txt' stream
            lacks secret cat stream; lacks other.png cat stream
            guest 'live?list-type=2&metadata=true' > listed; grep closed.txt listed; grep shown listed
            lacks secret cat listed

            s3 'live?acl=' -X PUT -H x-amz-acl:private; soon test -e ended
            eos tree rm /eos/dev/s3/live; gone() { lacks s3/live eos tree ls; }; soon gone
            """
        );

    [FuseFact("curl", "python3")]
    public Task A_healthy_webhook_gets_each_write_of_a_mount_once_while_another_webhook_fails() =>
        eos.RunAsync(
            $$"""
            {{S3Functions}}
            mkdir good bad; touch bad/refusing; serve() { cd $1; exec python3 -u $2 > events; }
            serve good $REPOSITORY/Eos.Tests/Support/Site/webhook.py & good=$!
            serve bad $REPOSITORY/Eos.Tests/Support/Site/webhook.py & trap "kill $good $!" EXIT
            soon test -s good/events; soon test -s bad/events; url() { echo "http://127.0.0.1:$(head -1 $1/events)/"; }
            echo 'two words' > token; fails 'without spaces' eos webhook add good $(url good) --token-file token
            echo secret > token; eos webhook add good $(url good) --token-file token; eos webhook add bad $(url bad)
            lacks secret eos webhook ls; lacks secret eos config changelog
            rule() { echo "<QueueConfiguration><Event>s3:ObjectCreated:*</Event><Event>s3:ObjectAccessed:*</Event>
                <Queue>arn:eos:sqs::$1:webhook</Queue></QueueConfiguration>"; }
            mkdir -p $A/logs; eos mkdir -p /eos/dev/s3; eos ln /eos/dev/s3/logs $E/logs
            silent notify logs "$(rule bad)$(rule good)"

            echo text > $A/logs/quick; soon grep -q quick good/events
            (sleep 7; echo text) > $A/logs/slow; echo longer > $A/logs/quick; touch $A/logs/empty
            all='quick 5|slow 5|quick 7|empty 0'; events() { grep ^logs $1/events | cut -d' ' -f3- | paste -sd'|'; }
            soon grep -q empty good/events; is "$all" "$(events good)"; is "" "$(events bad)"
            is "slow $(s3 logs/slow -I | grep -ioP '^etag: "\K[^"]+') Bearer secret" "$(grep ^slow good/details)"

            rm bad/refusing; soon grep -q empty bad/events; is "$all" "$(events bad)"; is "$all" "$(events good)"
            lacks Bearer cat bad/details; silent notify logs ""
            """
        );
}
