using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Runs the real <c>nextcloudcmd</c>. Each test has its own users.</summary>
public sealed class NextcloudTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact("chromium", "node", "jq")]
    public Task A_client_logs_in_through_the_browser_and_gets_a_listed_password() =>
        site.RunAsync(
            """
            enroll lia
            is true "$(web $DAV/status.php | jq .installed)"
            fails 401 web -X PROPFIND $DAV/remote.php/dav/files/lia/
            fails 401 web $DAV/ocs/v2.php/cloud/user
            fails 403 web -X POST http://host1:8002/index.php/login/v2
            web -X POST -A 'Mozilla/5.0 (Linux) mirall/35.0.0 (Nextcloud)' $DAV/index.php/login/v2 >login.json
            link=$(jq -r .login login.json)
            poll() { web -d "token=${1:-$(jq -r .poll.token login.json)}" "$(jq -r .poll.endpoint login.json)"; }
            fails 404 poll

            browse "open:$link" type:user=lia "type:password=lia's password" 'click:Log in with password' \
              'see:Nextcloud 35.0.0 on Linux' see:10.9.0.254 shoot:sync-login 'click:Grant access' 'see:has access'
            fails 404 poll "${link#*request=}"
            is "$DAV lia" "$(poll | jq -r '.server + " " + .loginName')"
            poll | jq -r .appPassword >/mnt/home/lia/webdav.txt
            has 'Nextcloud 35.0.0 on Linux' "$(as lia eos password ls)"
            fails 404 dav lia /remote.php/dav/avatars/lia/128.png
            synced lia-1
            is 'home shared teams' "$(echo $(ls lia-1))"

            dav lia /ocs/v2.php/core/apppassword -X DELETE
            soon refused 401 dav lia /remote.php/webdav/ -X PROPFIND -H 'Depth: 0'
            """
        );

    [NextcloudFact]
    public Task Saves_and_renames_keep_times_checksums_ids_shares_and_privacy() =>
        site.RunAsync(
            """
            enroll ann; enroll bob; H=/eos/dev/home/ann
            synced ann-1
            save 'ann-1/home/a/b/100% ü #1.txt' odd; save ann-1/home/a/paper first 1000000000
            save ann-1/home/a/diary first; : >ann-1/home/empty
            synced ann-1; soon gets ann-2 'home/a/b/100% ü #1.txt' odd
            diff -r ann-1/home ann-2/home
            is 1000000000 "$(stat -c %Y ann-2/home/a/paper)"
            is Adler32:$(printf %x 0x$(field ann a/paper xs)) "$(property ann home/a/paper oc:checksums)"
            fails 400 dav ann /remote.php/webdav/home/wrong -T excluded -H 'OC-Checksum: Adler32:2'

            as ann eos share add $H/a/paper --with bob; as ann eos share close $H/a/diary
            soon gets ann-1 'home/a/Private files/diary' first
            id=$(property ann home/a/paper oc:id) mode=$(field ann a/diary mode)
            save ann-1/home/a/paper second; save 'ann-1/home/a/Private files/diary' second; synced ann-1
            is "$id $mode" "$(property ann home/a/paper oc:id) $(field ann a/diary mode)"
            soon gets bob-1 shared/ann/paper second
            is 'diary paper' "$(binned ann)"

            soon gets ann-2 home/a/paper second
            before="$(field ann a/paper fid) $(stat -c %i ann-2/home/a/paper)"
            mv ann-1/home/a/paper ann-1/home/a/b/final; synced ann-1
            mv ann-1/home/a ann-1/home/z; synced ann-1; soon gets ann-2 home/z/b/final second
            is "$before" "$(field ann z/b/final fid) $(stat -c %i ann-2/home/z/b/final)"

            rm -r ann-1/home/z/b; synced ann-1; soon loses ann-2 home/z/b
            is 'b diary paper' "$(binned ann)"
            """
        );

    [NextcloudFact]
    public Task Two_laptops_that_change_one_file_end_with_a_conflict_copy() =>
        site.RunAsync(
            """
            enroll cem; synced cem-1; save cem-1/home/d/f first; synced cem-1; soon gets cem-2 home/d/f first
            save cem-1/home/d/f 'from 1' 1800000000; save cem-2/home/d/f 'from 2' 1800000000
            save cem-1/home/d/new 'new 1'; save cem-2/home/d/new 'new 2'
            try_sync cem-1 & try_sync cem-2 || true; wait
            merged() {
              try_sync cem-1; try_sync cem-2
              diff -r cem-1/home cem-2/home && [ "$(cat cem-1/home/d/* | sort | xargs)" = 'from 1 from 2 new 1 new 2' ]
            }
            soon merged
            has 'conflicted copy' "$(ls cem-1/home/d)"

            as_client() { dav cem /remote.php/webdav/home/d/$1 -A mirall/35.0.0 "${@:2}"; }
            fails 412 as_client f -T excluded
            fails 412 as_client f -X MOVE -H 'Destination: /remote.php/webdav/home/d/new'

            rm cem-1/home/d/new; save cem-2/home/d/new unseen; synced cem-2
            soon gets cem-1 home/d/new unseen
            rm cem-1/home/d/new; soon eval 'try_sync cem-1; loses cem-2 home/d/new'
            is 'new new' "$(binned cem | grep -o 'new.*')"
            """
        );

    [NextcloudFact("aws", "xrdcp", "fusermount3")]
    public Task Changes_by_other_protocols_arrive_and_an_idle_client_lists_only_the_top() =>
        site.RunAsync(
            """
            enroll dan; H=/eos/dev/home/dan; D=home/1/2/3/4
            as dan mkdir m; as dan eos mount m --path $H
            as dan sh -ec 'mkdir -p m/1/2/3/4 m/still/x; echo one >m/1/2/3/4/f; ln -s 1 m/link'
            soon gets dan-1 $D/f one
            test ! -e dan-1/home/link
            fails 409 dav dan /remote.php/webdav/home/link -X MKCOL

            as dan sh -ec 'echo two | dd of=m/1/2/3/4/f conv=notrunc'; soon gets dan-1 $D/f two
            as dan mv m/1/2/3/4/f m/1/2/3/4/g; soon gets dan-1 $D/g two
            echo root >text; token=$(as dan eos token --path $H/ --tree --permission rwx --expires 1d)
            install -D /mnt/ca.pem authorities/ca.pem; openssl rehash authorities
            X509_CERT_DIR=authorities xrdcp -s text "roots://host1/$H/1/2/3/4/by-root?authz=$token"
            soon gets dan-1 $D/by-root root
            admin mkdir -p /eos/dev/s3; admin ln /eos/dev/s3/papers $H/1/2
            echo s3 >text; soon s3 dan s3 cp text s3://papers/3/4/by-s3; soon gets dan-1 $D/by-s3 s3

            as dan sh -ec 'echo old >m/still/first; ln m/still/first m/still/second'
            soon gets dan-1 home/still/second old
            save dan-1/home/still/second new; synced dan-1; soon gets dan-1 home/still/first new
            is second "$(binned dan)"
            soon as dan fusermount3 -u m

            soon is_idle dan-1
            listed() {
              dav dan /remote.php/webdav/ -X PROPFIND -H 'Depth: 1' | grep -oP 'getetag[^>]*>\K[^<]+' | head -1
            }
            polls_as_listed() { (is "$(listed)" "$(property dan '' getetag)"); }
            soon polls_as_listed

            # Qt parses only a numeric time zone, and the desktop client otherwise adds connection checks to its polls.
            zone() {
              dav dan /remote.php/webdav/ -X PROPFIND -H 'Depth: 0' -A "$1" -D - | grep -oP '^Date: .* \K[+\w]+'
            }
            is '+0000 GMT' "$(zone mirall/35.0.0) $(zone rclone)"

            before=$(listed); dav dan /my/$D/late -T text
            soon eval '[ "$(property dan "" getetag)" != "$before" ] && polls_as_listed'
            """
        );

    [NextcloudFact]
    public Task Teams_shares_and_permissions_reach_the_laptop_and_a_disabled_user_loses_no_file() =>
        site.RunAsync(
            """
            enroll eva; enroll fay; H=/eos/dev/home/eva
            synced eva-1 fay-1; save eva-1/home/p/q/open text; save eva-1/home/p/q/closed text; synced eva-1
            as eva eos share add $H/p --with fay; soon gets fay-1 shared/eva/p/q/closed text
            is SGCK "$(property fay shared/eva/p/q/open oc:permissions)"
            has -r-- "$(stat -c %A fay-1/shared/eva/p/q/open)"
            as eva eos share close $H/p/q/closed; soon loses fay-1 shared/eva/p/q/closed

            as eva eos share add $H/p --with fay --write
            writable() { synced fay-1; [[ $(stat -c %A fay-1/shared/eva/p/q/open) = -rw* ]]; }
            soon writable; save fay-1/shared/eva/p/q/open edited; synced fay-1; soon gets eva-1 home/p/q/open edited

            admin team add lab eva fay; soon eval 'synced eva-1; test -d eva-1/teams/lab'
            mv eva-1/home/p/q/open eva-1/teams/lab; synced eva-1; soon gets fay-1 teams/lab/open edited
            admin team leave lab fay; soon loses fay-1 teams/lab

            admin user disable eva; soon refused 40 property eva '' getetag
            ! try_sync eva-1 || exit 1
            is 'text edited' "$(cat eva-1/home/p/q/Private*/closed eva-1/teams/lab/open | xargs)"
            """
        );

    [NextcloudFact]
    public Task The_conflicted_copy_of_a_private_file_is_private() =>
        site.RunAsync(
            """
            enroll ida; enroll jon; H=/eos/dev/home/ida
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000
            synced ida-1; for name in open.txt small.txt large; do save ida-1/home/d/$name first; done; synced ida-1
            as ida eos share close $H/d/small.txt; as ida eos share close $H/d/large
            as ida eos share add $H/d --with jon; P='home/d/Private files'
            for laptop in ida-1 ida-2; do soon gets $laptop "$P/large" first; soon is_idle $laptop; done

            for laptop in ida-1 ida-2; do
              save $laptop/home/d/open.txt $laptop; save "$laptop/$P/small.txt" $laptop
              head -c 3000000 /dev/urandom >"$laptop/$P/large"
            done
            synced ida-1
            soon eval 'try_sync ida-2; [ "$(as ida eos ls $H/d | grep -c conflicted)" = 3 ]'
            soon eval 'synced jon-1; ls jon-1/shared/ida/d/open*conflicted*'
            is '' "$(ls jon-1/shared/ida/d | grep -v ^open)"
            """
        );

    [NextcloudFact]
    public Task Changes_in_a_share_wait_on_the_laptop_while_its_owner_is_disabled() =>
        site.RunAsync(
            """
            enroll kim; enroll leo; H=/eos/dev/home/kim
            synced kim-1; save kim-1/home/d/f first; synced kim-1
            as kim eos share add $H/d --with leo --write; soon gets leo-1 shared/kim/d/f first

            save leo-1/shared/kim/d/f edited; save leo-1/shared/kim/d/new new; save leo-1/home/own own
            admin user disable kim; soon refused 403 dav leo /remote.php/webdav/shared/kim -X PROPFIND -H 'Depth: 0'
            try_sync leo-1 || true
            is 'edited new' "$(cat leo-1/shared/kim/d/* | xargs)"
            is own "$(dav leo /my/home/own)"

            admin user enable kim
            soon eval 'synced leo-1; gets kim-1 home/d/f edited && gets kim-1 home/d/new new'
            """
        );

    [NextcloudFact]
    public Task Files_that_cannot_be_uploaded_stay_on_the_laptop_and_a_renamed_home_stays_on_the_server() =>
        site.RunAsync(
            """
            enroll ned; enroll ola; H=/eos/dev/home/ned
            synced ned-1 ola-1; save ned-1/home/d/f first; save ola-1/home/d/own own; synced ned-1 ola-1
            as ned eos share add $H/d --with ola; soon gets ola-1 shared/ned/d/f first
            is 'GCK SGCK' "$(property ola '' oc:permissions) $(property ola shared/ned/d oc:permissions)"

            save ola-1/top top; save ola-1/shared/ned/d/new new; mv ola-1/home ola-1/renamed
            for _ in 1 2; do ! try_sync ola-1 || exit 1; sleep 1; done
            is 'top new own' "$(cat ola-1/{top,shared/ned/d/new,renamed/d/own} | xargs)"
            is 'f own' "$(as ned eos ls $H/d) $(dav ola /my/home/d/own)"
            """
        );

    [NextcloudFact("aws")]
    public Task A_deleted_folder_that_holds_S3_versions_comes_back_empty() =>
        site.RunAsync(
            """
            enroll max; synced max-1; save max-1/home/b/d/f first; synced max-1
            admin mkdir -p /eos/dev/s3; admin ln /eos/dev/s3/kept /eos/dev/home/max/b
            soon s3 max s3api put-bucket-versioning --bucket kept --versioning-configuration Status=Enabled

            rm -r max-1/home/b/d; synced max-1
            soon eval 'synced max-1; test -d max-1/home/b/d'
            is '' "$(ls max-1/home/b/d)"
            has d/f "$(s3 max s3api list-object-versions --bucket kept --query 'Versions[].Key')"
            """
        );

    [NextcloudFact]
    public Task A_large_file_is_sent_in_chunks_and_its_upload_resumes() =>
        site.RunAsync(
            """
            enroll gil; enroll hal; H=/eos/dev/home/gil
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000 OWNCLOUD_PARALLEL_CHUNK=false
            synced gil-1; head -c 20000000 /dev/urandom >gil-1/home/large; touch -d @1000000000 gil-1/home/large
            try_sync gil-1 --uplimit 1000 &
            soon grep 'uploads/gil/[0-9]*/00003' gil-1.log; kill -9 $(pgrep -P $!); wait
            fails 404 dav gil /my/home/large -I

            synced gil-1
            chunks=" $(requests gil-1 | grep -oP 'uploads/gil/\d+/0*\K\d+' | xargs)"
            has ' 19 20' "$chunks"; [[ $chunks != *' 1 '* ]]
            dav gil /my/home/large | cmp - gil-1/home/large
            has 1000000000 "$(field gil large mtime)"

            as gil eos share add $H/large --with hal --write
            soon eval 'synced hal-1; cmp hal-1/shared/gil/large gil-1/home/large'
            head -c 3000000 /dev/urandom >hal-1/shared/gil/large; synced hal-1
            soon eval 'synced gil-1; cmp hal-1/shared/gil/large gil-1/home/large'
            is large "$(binned gil)"
            """
        );
}
