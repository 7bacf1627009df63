using Eos.Kernel;
using Eos.Program;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos up</c> with fake nodes that only report their startup progress.</summary>
public sealed class LocalInstanceTests : IAsyncLifetime
{
    private const int TimeoutSeconds = 6;

    private readonly TemporaryFolder _folder = new();
    private readonly StringWriter _notices = new();
    private LocalInstance? _instance;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _instance!.DownAsync();
        Assert.All(_instance.Nodes, node => Assert.StartsWith("node1 pid=- ", node.Describe()));
        _folder.Dispose();
    }

    [Fact]
    public async Task Up_waits_beyond_the_timeout_for_a_node_that_makes_progress()
    {
        await UpAsync(
            $"for i in $(seq {TimeoutSeconds + 2}); do says starting applied=$i/100; sleep 1; done; says up; idles"
        );
        Assert.Contains("state=up", _instance!.Node(1).Describe(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_makes_no_progress_times_out_even_if_it_keeps_restarting()
    {
        var failure = await Assert.ThrowsAsync<EosException>(() =>
            UpAsync("while sleep 0.5; do says starting; sleep 0.5; says waiting-for-group applied=5/100; done")
        );
        Assert.StartsWith("node1 did not come up", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_exits_is_reported_with_its_last_output()
    {
        await Assert.ThrowsAsync<EosException>(() => UpAsync("echo no such setting; exit 22"));
        Assert.Contains("no such setting", _notices.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_keeps_its_remoting_port_after_the_port_file_is_deleted()
    {
        const string Life = "says up remoting=127.0.0.1:$(cat $folder/remoting.port); idles";
        await UpAsync(Life);
        var node = _instance!.Node(1);
        var place = node.RemotingAddress;
        await _instance.DownAsync();
        File.Delete(node.PathOf("remoting.port"));

        await UpAsync(Life);

        Assert.Equal(place, node.Status?["remoting"]);
    }

    [Fact]
    public async Task A_node_is_still_found_while_its_process_execs_another_program()
    {
        await UpAsync(
            """
            [ -e $folder/node.status ] || says up
            echo >> $folder/starts
            exec bash "$0" "$@"
            """
        );
        var node = _instance!.Node(1);
        var starts = new FileInfo(node.PathOf("starts"));

        for (; !starts.Exists || starts.Length < 200; starts.Refresh())
            Assert.NotNull(node.Pid);
    }

    [CompilerFact]
    public async Task A_node_is_not_considered_stopped_while_one_of_its_threads_still_runs()
    {
        const string Source = """
            #include <pthread.h>
            #include <signal.h>
            #include <stdlib.h>
            #include <unistd.h>
            static void *linger(void *unused) { sleep(1); unlink("lingers"); _exit(0); }
            int main(void) {
                sigset_t stop; int got; pthread_t last;
                sigemptyset(&stop); sigaddset(&stop, SIGTERM); sigprocmask(SIG_BLOCK, &stop, 0);
                if (system("touch lingers; echo 'node1 roles=- state=up' > part; mv part node.status")) return 1;
                sigwait(&stop, &got); pthread_create(&last, 0, linger, 0); pthread_exit(0);
            }
            """;
        await File.WriteAllTextAsync(_folder.Of("life.c"), Source);
        var made = await Child.RunAsync("cc", ["-pthread", "-o", _folder.Of("life"), _folder.Of("life.c")]);
        Assert.True(made.Code == 0, $"{made}");
        await UpAsync("""cd $folder; exec ../life "$@" """);
        var mark = _instance!.Node(1).PathOf("lingers");
        Assert.True(File.Exists(mark));

        await _instance.DownAsync();

        Assert.False(File.Exists(mark));
    }

    private Task UpAsync(string life)
    {
        var script = $$"""
            says() { echo "node1 roles=- state=$1 $2" >"$folder/part"; mv "$folder/part" "$folder/node.status"; }
            idles() { while sleep 1; do :; done; }
            folder=$2
            {{life}}
            """;
        File.WriteAllText(_folder.Of("node.sh"), script);
        _instance = new LocalInstance(
            _folder.Path,
            ["bash", _folder.Of("node.sh")],
            TimeSpan.FromSeconds(TimeoutSeconds),
            _notices
        )
        {
            UsesFreePorts = true,
        };
        return _instance.UpAsync(1, null);
    }
}
