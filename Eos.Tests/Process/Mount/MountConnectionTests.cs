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
            python3 $REPOSITORY/Eos.Tests/Support/failing-relay.py $port last-request > port & relay=$!
            token=$(eos token --path $E/ --tree --permission rwx --owner root --expires $((EPOCHSECONDS + 900)))
            soon test -s port; mkdir m
            EOSAUTHZ=$token eos mount m --path $E --mgm http://127.0.0.1:$(cat port),http://127.0.0.1:$port
            mkdir m/last-request; wait $relay; is last-request "$(eos ls $E)"; eos umount m
            """
        );

    [FuseFact("python3")]
    public Task Delegated_locks_survive_a_kill_of_the_node() =>
        eos.RunWithNodeKillAsync("python3 $REPOSITORY/Eos.Tests/Support/mount-locks.py killed $A $NODE");
}
