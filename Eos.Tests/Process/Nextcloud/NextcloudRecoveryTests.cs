using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class NextcloudRecoveryTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task A_directory_on_an_offline_disk_is_listed_completely() =>
        site.RunAsync(
            """
            enroll cem; synced cem-1; mkdir cem-1/home/d
            for number in $(seq 300); do echo $number >cem-1/home/d/$number; done; synced cem-1
            admin fs config 1 configstatus=off; soon refused 503 dav cem /my/home/d/1
            as cem eos mv /eos/dev/home/cem/d/{1,first}; soon eval 'try_sync cem-1; test -e cem-1/home/d/first'
            is 300 "$(ls cem-1/home/d | wc -l)"
            admin fs config 1 configstatus=rw; soon dav cem /my/home/d/first
            """
        );

    [NextcloudFact]
    public Task After_each_restore_of_the_metadata_a_laptop_keeps_its_newer_files() =>
        site.RunAsync(
            """
            enroll ann; synced ann-1; save ann-1/home/d/old first; synced ann-1
            backup=$(back_up)
            save ann-1/home/d/new newer; save ann-1/home/d/old second; synced ann-1
            property ann '' oc:data-fingerprint >fingerprints

            for attempt in 1 2; do
              restore $backup dev-2 ann; property ann '' oc:data-fingerprint >>fingerprints
              fails 404 dav ann /my/home/d/new
              soon eval 'try_sync ann-1; dav ann /my/home/d/new'
              is newer "$(cat ann-1/home/d/new)"
              has second "$(cat ann-1/home/d/old*)"
            done
            is 3 "$(sort -u fingerprints | wc -l)"
            """
        );

    [NextcloudFact]
    public Task A_laptop_keeps_the_files_of_a_team_that_the_backup_lacks_until_it_can_upload_them() =>
        site.RunAsync(
            """
            enroll dan; admin team add other dan; synced dan-1; L=dan-1/teams/late
            backup=$(back_up)
            admin team add late dan; soon eval 'synced dan-1; test -d $L'
            save $L/plan plan; save $L/data/table table; synced dan-1; save $L/data/unsent unsent

            restore $backup dev-3 dan
            for _ in {1..14}; do try_sync dan-1 || true; done
            is 'data data/table data/unsent plan' "$(tree_of $L)"
            save dan-1/home/other other; soon eval 'try_sync dan-1; dav dan /my/home/other'
            as dan eos touch /eos/dev/teams/other/news; soon gets dan-1 teams/other/news ''
            soon eval 'try_sync dan-1; ! requests dan-1 | grep /teams/other'

            admin team add late dan
            soon eval 'try_sync dan-1; holds dan-2 teams/late "data data/table data/unsent plan"'
            soon is_idle dan-1; diff -r dan-{1,2}/teams
            """
        );

    [NextcloudFact("nginx")]
    public Task After_a_restore_a_laptop_keeps_the_files_whose_uploads_never_reach_a_node() =>
        site.RunAsync(
            """
            enroll eva; admin team add early eva; start_proxy; soon eval 'synced eva-1; test -d eva-1/teams/early'
            backup=$(back_up); admin team add missing eva; soon eval 'synced eva-1; test -d eva-1/teams/missing'
            for folder in home teams/early teams/missing; do save eva-1/$folder/f newer; done; synced eva-1

            restore $backup dev-4 eva; touch proxy-rejects-uploads
            for _ in {1..25}; do try_sync eva-1 || true; done
            is 'newer newer newer' "$(cat eva-1/{home,teams/early,teams/missing}/f | xargs)"

            rm proxy-rejects-uploads; admin team add missing eva
            soon eval 'try_sync eva-1; synced eva-2; diff -r eva-{1,2}/teams && diff -r eva-{1,2}/home'
            is 'newer newer newer' "$(cat eva-2/{home,teams/early,teams/missing}/f | xargs)"
            """
        );

    [NextcloudFact("nginx")]
    public Task A_failed_upload_to_one_missing_team_does_not_end_the_protection_of_another() =>
        site.RunAsync(
            """
            enroll gus; admin team add stored gus; start_proxy; soon eval 'synced gus-1; test -d gus-1/teams/stored'
            backup=$(back_up); admin team add seen gus; admin team add unseen gus
            soon eval 'synced gus-1; test -d gus-1/teams/seen -a -d gus-1/teams/unseen'
            for team in seen unseen; do save gus-1/teams/$team/f newer; done; synced gus-1

            restore $backup dev-6 gus; touch proxy-rejects-team
            for _ in {1..14}; do try_sync gus-1 || true; done
            is 'newer newer' "$(cat gus-1/teams/{seen,unseen}/f | xargs)"

            rm proxy-rejects-team; admin team add seen gus; admin team add unseen gus
            soon eval 'try_sync gus-1; synced gus-2; diff -r gus-{1,2}/teams'
            is 'newer newer' "$(cat gus-2/teams/{seen,unseen}/f | xargs)"
            """
        );

    [NextcloudFact]
    public Task After_a_restore_a_laptop_that_syncs_only_one_folder_is_refused_and_keeps_its_files() =>
        site.RunAsync(
            """
            enroll fay; one() { try_sync fay-1 --path /home/paper; }
            as fay eos mkdir /eos/dev/home/fay/paper; as fay eos password new second >fay-2.password; backup=$(back_up)
            mkdir fay-1; save fay-1/f newer

            restore $backup dev-5 fay
            start_proxy; touch proxy-rejects-uploads
            for _ in {1..5}; do ! one || exit 1; done; is newer "$(cat fay-1/f)"
            grep -q 'sync your top folder instead' fay-1.log

            rm proxy-rejects-uploads; synced fay-2; cp fay-1/f fay-2/home/paper; synced fay-2
            is newer "$(dav fay /my/home/paper/f)"
            """
        );

    [NextcloudFact]
    public Task After_a_switch_to_the_mirror_a_laptop_keeps_its_newer_files() =>
        site.RunAsync(
            """
            enroll bob; echo '10.9.0.1 storage' >>/etc/hosts; SERVER=https://storage:8444
            synced bob-1; save bob-1/home/d/old first; synced bob-1
            on box install -d -o eos /srv/eos
            on box sudo -u eos eos server --init --host box --disk /srv/eos; on box systemctl start eos
            admin token --path /eos/dev/ --tree --owner root --expires 1d >/mnt/source.token
            admin tree add /eos/dev --feed
            soon on box eos mirror add /eos/dev --from https://host1:8443 /eos/dev --accounts \
              --token-file /mnt/source.token --authority /mnt/ca.pem
            soon on box eos stat /eos/dev/home/bob/d/old
            on box eos mirror pause /eos/dev
            save bob-1/home/d/new newer; synced bob-1

            on box eos mirror promote /eos/dev --force
            on box eos password new laptop --user bob >/mnt/home/bob/webdav.txt
            hosts=$(sed 's/.* storage/10.9.0.4 storage/' /etc/hosts); echo "$hosts" >/etc/hosts
            soon eval 'try_sync bob-1; on box eos stat /eos/dev/home/bob/d/new'
            is 'newer first' "$(cat bob-1/home/d/{new,old} | xargs)"
            """
        );
}
