using Eos.Tests.Support.Deaths;

namespace Eos.Tests.Support.Chaos;

/// <summary><c>./eos chaos --mount</c>: two mounts share files while nodes and workers fail.</summary>
internal static class MountChaos
{
    /// <summary>Saves the pids of this instance's mount supervisors, found by their workers' folders.</summary>
    private const string NoteSupervisors = """
        for mount in a b; do
          folder=$(realpath $ROOT)/$mount
          worker=$(grep -lsz "^EOS_MOUNT_WORKER=[0-9]*:$folder$" /proc/[0-9]*/environ | cut -d/ -f3 || true)
          ps -o ppid= -p $worker | xargs > $ROOT/$mount.pid
        done
        """;

    private const string Machines = """
        machine() { /usr/bin/python3 -B $REPOSITORY/Eos.Tests/Support/Deaths/loopback_machine.py "$@"; }
        pid_of() { eos status | sed -n "s/^node$1 pid=\([0-9]*\).*/\1/p"; }
        start_on_machine() { machine run $ROOT/machine$1 eos up; }

        """;

    /// <summary>Restarts one node at a time, because <c>eos up</c> starts all that are missing.</summary>
    private const string MoveToMachines = """
        for node in 1 2 3; do
          pid=$(pid_of $node); kill $pid; soon lacks "^node$node pid=[0-9]" sh -c 'eos status || true'
          mkdir $ROOT/machine$node; machine install $ROOT/machine$node $EOS_DATA/node$node; start_on_machine $node
        done
        """;

    /// <summary><c>$FAULT</c> is the argument of a silent fault, or empty for SIGKILL.</summary>
    private const string Round = """
        begin_fault() { if [ $FAULT ]; then machine begin $ROOT/machine$NODE $victim $FAULT; else kill -9 $victim; fi; }
        end_fault() {
          [ ! $FAULT ] || machine end $ROOT/machine$NODE
          if [ -d $ROOT/machine$NODE ]; then start_on_machine $NODE; else eos up; fi
        }
        strike() { soon pgrep -P $(cat $ROOT/$1.pid); kill -9 $(pgrep -n -P $(cat $ROOT/$1.pid)) || true; }
        pause() { local worker=$(pgrep -n -P $(cat $ROOT/$1.pid)); kill -STOP $worker; sleep 3; kill -CONT $worker; }
        ((SEED % 2)) || eos attr set sys.versioning=2 $E
        disk=$(eos fs ls -m | grep "/node$NODE/" | grep -oPm1 '(^| )id=\K\d+') # the others must take both replicas
        ((SEED % 3)) || eos fs config $disk configstatus=drain
        python3 $REPOSITORY/Eos.Tests/Support/mount-sharing.py shared_log stop & logger=$!
        mkdir -m 777 $A/quota; eos quota set -u 4002 -v 8M -i 100 -p $E/quota; eos space quota default on
        cp $REPOSITORY/Eos.Tests/Support/mount-sharing.py .; sleep 2 # until all gateways know the quota node
        A=$A/quota as 4002 /usr/bin/python3 mount-sharing.py granted & filler=$!
        victim=$(pid_of $NODE)
        python3 $REPOSITORY/Eos.Tests/Support/mount-calls.py close_to_open $SEED stop > $ROOT/checked & checker=$!
        pause a; pause b
        sleep $((2 + SEED % 5)); begin_fault; sleep $((1 + SEED % 11)); strike a; end_fault; strike b; sleep 3
        strike a; strike b
        touch stop; wait $checker; wait $logger; wait $filler; eos fs config $disk configstatus=rw
        rm $A/quota/*; eos quota rmnode -p $E/quota --really-want; rm -r $A
        """;

    public static async Task<int> RunAsync(TimeSpan time, int seed)
    {
        if (new FuseFactAttribute("python3", "pgrep").Skip is { } lack)
        {
            Console.Error.WriteLine(lack);
            return 1;
        }

        Console.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var eos = new MountedInstance();
        await eos.InitializeAsync();
        try
        {
            await eos.RunAsync(NoteSupervisors);
            if (LoopbackMachine.IsPossible)
                await eos.RunAsync(Machines + MoveToMachines);
            var began = TimeProvider.System.GetTimestamp();
            do
            {
                var node = random.Next(1, 4);
                var fault = SilentFault.ChooseSometimes(random);
                var variables = $"NODE={node} SEED={random.Next()} FAULT={fault?.Argument}";
                var said = await eos.RunForOutputAsync($"{variables}\n{{ {Machines}{Round}\n}} >&2; cat $ROOT/checked");
                Console.Write($"{fault?.Name ?? "kill -9"} of node{node}, and both workers killed: {said}");
            } while (TimeProvider.System.GetElapsedTime(began) < time);
            Console.WriteLine(
                "every open saw what was closed before it, every append counted once, and no call failed"
            );
            return 0;
        }
        catch (Xunit.Sdk.XunitException failure)
        {
            Console.Error.WriteLine(failure.Message);
            return 1;
        }
        finally
        {
            await eos.DisposeAsync();
        }
    }
}
