using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Removes and moves folders in which the real <c>nextcloudcmd</c> has changes to upload.</summary>
public sealed class NextcloudFolderTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task Changes_in_a_deleted_folder_are_uploaded_and_the_rest_disappears() =>
        site.RunAsync(
            """
            enroll ann; enroll bob; admin team add lab ann bob
            soon eval 'synced ann-1; test -d ann-1/teams/lab'; cd ann-1/teams/lab
            for file in p/same p/edited p/a/b/deep p/c/same 'ü 1/x/same' ./stays; do save "$file" first; done
            cd ../../..; synced ann-1; soon gets bob-1 teams/lab/p/a/b/deep first

            cd ann-1/teams/lab; save p/edited edited; save p/a/b/deep deep; save p/a/new/file new
            cd ../../..; rm -r bob-1/teams/lab/{p,'ü 1'}; synced bob-1
            soon loses ann-1 teams/lab/p/same
            is 'deep new edited first' "$(cat ann-1/teams/lab/{p/a/b/deep,p/a/new/file,p/edited,stays} | xargs)"

            left='p p/a p/a/b p/a/b/deep p/a/new p/a/new/file p/edited stays'
            soon holds ann-1 teams/lab "$left"; soon holds ann-2 teams/lab "$left"; soon holds bob-1 teams/lab "$left"
            soon is_idle ann-1; soon is_idle bob-1
            """
        );

    [NextcloudFact]
    public Task Changes_in_a_share_that_has_ended_stay_on_the_laptop_until_they_are_moved_away() =>
        site.RunAsync(
            """
            enroll cem; enroll dan; H=/eos/dev/home/cem; S=shared/cem/p
            synced cem-1; for file in same a/edited b/same; do save cem-1/home/p/$file first; done; synced cem-1
            as cem eos share add $H/p --with dan --write; soon gets dan-1 $S/a/edited first

            save dan-1/$S/a/edited edited; save dan-1/$S/new/file new
            as cem eos share rm $H/p --with dan; as cem eos mkdir $H/p/later
            soon eval 'try_sync dan-1; test ! -e dan-1/$S/same'
            for _ in {1..14}; do ! try_sync dan-1 || exit 1; done
            is 'a a/edited new new/file' "$(tree_of dan-1/$S)"
            is first "$(dav cem /my/home/p/a/edited)"

            mv dan-1/$S/{a,new} dan-1/home
            soon holds dan-1 shared ''; soon is_idle dan-1
            is 'edited new' "$(dav dan /my/home/a/edited) $(dav dan /my/home/new/file)"
            """
        );

    [NextcloudFact]
    public Task A_file_that_is_saved_into_a_deleted_folder_survives_whenever_that_happens() =>
        site.RunAsync(
            """
            enroll pia; H=/eos/dev/home/pia; L=pia-1/home
            synced pia-1; for n in {1..6}; do save $L/p$n/a/f first; done; synced pia-1; soon is_idle pia-1
            for n in {1..6}; do as pia eos rm -r $H/p$n; done; sleep 4 # For the ETags.

            # One folder gets a file after each sync, for as long as its path exists.
            saved=
            for n in {1..6}; do
              synced pia-1; [ -d $L/p$n/a ] || continue
              save $L/p$n/a/late $n; saved+=" $n"
            done
            soon eval 'synced pia-1; test -z "$(find $L -empty)"'; soon is_idle pia-1
            synced pia-2; is "${saved# }" "$(cat pia-2/home/*/a*/late | sort | xargs)"
            is '1 2' "${saved# }"; diff -r pia-1/home pia-2/home
            """
        );

    [NextcloudFact]
    public Task A_file_that_is_saved_into_an_emptied_share_stays_on_the_laptop() =>
        site.RunAsync(
            """
            enroll quy; enroll rob; H=/eos/dev/home/quy; S=rob-1/shared
            synced quy-1; save quy-1/home/p/f first; synced quy-1
            as quy eos share add $H/p --with rob --write; soon gets rob-1 shared/quy/p/f first; soon is_idle rob-1
            as quy eos share rm $H/p --with rob; soon loses rob-1 shared/quy/p/f
            synced rob-1; test -d $S/quy/p; save $S/quy/p/late late

            for _ in {1..14}; do ! try_sync rob-1 || exit 1; done
            keys rob; soon eval '! try_sync rob-1'
            folder=$(dirname $S/quy*/p*/late); mv "$folder" rob-1/home/p
            soon holds rob-1 shared ''; is late "$(dav rob /my/home/p/late)"
            """
        );

    [NextcloudFact]
    public Task A_moved_folder_takes_the_changes_along_and_nothing_is_downloaded() =>
        site.RunAsync(
            """
            enroll eva; H=/eos/dev/home/eva
            synced eva-1; for file in m/f/{same,a/edited} a/b/c/x z/x; do save eva-1/home/$file first; done
            synced eva-1
            from=m/f
            for to in z/f a/b/c/f a/g a/e; do
              save eva-1/home/$from/a/edited $to; as eva eos mv $H/$from $H/$to; sleep 6 # For the ETags of both paths.
              synced eva-1; is 0 "$(requests eva-1 | grep -c '"GET".*/home/' || true)"
              test ! -e eva-1/home/$from; soon eval 'synced eva-1; dav eva /my/home/$to/a/edited | grep $to'
              from=$to
            done
            soon is_idle eva-1
            is 'a a/b a/b/c a/b/c/x a/e a/e/a a/e/a/edited a/e/same m z z/x' "$(tree_of eva-1/home)"

            mv eva-1/home/a eva-1/home/z/own; synced eva-1
            save eva-1/home/z/own/e/a/edited last; as eva eos rm -r $H/z
            soon holds eva-1 home 'm z z/own z/own/e z/own/e/a z/own/e/a/edited'
            is last "$(dav eva /my/home/z/own/e/a/edited)"
            """
        );

    [NextcloudFact]
    public Task Changes_are_kept_if_their_folder_is_moved_to_one_that_the_laptop_does_not_sync() =>
        site.RunAsync(
            """
            enroll fay; H=/eos/dev/home/fay; echo home/archive/ >unsynced
            as fay eos mkdir $H/archive; sync() { try_sync fay-1 --unsyncedfolders unsynced; }
            sync; save fay-1/home/p/same first; save fay-1/home/p/a/edited first; sync

            save fay-1/home/p/a/edited edited; as fay eos mv $H/p $H/archive/p
            soon eval 'sync; dav fay /my/home/p/a/edited'
            soon holds fay-1 home 'p p/a p/a/edited' --unsyncedfolders unsynced
            is 'edited first' "$(dav fay /my/home/p/a/edited) $(dav fay /my/home/archive/p/a/edited)"
            """
        );

    [NextcloudFact]
    public Task A_laptop_can_delete_or_rename_a_folder_that_is_gone_and_a_restored_folder_comes_back() =>
        site.RunAsync(
            """
            enroll gil; H=/eos/dev/home/gil
            synced gil-1; for name in a b c; do save gil-1/home/$name/sub/f $name; done; synced gil-1

            rm -r gil-1/home/a; mv gil-1/home/b gil-1/home/d; save gil-1/home/d/sub/f edited
            for name in a b c; do as gil eos rm -r $H/$name; done
            soon eval 'try_sync gil-1; test ! -e gil-1/home/c/sub/f'
            as gil eos recycle restore $H/c
            soon holds gil-1 home 'c c/sub c/sub/f d d/sub d/sub/f'; soon is_idle gil-1
            is 'c edited' "$(dav gil /my/home/c/sub/f) $(dav gil /my/home/d/sub/f)"
            """
        );

    [NextcloudFact]
    public Task Private_contents_stay_private_if_somebody_else_takes_their_name() =>
        site.RunAsync(
            """
            enroll ida; enroll jon; admin team add crew ida jon; T=/eos/dev/teams/crew; L=ida-1/teams/crew
            soon eval 'synced ida-1; test -d $L'
            for file in again/a/f file/a/f outer/inner/f taken.txt; do save $L/$file first; done; synced ida-1
            for name in again file outer/inner taken.txt; do as ida eos share close $T/$name; done
            sleep 4; synced ida-1 # For the ETags.

            for file in again/a/f again/new/f file/a/f taken.txt; do save "$L/Private files/$file" secret; done
            as ida eos rm -r $T/{again,file,outer,taken.txt}; as jon eos mkdir -p $T/again/a
            echo open >text; for name in file outer taken.txt; do dav jon /my/teams/crew/$name -T text; done
            soon eval 'try_sync ida-1; try_sync ida-2; [ "$(grep -rl secret ida-2/teams | wc -l)" = 4 ]'
            soon gets jon-1 teams/crew/taken.txt open
            is '' "$(grep -rlE 'first|secret' jon-1/teams || true)"
            """
        );

    [NextcloudFact]
    public Task An_upload_to_a_folder_that_has_become_private_is_forbidden_and_stays_on_the_laptop() =>
        site.RunAsync(
            """
            enroll kim; enroll leo; H=/eos/dev/home/kim; S=leo-1/shared/kim/p
            synced kim-1; save kim-1/home/p/a/f first; synced kim-1
            as kim eos share add $H/p --with leo --write; soon gets leo-1 shared/kim/p/a/f first

            save $S/a/f edited; as kim eos share close $H/p/a
            soon eval 'try_sync leo-1; requests leo-1 | grep "PROPFIND.*/p/a"'
            fails 403 dav leo /remote.php/webdav/shared/kim/p/a/f -A mirall/35.0.0 -T excluded
            is 'edited first' "$(cat $S/a/f) $(dav kim /my/home/p/a/f)"
            """
        );

    [NextcloudFact]
    public Task A_new_password_protects_the_folders_that_were_synced_with_the_old_one() =>
        site.RunAsync(
            """
            enroll hal; H=/eos/dev/home/hal
            synced hal-1; save hal-1/home/p/a/b/f first; synced hal-1; soon is_idle hal-1
            keys hal; synced hal-1

            save hal-1/home/p/a/b/f edited; as hal eos rm -r $H/p/a
            soon eval 'synced hal-1; dav hal /my/home/p/a/b/f | grep edited'

            synced hal-1; save hal-1/home/p/a/b/f again; as hal eos rm -r $H/p; sleep 2 # For the ETags.
            dav hal /ocs/v2.php/core/apppassword -X DELETE; keys hal
            soon eval 'try_sync hal-1; dav hal /my/home/p/a/b/f | grep again'; soon is_idle hal-1

            # The laptop has lost its password, which stays valid.
            save hal-1/home/q/r/f first; synced hal-1; soon is_idle hal-1
            save hal-1/home/q/r/f edited; as hal eos rm -r $H/q; sleep 2; keys hal
            soon eval 'try_sync hal-1; dav hal /my/home/q/r/f | grep edited'
            """
        );

    [NextcloudFact]
    public Task A_laptop_that_switches_between_valid_passwords_keeps_its_changes_and_their_privacy() =>
        site.RunAsync(
            """
            enroll max; enroll nia; admin team add pair max nia; T=/eos/dev/teams/pair; L=max-2/teams/pair
            use() { [ -s $1.txt ] || as max eos password new $1 >$1.txt; cp $1.txt max-2.password; }
            use first; soon eval 'synced max-2; test -d $L'
            round=0
            for next in second first third second; do
              round=$((round + 1)); save $L/$round/a/f first; save $L/$round.txt first; synced max-2
              as max eos share close $T/$round.txt; soon gets max-2 "teams/pair/Private files/$round.txt" first
              soon is_idle max-2

              save $L/$round/a/f edited; save "$L/Private files/$round.txt" secret
              as max eos rm -r $T/$round{,.txt}; sleep 4
              use $next; soon eval 'synced max-2; dav max /my/teams/pair/$round/a/f'; soon is_idle max-2
              is 'edited secret' "$(dav max /my/teams/pair/$round/a/f) $(dav max /my/teams/pair/$round.txt)"
              fails 403 dav nia /my/teams/pair/$round.txt
            done
            """
        );

    [NextcloudFact]
    public Task A_new_laptop_is_not_disturbed_by_the_folders_of_one_that_is_switched_off() =>
        site.RunAsync(
            """
            enroll oda; H=/eos/dev/home/oda
            synced oda-1; for name in deleted moved renamed own z; do save oda-1/home/$name/a/f $name; done
            synced oda-1; soon is_idle oda-1
            as oda eos rm -r $H/deleted; as oda eos mv $H/moved $H/z/moved; as oda eos mv $H/renamed $H/new; sleep 4

            synced oda-2; rm -r oda-2/home/own
            for _ in {1..12}; do synced oda-2; test ! -e oda-2/home/own; done
            left='new new/a new/a/f z z/a z/a/f z/moved z/moved/a z/moved/a/f'
            is "$left" "$(tree_of oda-2/home)"; is_idle oda-2

            save oda-1/home/own/a/f edited
            left=${left/ z / own own/a own/a/f z }
            soon holds oda-1 home "$left"; soon holds oda-2 home "$left"; soon is_idle oda-1; soon is_idle oda-2
            """
        );
}
