using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Moves private entries on a laptop while they change in the instance.</summary>
public sealed class NextcloudMoveTests(NextcloudSite site) : IClassFixture<NextcloudSite>
{
    [NextcloudFact]
    public Task A_private_folder_that_is_moved_on_both_sides_stays_private() =>
        site.RunAsync(
            """
            enroll ann; enroll bob; admin team add lab ann bob; T=/eos/dev/teams/lab; L=ann-1/teams/lab
            soon eval 'synced ann-1; test -d $L'
            # conflict PRIVATE COMMAND FROM TO: runs the command in the instance, and a move on the laptop.
            conflict() {
              save $L/$1/in/old secret; synced ann-1; as ann eos share close $T/$1; sleep 4; synced ann-1
              eval "$2"; save $L/$1/in/new "secret $4"; mv $L/$3 $L/$4; sleep 4 # For the ETags.
              synced ann-1 ann-1 ann-1 ann-1; soon eval "synced ann-1 ann-2; grep -rx 'secret $4' ann-2/teams"
              synced bob-1; test -d bob-1/teams/lab; is '' "$(grep -rl secret bob-1/teams || true)"
              soon is_idle ann-1
            }
            conflict a 'as ann eos mv $T/a $T/a1' a a2
            conflict b/p 'as bob eos mv $T/b $T/b1' b b2
            conflict c/p 'as ann eos mv $T/c $T/b1/c' c c2
            conflict d 'as ann eos mv $T/d $T/b1/d' d 0
            conflict e/f/p 'as ann eos rm -r $T/e' e/f/p 1

            save $L/later/f open; synced ann-1; is open "$(dav bob /my/teams/lab/later/f)"
            """
        );

    [NextcloudFact]
    public Task A_private_folder_that_was_replaced_in_the_instance_stays_private_under_a_new_name() =>
        site.RunAsync(
            """
            enroll cem; enroll dan; admin team add crew cem dan; T=/eos/dev/teams/crew; L=cem-1/teams/crew
            soon eval 'synced cem-1; test -d $L'
            for name in a b/p; do save $L/$name/old first; done; synced cem-1
            for name in a b/p; do as cem eos share close $T/$name; done; sleep 4; synced cem-1 # For the ETags.

            for name in a b/p; do
              as cem eos rm -r $T/$name; as dan eos mkdir $T/$name
              for file in old new sub/f; do save $L/$name/$file secret; done
            done
            mv $L/a $L/a2; mv $L/b $L/b2; sleep 4; synced cem-1
            for file in {a2,b2/p}/{old,new,sub/f}; do
              is secret "$(dav cem /my/teams/crew/$file)"; fails 403 dav dan /my/teams/crew/$file
            done
            """
        );

    [NextcloudFact]
    public Task A_private_file_that_is_moved_on_a_laptop_stays_private_whatever_happened_to_the_original() =>
        site.RunAsync(
            """
            enroll eva; enroll fay; admin team add pair eva fay; T=/eos/dev/teams/pair; L=eva-1/teams/pair
            soon eval 'synced eva-1; test -d $L'
            for name in changed.a deleted.b renamed.c same.d; do save $L/m/$name secret; done
            mkdir $L/{a,z}; synced eva-1
            for name in changed.a deleted.b renamed.c same.d; do as eva eos share close $T/m/$name; done
            sleep 4; synced eva-1 # For the ETags.

            echo other >text; dav eva /my/teams/pair/m/changed.a -T text
            as eva eos rm $T/m/deleted.b; as eva eos mv $T/m/renamed.c $T/m/other.c
            mv $L/m/changed.a $L/a/1.a; mv $L/m/deleted.b $L/z/2.b; mv $L/m/renamed.c $L/m/3.c; mv $L/m/same.d $L/a/4.d
            save $L/a/open.e open; sleep 4; synced eva-1
            for file in a/1.a z/2.b m/3.c a/4.d; do
              is secret "$(dav eva /my/teams/pair/$file)"; fails 403 dav fay /my/teams/pair/$file
            done

            save $L/z/open.d open; synced eva-1
            is 'open open' "$(dav fay /my/teams/pair/a/open.e) $(dav fay /my/teams/pair/z/open.d)"
            """
        );
}
