using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Renames private files on a laptop in ways that the client uploads as new files. It sends its requests in the order
/// of the paths, so each case has a name before the original and one after it.
/// </summary>
public sealed class NextcloudRenameTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task A_changed_private_file_stays_private_under_a_new_name_in_another_folder() =>
        site.RunAsync(
            """
            enroll ann; enroll bob; admin team add lab ann bob; T=/eos/dev/teams/lab; L=ann-1/teams/lab
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000 OWNCLOUD_MAX_PARALLEL=1
            names='m/first.a m/last.b m/large.c old/sub/first.d old/last.e'
            soon eval 'synced ann-1; test -d $L'
            for name in $names; do save $L/$name secret; done; save $L/a/early.a open; mkdir $L/z; synced ann-1
            for name in $names; do as ann eos share close $T/$name; done
            sleep 10; synced ann-1 # Eos rejects the deletion of a file that has just changed.

            cd $L; mv m/first.a a/1.a; mv m/last.b z/2.b; mv m/large.c a/3.c; mv old/sub/first.d a/4.d
            mv old/last.e z/5.e; rm -r old; moved='a/1.a z/2.b a/3.c a/4.d z/5.e'
            echo more | tee -a $moved >/dev/null; head -c 3000000 /dev/urandom >>a/3.c; save a/other.txt open
            cd - >/dev/null; synced ann-1
            for file in $moved; do
              dav ann /my/teams/lab/$file | cmp - $L/$file; fails 403 dav bob /my/teams/lab/$file
            done

            synced ann-1 ann-1; save $L/a/late.a open; synced ann-1
            for file in early.a other.txt late.a; do is open "$(dav bob /my/teams/lab/a/$file)"; done
            """
        );

    [NextcloudFact]
    public Task A_renamed_private_file_stays_private_if_its_old_name_is_used_again() =>
        site.RunAsync(
            """
            enroll cem; enroll dan; admin team add crew cem dan; T=/eos/dev/teams/crew; L=cem-1/teams/crew
            export OWNCLOUD_MAX_PARALLEL=1
            soon eval 'synced cem-1; test -d $L'
            for name in m1.txt m2.txt; do save $L/$name secret; done; synced cem-1
            for name in m1.txt m2.txt; do as cem eos share close $T/$name; done; sleep 4; synced cem-1 # For the ETags.

            mv $L/m1.txt $L/a.old; mv $L/m2.txt $L/z.old
            for name in m1.txt m2.txt; do save $L/$name secret; done; save $L/other.txt opened; synced cem-1
            for file in a.old z.old m1.txt m2.txt; do
              is secret "$(dav cem /my/teams/crew/$file)"; fails 403 dav dan /my/teams/crew/$file
            done
            is opened "$(dav dan /my/teams/crew/other.txt)"
            """
        );

    [NextcloudFact]
    public Task A_renamed_private_file_stays_private_if_its_upload_fails_in_many_syncs() =>
        site.RunAsync(
            """
            enroll eva; enroll fay; H=/eos/dev/home; L=eva-1/shared/fay
            as fay eos mkdir $H/fay/a
            as fay eos share add $H/fay/a --with eva
            soon eval 'synced eva-1; test -d $L/a'
            save eva-1/home/f.txt secret; synced eva-1; as eva eos share close $H/eva/f.txt; sleep 10; synced eva-1

            mv eva-1/home/f.txt $L/a/g.txt; echo more >>$L/a/g.txt
            for _ in 1 2 3 4 5; do try_sync eva-1 || true; done
            is '' "$(as eva eos ls $H/eva; as fay eos ls $H/fay/a)"

            as fay eos share add $H/fay/a --with eva --write
            soon eval 'try_sync eva-1; dav eva /my/shared/fay/a/g.txt | cmp - $L/a/g.txt'
            enroll gus; as fay eos share add $H/fay/a --with gus
            soon dav gus /my/shared/fay/a -X PROPFIND -H 'Depth: 1'; fails 403 dav gus /my/shared/fay/a/g.txt
            """
        );

    [NextcloudFact]
    public Task An_upload_that_its_user_could_not_read_stays_on_the_laptop() =>
        site.RunAsync(
            """
            enroll hal; enroll ida; H=/eos/dev/home; L=hal-1/shared/ida/own
            export OWNCLOUD_{,MIN_,MAX_}CHUNK_SIZE=1000000 OWNCLOUD_MAX_PARALLEL=1
            as ida eos mkdir $H/ida/own; as ida eos share add $H/ida/own --with hal --write
            admin attr set 'sys.owner.auth=*' $H/ida/own
            soon eval 'synced hal-1; test -d $L'
            save hal-1/home/f.dat secret; synced hal-1; as hal eos share close $H/hal/f.dat; sleep 10; synced hal-1

            rm hal-1/home/f.dat; save $L/small.dat work; head -c 3000000 /dev/urandom >$L/large.dat
            for _ in 1 2 3 4; do try_sync hal-1 || true; sleep 2; done # For the ETags.
            is 'large.dat small.dat' "$(ls $L | xargs)"; is '' "$(as ida eos ls $H/ida/own)"

            mv $L/small.dat $L/work.dat; soon eval 'try_sync hal-1; as hal eos cat $H/ida/own/work.dat'
            """
        );

    [NextcloudFact]
    public Task Renames_and_deletions_of_open_files_close_nothing() =>
        site.RunAsync(
            """
            enroll jon; enroll kim; admin team add duo jon kim; T=/eos/dev/teams/duo; L=jon-1/teams/duo
            export OWNCLOUD_MAX_PARALLEL=1
            soon eval 'synced jon-1; test -d $L'
            for name in old/was.pdf m/notes.rst p/notes.rst a/first; do save $L/$name text; done; synced jon-1
            for name in old/was.pdf p/notes.rst; do as jon eos share close $T/$name; done; sleep 4; synced jon-1
            as jon eos share open $T/old/was.pdf; sleep 4; synced jon-1 # For the ETags.

            rm -r $L/old; mv $L/m/notes.rst $L/a/z.rst; for name in new.pdf new.rst; do save $L/a/$name open; done
            synced jon-1
            for name in new.pdf new.rst; do is open "$(dav kim /my/teams/duo/a/$name)"; done
            """
        );
}
