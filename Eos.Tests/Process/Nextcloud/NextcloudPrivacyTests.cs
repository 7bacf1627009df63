using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Works in and beside the folder <c>Private files</c> with the real <c>nextcloudcmd</c>.</summary>
public sealed class NextcloudPrivacyTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task What_is_saved_below_the_folder_is_private_and_nothing_else_is() =>
        InTeamAsync(
            "ann",
            "bob",
            """
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000
            for name in a.txt b.txt c.pdf d/e/f; do save "$P/$name" secret; done; synced $A-1
            sleep 10 # Eos rejects the deletion of a file that has just changed.

            mv "$P/a.txt" "$P/a.md"; save "$P/a.md" 'secret, changed'; head -c 3000000 /dev/urandom >"$P/large"
            mv "$P/b.txt" "$P/b.old"; save "$P/b.txt" 'secret, new'; mv "$P/d" "$P/d.old"; mkdir "$P/d"
            rm "$P/c.pdf"; save $L/poster.pdf open; synced $A-1

            soon holds $B-1 $TEAM poster.pdf
            is 'a.md b.old b.txt d d.old large poster.pdf' "$(as $A eos ls $T | xargs)"
            soon eval 'synced $A-1 $A-2; diff -r $L $A-2/$TEAM'
            has -rw------+ "$(as $A eos ls -l $T/d.old/e)"
            """
        );

    [NextcloudFact]
    public Task A_move_into_the_folder_closes_an_entry_and_a_move_out_of_it_opens_one() =>
        InTeamAsync(
            "cem",
            "dan",
            """
            for name in a b d/f other/g; do save $L/$name text; done; synced $A-1; soon gets $B-1 $TEAM/a text

            mkdir "$P"; mv $L/a $L/d "$P"; mv $L/other/g "$P/h"; synced $A-1
            soon holds $B-1 $TEAM 'b other'
            mv "$P/a" $L; mv "$P/d" $L/other/e; synced $A-1
            soon holds $B-1 $TEAM 'a b other other/e other/e/f'

            # Nothing was closed elsewhere, so there is no hold.
            save $L/new open; synced $A-1; is open "$(dav $B /my/$TEAM/new)"
            mv "$P" $L/other; synced $A-1; is 'e h' "$(as $A eos ls $T/other | xargs)"
            fails 403 dav $B /my/$TEAM/other/h

            mv $L/other/Private\ files $L/other/mine; ! try_sync $A-1 || exit 1
            is text "$(cat $L/other/Private\ files/h)"; fails 403 dav $B /my/$TEAM/other/h
            soon is_idle $A-1; rm -r $L/other/Private\ files; synced $A-1
            is e "$(as $A eos ls $T/other)"; has h "$(binned $A)"
            """
        );

    [NextcloudFact]
    public Task An_entry_that_is_closed_elsewhere_moves_without_a_download_and_its_renamed_copy_stays_private() =>
        InTeamAsync(
            "eva",
            "fay",
            """
            for name in same edited renamed kept/f moved/f; do save $L/$name text; done; synced $A-1; soon is_idle $A-1
            for name in same edited renamed kept moved; do as $A eos share close $T/$name; done
            sleep 4 # For the ETags.
            save $L/edited secret; mv $L/renamed $L/a.md; save $L/a.md secret; mv $L/moved $L/z; save $L/z/f secret
            save $L/kept/new secret; synced $A-1
            is '' "$(requests $A-1 | grep -E '"GET".*/(same|kept/f)' || true)"

            soon is_idle $A-1; synced $A-2 $B-1
            is 4 "$(grep -rl secret $A-2/teams | grep -c 'Private files')"; is '' "$(grep -rl . $B-1/teams || true)"
            save $L/later open; synced $A-1; is open "$(dav $B /my/$TEAM/later)"
            """
        );

    [NextcloudFact("fusermount3")]
    public Task A_save_in_a_private_folder_does_not_reach_a_hard_link_outside_it() =>
        InTeamAsync(
            "vic",
            "wes",
            """
            save $L/d/f open; synced $A-1
            mkdir $A-mount; HOME=/mnt/home/$A eos mount $A-mount --path $T
            ln $A-mount/d/f $A-mount/link; fusermount3 -u $A-mount; soon gets $A-1 $TEAM/link open
            mkdir "$P"; mv $L/d "$P"; synced $A-1; soon is_idle $A-1

            save "$P/d/f" secret; synced $A-1
            is open "$(dav $B /my/$TEAM/link)"
            soon eval 'synced $A-2; grep -r secret "$A-2/$TEAM/Private files/d"'
            """
        );

    [NextcloudFact]
    public Task A_hold_outlasts_failed_uploads() =>
        InTeamAsync(
            "gil",
            "hal",
            """
            save $L/review text; synced $A-1; soon is_idle $A-1
            as $A eos share close $T/review; admin attr set "sys.acl=u:$A:!w" $T; sleep 4 # For the ETags.
            mv $L/review $L/final; save $L/final secret
            for _ in {1..8}; do ! try_sync $A-1 || exit 1; done

            admin attr rm sys.acl $T; soon gets $A-1 "$TEAM/Private files/final" secret
            fails 403 dav $B /my/$TEAM/final
            """
        );

    [NextcloudFact]
    public Task A_move_into_the_folder_that_never_reaches_a_node_is_undone_with_an_error_and_leaves_no_trace() =>
        InTeamAsync(
            "odo",
            "pim",
            """
            save $L/paper/draft text; save "$L/Private files/diary" secret; synced $A-1
            soon is_idle $A-1; start_proxy; touch proxy-rejects-moves
            received() { requests $A-1 | grep -v MOVE | grep -oP '(PROPFIND|PUT|POST|MKCOL|GET|DELETE).*?/dav/\S*'; }
            synced $A-1; synced $A-1; received >without-move

            mv $L/paper "$L/Private files"; ! try_sync $A-1 || exit 1
            rm proxy-rejects-moves
            test -f $L/paper/draft; test -s without-move; received | diff without-move -
            """
        );

    [NextcloudFact]
    public Task A_laptop_that_syncs_only_one_folder_gets_a_hold_and_gets_out_of_it() =>
        InTeamAsync(
            "ida",
            "jon",
            """
            one() { try_sync $A-3 --path /$TEAM/paper; }
            as $A eos mkdir $T/paper; one; save $A-3/review text; save $A-3/sub/f text; one; one
            as $A eos share close $T/paper/review; mv $A-3/review $A-3/final; save $A-3/final secret; one
            is secret "$(dav $A /my/$TEAM/paper/final)"; fails 403 dav $B /my/$TEAM/paper/final

            for _ in {1..6}; do one; done
            save $A-3/later open; one; is open "$(dav $B /my/$TEAM/paper/later)"
            """
        );

    [NextcloudFact]
    public Task A_private_file_that_is_made_elsewhere_starts_no_hold() =>
        InTeamAsync(
            "kim",
            "leo",
            """
            save $L/first text; synced $A-1 $A-2; sleep 2
            save "$A-2/$TEAM/Private files/diary" secret; synced $A-2; sleep 4 # For the ETags.

            save $L/poster open; synced $A-1
            is 'secret open' "$(cat "$P/diary") $(dav $B /my/$TEAM/poster)"
            """
        );

    [NextcloudFact]
    public Task What_was_saved_in_a_folder_whose_move_is_refused_stays_private() =>
        InTeamAsync(
            "max",
            "nia",
            """
            save $B-1/$TEAM/theirs/f text; synced $B-1; soon gets $A-1 $TEAM/theirs/f text; soon is_idle $A-1
            mkdir "$P"; mv $L/theirs "$P"; save "$P/theirs/f" secret; save "$P/theirs/new" secret
            ! try_sync $A-1 || exit 1; grep -q 'only its owner' $A-1.log

            soon is_idle $A-1; synced $A-2 $B-1
            is 2 "$(grep -rl secret $A-2/teams | wc -l)"; is 'theirs theirs/f' "$(tree_of $B-1/$TEAM)"
            is text "$(cat $B-1/$TEAM/theirs/f)"
            """
        );

    [NextcloudFact]
    public Task A_name_that_a_hidden_entry_has_is_rejected_until_it_is_changed() =>
        InTeamAsync(
            "oda",
            "pia",
            """
            for name in drafts/f note; do save "$B-1/$TEAM/Private files/$name" theirs; done; synced $B-1
            save $L/drafts/chapter mine; save $L/note mine
            for _ in {1..4}; do ! try_sync $A-1 || exit 1; done
            grep -q 'give yours another name' $A-1.log

            mv $L/drafts $L/mine; mv $L/note $L/mine; synced $A-1
            is 'mine mine' "$(dav $B /my/$TEAM/mine/chapter) $(dav $B /my/$TEAM/mine/note)"
            """
        );

    [NextcloudFact]
    public Task The_recipient_of_a_share_closes_and_opens_her_own_entries_in_it() =>
        site.RunAsync(
            """
            enroll sam; enroll tim; enroll una; H=/eos/dev/home/sam; S=shared/sam/p
            as sam eos mkdir $H/p; as sam eos share add $H/p --with tim,una --write
            soon eval 'synced tim-1; test -d tim-1/$S'; save tim-1/$S/a text; save tim-1/$S/d/f text; synced tim-1
            soon holds una-1 $S 'a d d/f'

            mkdir "tim-1/$S/Private files"; mv tim-1/$S/{a,d} "tim-1/$S/Private files"; synced tim-1
            soon holds una-1 $S ''
            mv "tim-1/$S/Private files"/* tim-1/$S; synced tim-1; soon holds una-1 $S 'a d d/f'
            """
        );

    [NextcloudFact]
    public Task A_private_file_that_its_user_could_not_read_stays_on_the_laptop() =>
        site.RunAsync(
            """
            enroll quy; enroll rob; H=/eos/dev/home/rob; L=quy-1/shared/rob/own
            as rob eos mkdir $H/own; as rob eos share add $H/own --with quy --write
            admin attr set 'sys.owner.auth=*' $H/own; soon eval 'synced quy-1; test -d $L'

            save "$L/Private files/work" work; for _ in {1..4}; do ! try_sync quy-1 || exit 1; done
            is work "$(cat "$L/Private files/work"; as rob eos ls $H/own)"
            """
        );

    /// <summary>Runs a script for two members. The first has the team at <c>$L</c>, with <c>$P</c> in it.</summary>
    private Task<string> InTeamAsync(string first, string second, string script) =>
        site.RunAsync(
            $$"""
            A={{first}} B={{second}}; enroll $A; enroll $B; admin team add $A-lab $A $B
            TEAM=teams/$A-lab; T=/eos/dev/$TEAM; L=$A-1/$TEAM; P="$L/Private files"
            soon eval 'synced $A-1 $B-1; test -d $L && test -d $B-1/$TEAM'
            {{script}}
            """
        );
}
