using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests the mount cache.</summary>
[Collection(nameof(CountedMountCollection))]
public sealed class MountCacheTests(CountedInstance eos)
{
    [FuseFact]
    public Task Small_files_take_few_requests_and_a_warm_listing_none() =>
        eos.RunAsync(
            """
            count() { eos ns stat -m | grep -oPm1 "cmd=$1 total=\K\d+" || echo 0; }
            mkdir tree m; (cd tree; seq 40 | split -l 1); 
            settings() { echo $(($(count Chmod) + $(count Utimes))); }
            stores() { echo $(($(count Touch) + $(count OpenWrite) + $(count OpenUpdate))); }; stored=$(stores)
            before=$(settings); tar -c tree | tar -x -C $A; test $(settings) -lt $((before + 20))
            test $(stores) -lt $((stored + 100)) # two commits for each of 40 files, and room for retries
            is "$(stat -c '%a %Y' tree/*)" "$(stat -c '%a %Y' $B/tree/*)"
            eos mount m --path $E --cache 30; before=$(count Stat)
            for file in tree/*; do test -s m/$file; done; test $(count Stat) -lt $((before + 20))
            diff -r tree m/tree

            warm() { ls m/tree; local before=$(count Ls); ls -l m/tree; [ "$before" -eq "$(count Ls)" ]; }
            soon warm; touch m/tree/own; ls m/tree | grep -x own
            soon warm; eos rm $E/tree/xaa; soon sh -c '! ls m/tree | grep -x xaa'
            eos umount m
            """
        );

    [FuseFact]
    public Task Leases_serve_opens_and_negative_lookups_and_small_files_are_fetched_in_batches() =>
        eos.RunAsync(
            """
            requests() { eos ns stat -m | grep -oP 'cmd=(Stat|OpenRead|HoldFile|Prefetch) total=\K\d+' | paste -sd+; }
            soon() { for _ in $(seq 20); do ! "$@" || return 0; sleep 0.5; done; "$@"; }
            mkdir tree; (cd tree; seq 100 | split -l 1; head -c 300000 /dev/urandom > large); eos cp -r tree/ $E/tree/
            cold() {
                local to=$RANDOM; eos cp -r tree/ $E/$to/; sleep 0.5
                local before=$(($(requests))); diff -r tree $A/$to || exit 1
                [ $(($(requests))) -lt $((before + 30)) ]
            }
            soon cold; d=$A/tree b=$B/tree
            warm() {
                cat $d/* > /dev/null; local before=$(requests)
                cat $d/* > /dev/null; for name in $(seq 50); do test ! -e $d/$name; done; [ "$before" = "$(requests)" ]
            }

            for round in 1 2; do
                soon warm; echo $round > $b/xaa; is $round "$(cat $d/xaa)"
                soon warm; echo new > $b/7; is new "$(cat $d/7)"; rm $d/7
            done
            soon warm; exec 3>> $b/xab; echo buffered >&3; is "2 buffered" "$(xargs < $d/xab)"; exec 3>&-
            soon warm; exec 3< $d/large; dd if=$d/large iflag=nocache count=0
            rm $b/large; sleep 1; cmp - tree/large <&3
            soon warm; mv $B/tree $B/old; mkdir -p $b; echo other > $b/xac; is other "$(cat $d/xac)"
            """
        );

    [FuseFact]
    public Task Leases_cover_hard_links_until_the_file_or_the_path_to_its_home_changes() =>
        eos.RunAsync(
            """
            requests() { eos ns stat -m | grep -oP 'cmd=(Stat|OpenRead|HoldFile|Prefetch) total=\K\d+' | paste -sd+; }
            home=$B/cache/packages/one; mkdir -p $home $B/envs/a $B/other m
            (cd $home; seq 40 | split -l 1; head -c 100000 /dev/zero > large); chmod a+w $home/* $B/envs/a
            # Links that the owner makes would work whatever the home allows.
            as 4081 ln $A/cache/packages/one/* $A/envs/a; ln $home/xab $B/other
            eos mount m --path $E/envs --allow-other; d=m/a; user() { as 4080 "$@"; }
            use() { user sh -c "cat $d/* && stat $d/* && test -r $d/xaa" > /dev/null || exit 1; }
            costs() { local before=$(($(requests))); use; [ $(($(requests) - before)) -le $1 ]; }
            warm() { use; sleep 0.3; use; costs 0; }
            batched() { touch $home $B/envs/a; costs 30; }
            soon batched

            soon warm; echo home > $home/xaa; is home "$(user cat $d/xaa)"
            soon warm; echo link | eos cp - $E/other/xab; is link "$(user cat $d/xab)"
            soon warm; exec 3>> $B/other/xab; echo more >&3; is "link more" "$(user cat $d/xab | xargs)"; exec 3>&-
            soon warm; chmod 604 $home/xab; rm $B/other/xab; uncache; is "604 2" "$(user stat -c '%a %h' $d/xab)"
            for directory in cache/packages/one cache; do
                soon warm; eos chmod 700 $E/$directory
                fails denied user cat $d/xaa; fails denied user cat $d/large; user test ! -r $d/xaa
                eos chmod 755 $E/$directory
            done
            soon warm; ln $home/xac $B/other; rm $home/xac
            soon warm; echo moved > $B/other/xac; is moved "$(user cat $d/xac)"
            eos umount m
            """
        );

