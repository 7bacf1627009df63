using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how a mount reaches its node, and how it changes to another.</summary>
[Collection(nameof(MountCollection))]
public sealed class MountConnectionTests(MountedInstance eos)
{
    [FuseFact]
    public Task Connection_options_may_precede_the_command() =>
        eos.RunAsync(
            """
            mkdir m; echo text > $A/f; socket=$(find $EOS_DATA -name socket -print -quit)
            EOS_DATA=$L/none eos --socket $socket --timeout=60 mount m --path $E; is text "$(cat m/f)"
            eos --socket $socket umount m; silent ls m
            fails 'invalid timeout' eos --timeout soon mount m
            """
        );

    [FuseFact("python3")]
    public Task A_call_in_progress_fails_over_to_a_node_that_sees_the_client_at_another_address() =>
        eos.RunAsync(
            """
            port=$(eos status | grep -oP '^node2 .* http=\S+:\K\d+')
            # The mount may choose either address.
            python3 $REPOSITORY/Eos.Tests/Support/failing-relay.py $port last-request 127.0.0.2 > a & relays=$!
            python3 $REPOSITORY/Eos.Tests/Support/failing-relay.py $port last-request 127.0.0.3 > b & relays+=" $!"
            token=$(eos token --path $E/ --tree --permission rwx --owner root --expires $((EPOCHSECONDS + 900)))
            soon test -s a -a -s b; mkdir m
            EOSAUTHZ=$token eos mount m --path $E --mgm http://127.0.0.1:$(cat a),http://127.0.0.1:$(cat b)
            mkdir m/last-request; test -d failed; is last-request "$(eos ls $E)"; eos umount m
            kill $relays || true
            """
        );

    [FuseFact("python3")]
    public Task Without_a_node_killed_programs_end_others_wait_and_the_writes_of_all_are_stored_later() =>
        eos.RunAsync(
            """
            port=$(eos status | grep -oP '^node2 .* http=\S+:\K\d+')
            token=$(eos token --path $E/ --tree --permission rwx --owner root --expires $((EPOCHSECONDS + 900)))
            EOSAUTHZ=$token python3 $REPOSITORY/Eos.Tests/Support/mount-outage.py $port
            """
        );

    [FuseFact("python3")]
    public Task A_long_wait_for_a_data_server_is_logged_and_listed_with_its_address() =>
        eos.RunWithNodeKillAsync(
            """
            eos attr set sys.forced.layout=plain $E; head -c 1M /dev/urandom > data
            for i in {1..24}; do cp data $A/f$i; done
            mkdir w; eos mount w --path $E --foreground 2> log & server=$!; soon mountpoint -q w
            lacks wait= eos fusex ls -m
            python3 -c 'if True:
                import concurrent.futures as futures, os, sys
                files = [os.open(f"w/f{i}", os.O_RDONLY) for i in range(1, 25)]
                os.kill(int(sys.argv[1]), 9)
                list(futures.ThreadPoolExecutor(24).map(lambda file: os.pread(file, 1, 900000), files))
            ' $NODE & reader=$!

            soon grep -qP '/f\d+: Read of process \d+ has waited 1\d s for [\d.]+:\d+$' log
            address=$(grep -m1 -oP 'Read .* s for \K[\d.]+:\d+$' log)
            listed() { eos fusex ls -m > mounts && grep -qP "$L/w\S* wait=\d\d+ waitsfor=$address" mounts; }
            soon listed
            eos up; wait $reader; soon lacks wait= eos fusex ls -m; eos umount w; wait $server
            """
        );

    [FuseFact("python3")]
    public Task Delegated_locks_survive_a_kill_of_the_node() =>
        eos.RunWithNodeKillAsync("python3 $REPOSITORY/Eos.Tests/Support/mount-locks.py killed $A $NODE");
}