    [FuseFact]
    public Task A_name_that_one_user_has_cached_is_hidden_from_others_and_users_share_a_path_without_requests() =>
        eos.RunAsync(
            """
            requests() { eos ns stat -m | grep -oP 'cmd=Stat total=\K\d+' | paste -sd+; }
            mkdir -p m $B/open/deep $B/home/dir; echo secret > $B/home/dir/f; echo open > $B/open/deep/f
            chmod 755 $B/open $B/open/deep; eos chown -r 4081 $E/home; eos chmod 700 $E/home
            eos mount m --path $E --allow-other --cache 30

            is 7 "$(as 4081 stat -c %s m/home/dir/f)"; as 4081 ls -lR m/home
            fails 'Permission denied' as 4082 stat m/home/dir/f
            fails 'Permission denied' as 4082 stat --cached=always m/home/dir/f
            is 7 "$(as 4081 stat -c %s m/home/dir/f)"

            both() { for uid in 4081 4082 4081 4082; do as $uid stat m/open/deep/f > /dev/null || exit 1; done; }
            warm() { both; local before=$(($(requests))); both; [ $(($(requests))) = $before ]; }
            soon warm; eos chmod 700 $E/open; fails 'Permission denied' as 4082 stat m/open/deep/f
            eos umount m
            """
        );

    [FuseFact]
    public Task Cached_pages_do_not_bypass_a_workflow_that_rejects_reads() =>
        eos.RunAsync(
            """
            echo text > $A/f; for _ in $(seq 10); do as 4078 cat $A/f; sleep 0.1; done
            eos space config default space.wfe=on; trap 'eos space config default space.wfe=off' EXIT
            eos attr set sys.workflow.sync::open.default=bash:missing $E; sleep 1
            refused() { ! as 4078 cat $A/f; }; silent refused; silent refused
            """
        );

    [FuseFact]
    public Task Leases_serve_access_checks_until_the_permissions_change() =>
        eos.RunAsync(
            """
            looks() { eos ns stat -m | grep -oP 'cmd=Stat total=\K\d+'; }
            mkdir -m 777 $A/d; echo text > $A/d/f; check() { as 4079 sh -c "test -r $A/d/f && test -w $A/d"; }
            warm() { check; local before=$(looks); check && [ "$before" = "$(looks)" ]; }
            sleep 1.5 # The user's first lookup of d comes only when the kernel's entry from the mkdir has expired.
            for _ in $(seq 20); do ! warm || break; sleep 0.5; done; warm
            chmod 755 $B/d; is refused "$(check || echo refused)"
            """
        );

    [FuseFact]
    public Task A_banned_user_cannot_open_files_that_are_cached_under_a_lease() =>
        eos.RunAsync(
            """
            echo text > $A/f; for _ in $(seq 20); do as 4077 cat $A/f; sleep 0.1; done
            eos access ban user 4077; trap 'eos access unban user 4077' EXIT
            fails denied as 4077 cat $A/f
            """
        );

    [FuseFact("pgrep")]
    public Task Leases_serve_stat_and_end_on_a_change_a_pause_or_an_admin_command() =>
        eos.RunAsync(
            """
            mkdir m $A/d; echo one > $A/d/f
            eos mount m --path $E --cache 2 --foreground 2> log & server=$!; soon test -e m/d/f
            looks() { eos ns stat -m | grep -oP 'cmd=Stat total=\K\d+'; }
            warm() { stat m/d/f; local before=$(looks); sleep 2; stat m/d/f; [ "$before" -eq "$(looks)" ]; }
            soon warm; id=$(eos fusex ls -m | grep "$L/m" | grep -oP 'id=\K\w+')
            soon sh -c 'eos ns stat -m | grep -q "ns.fusex.caps=[1-9]"'
            eos fusex caps $id | grep -w "cid:$(($(stat -c %i m/d) / 2))"
            echo longer > $B/d/f; sleep 2; is 7 "$(stat -c %s m/d/f)"
            stat m/d/f; sleep 0.5; worker=$(pgrep -P $server)
            kill -STOP $worker; eos rm $E/d/f; sleep 2; kill -CONT $worker
            fails 'No such file' stat m/d/f

            eos fusex dropcaps $id; silent eos fusex caps $id -m
            fails 'not found on any node' eos fusex evict 1; fails 'not a valid mount id' eos fusex dropcaps all
            exec 3> m/l; flock 3; eos fusex droplocks $E/l; flock -n $B/l true; exec 3>&-
            eos fusex evict $id 'for repairs'; wait $server; grep 'evicted by an administrator: for repairs' log
            silent ls m
            """
        );
}
