using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A node shared by all tests of a class. Each test uses its own directory.</summary>
public sealed class OneNode : IAsyncLifetime
{
    internal EosProcess Node { get; private set; } = null!;

    public async Task InitializeAsync() => Node = await EosProcess.StartedAsync();

    public async Task DisposeAsync() => await Node.DisposeAsync();
}

/// <summary>Tests the command line against a node, both running as processes.</summary>
public class CommandLineProcessTests(OneNode one) : IClassFixture<OneNode>
{
    private EosProcess Node => one.Node;

    private async Task<string> Cli(int code, params string[] args) =>
        CheckedOutput(await Node.CliAsync(args), code, args);

    /// <summary>Runs a command in a separate process, for tests that depend on process behavior.</summary>
    private async Task<string> Program(int code, params string[] args) =>
        CheckedOutput(await Node.ProgramAsync(args), code, args);

    private string CheckedOutput(Outcome outcome, int code, string[] args)
    {
        Assert.True(
            outcome.Code == code,
            $"eos {string.Join(' ', args)}: exit code {outcome.Code}, not "
                + $"{code}\n{outcome.Output}{outcome.Error}\n{Node.Log}"
        );
        return code == 0 ? outcome.Output : outcome.Error;
    }

    [Fact]
    public async Task A_tree_is_uploaded_and_downloaded_with_its_contents_and_names_intact()
    {
        var source = Node.Scratch("tree");
        var back = Node.Scratch("back");
        var files = new Dictionary<string, byte[]>
        {
            ["empty"] = [],
            ["a file with blanks"] = "text"u8.ToArray(),
            ["sub/ünïcode.txt"] = Encoding.UTF8.GetBytes("grüße"),
            ["sub/deeper/three megabytes"] = Bytes(3_000_017),
            ["sub/deeper/%41&?#.txt"] = Bytes(1000),
        };
        foreach (var (name, bytes) in files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(source, name))!);
            await File.WriteAllBytesAsync(Path.Combine(source, name), bytes);
        }
        Directory.CreateDirectory(Path.Combine(source, "an empty folder"));

        var summary = await Program(0, "cp", "-r", source + "/", "/eos/dev/tree/");
        Assert.StartsWith("[eos-cp] copied 5/5 files and 3.00M in ", summary);
        Assert.Equal("a file with blanks\nan empty folder/\nempty\nsub/\n", await Cli(0, "ls", "-F", "/eos/dev/tree"));
        await Program(0, "cp", "-r", "/eos/dev/tree/", back + "/");
        foreach (var (name, bytes) in files)
            Assert.Equal(bytes, await File.ReadAllBytesAsync(Path.Combine(back, name)));
        Assert.Equal(files.Count, Directory.GetFiles(back, "*", SearchOption.AllDirectories).Length);
        Assert.True(Directory.Exists(Path.Combine(back, "an empty folder")));

        await Cli(0, "rm", "-r", "/eos/dev/tree");
        Assert.Contains("(errc=2)", await Cli(2, "ls", "/eos/dev/tree"));
    }

    [Fact]
    public async Task A_proxy_set_in_the_environment_is_not_used_for_transfers()
    {
        using var proxy = new TcpListener(IPAddress.Loopback, 0);
        proxy.Start();
        var url = $"http://{proxy.LocalEndpoint}";
        (string, string?)[] environment =
        [
            .. Node.Client,
            ("http_proxy", url),
            ("https_proxy", url),
            ("all_proxy", url),
            ("no_proxy", null),
        ];
        var stored = await Child.RunAsync(
            "eos-cli.dll",
            ["cp", "-", "/eos/dev/past the proxy"],
            environment,
            "some bytes\n"u8.ToArray()
        );
        Assert.True(stored.Code == 0, stored.Error);
        Assert.Equal(
            "some bytes\n",
            (await Child.RunAsync("eos-cli.dll", ["cat", "/eos/dev/past the proxy"], environment)).Output
        );
        Assert.False(proxy.Pending());
    }

    [Fact]
    public async Task A_dash_stands_for_standard_input_or_output()
    {
        var stored = await Child.RunAsync(
            "eos-cli.dll",
            ["cp", "-", "/eos/dev/from stdin"],
            Node.Client,
            "some bytes\n"u8.ToArray()
        );
        Assert.True(stored.Code == 0, stored.Error);
        Assert.Equal("some bytes\n", await Program(0, "cp", "/eos/dev/from stdin", "-"));
        Assert.Equal("some bytes\n", await Program(0, "cat", "/eos/dev/from stdin"));
    }

    [LinuxFact]
    public async Task Lost_output_fails_the_command_and_pipes_get_exactly_the_data()
    {
        const string Script = """
            set -eu; cd $FOLDER; F=/eos/dev/streams; seq 100000 > data
            eos() { dotnet $PROGRAM "$@"; }
            exits() { code=0; "${@:2}" || code=$?; [ $code = $1 ] || { echo "$*: got $code" >&2; return 1; }; }
            pause() { until [ -e started ]; do sleep 0.1; done; sleep 2; }

            { head -c 5 data; pause; tail -c +6 data; } | {
              python3 -c 'import os; os.set_blocking(0, False)'; touch started; eos cp - $F; }
            exits 28 eos ls /eos/dev > /dev/full; exits 28 eos --json stat /eos/missing > /dev/full
            printf '%s\n' "cat $F" "cd /eos/dev" > script; exits 28 eos source script > /dev/full
            exits 5 eos cat $F >&-
            eos cat $F | head -1; [ ${PIPESTATUS[0]} = 141 ]
            eos cp --checksum $F /dev/stdout | cmp - data
            mkfifo pipe; eos cp $F pipe & timeout 60 cmp pipe data; wait $!; [ -p pipe ]
            seq 200000 > held; exec 7<> held; eos cp $F /dev/fd/7; cmp - data <&7
            """;
        var folder = Directory.CreateDirectory(Node.Scratch("streams")).FullName;

        var outcome = await Child.RunAsync(
            "/bin/bash",
            ["-xc", Script],
            [.. Node.Client, ("FOLDER", folder), ("PROGRAM", Child.PathOf("eos-cli.dll"))]
        );

        Assert.True(outcome.Code == 0, outcome.Error);
    }

    [Fact]
    public async Task No_concurrent_append_that_succeeds_is_lost()
    {
        for (var round = 0; round < 3; round++)
        {
            var target = $"/eos/dev/appended-{round}";
            await File.WriteAllTextAsync(Node.Scratch("line"), "line\n");

            var outcomes = await Task.WhenAll(
                Enumerable
                    .Range(0, 12)
                    .Select(_ => Task.Run(() => Node.CliAsync("cp", "-a", Node.Scratch("line"), target)))
            );

            var stored = await Program(0, "cat", target);
            Assert.Equal(outcomes.Count(outcome => outcome.Code == 0), stored.Count('\n'));
        }
    }

    [Fact]
    public async Task Parallel_streams_appends_and_wildcards_copy_the_bytes_unchanged()
    {
        var one = Bytes(9_000_001);
        var two = Bytes(77);
        var back = Node.Scratch("parts-back");
        await File.WriteAllBytesAsync(Node.Scratch("one.bin"), one);
        await File.WriteAllBytesAsync(Node.Scratch("two.bin"), two);
        await Cli(0, "cp", "-p", Node.Scratch("one.bin"), Node.Scratch("two.bin"), "/eos/dev/parts/");
        Directory.CreateDirectory(back);
        Assert.StartsWith(
            "[eos-cp] copied 2/2 files",
            await Cli(0, "cp", "--streams", "4", "--rate", "500", "/eos/dev/parts/*.bin", back)
        );
        Assert.Equal(one, await File.ReadAllBytesAsync(Path.Combine(back, "one.bin")));
        await Cli(0, "cp", "-a", Node.Scratch("two.bin"), "/eos/dev/parts/one.bin");
        await Cli(0, "cp", "-a", "/eos/dev/parts/one.bin", Path.Combine(back, "two.bin"));
        byte[] whole = [.. two, .. one, .. two];
        Assert.Equal(whole, await File.ReadAllBytesAsync(Path.Combine(back, "two.bin")));
    }

    [Fact]
    public async Task Within_the_namespace_a_copy_has_the_same_checksum()
    {
        var file = Node.Scratch("original");
        await File.WriteAllBytesAsync(file, Bytes(2_500_000));
        await Cli(0, "cp", file, "/eos/dev/original");
        await Cli(0, "cp", "/eos/dev/original", "/eos/dev/copy");
        Assert.Equal(
            Xs(await Cli(0, "fileinfo", "/eos/dev/original", "-m")),
            Xs(await Cli(0, "fileinfo", "/eos/dev/copy", "-m"))
        );
    }

    [Fact]
    public async Task Failed_commands_exit_with_their_errno()
    {
        await Cli(0, "mkdir", "-p", "/eos/dev/codes/full");
        await Cli(0, "cp", Script(), "/eos/dev/codes/full/x");
        await Cli(0, "cp", Script(), "/eos/dev/codes/y");
        await Program(17, "mkdir", "/eos/dev/codes/full");
        Assert.StartsWith("error: ", await Cli(17, "mkdir", "/eos/dev/codes/full"));
        await Cli(0, "mkdir", "-p", "/eos/dev/codes/full");
        await Cli(2, "mkdir", "/eos/dev/codes/none/below");
        await Cli(2, "ls", "/eos/dev/codes/none");
        await Cli(2, "cat", "/eos/dev/codes/none");
        await Cli(2, "rm", "/eos/dev/codes/none");
        await Program(14, "stat", "/eos/dev/codes/none");
        await Cli(39, "rmdir", "/eos/dev/codes/full");
        await Cli(21, "rm", "/eos/dev/codes/full");
        await Cli(17, "file", "rename", "/eos/dev/codes/y", "/eos/dev/codes/full");
        await Cli(17, "cp", "-k", Script(), "/eos/dev/codes/y");
        await Cli(0, "mv", "/eos/dev/codes/y", "/eos/dev/codes/z");
        Assert.Equal("full\nz\n", await Cli(0, "ls", "/eos/dev/codes"));
        await Program(22, "ls", "--nonsense");
    }

    [Fact]
    public async Task A_key_holder_can_act_as_another_user_and_mode_bits_apply_to_that_user()
    {
        await Cli(0, "-r", "4001", "5001", "mkdir", "/eos/dev/own");
        Assert.Contains("uid=4001 (4001) gid=5001 (5001)", await Cli(0, "-r", "4001", "5001", "whoami"));
        Assert.Contains(" uid=4001 gid=5001 ", await Cli(0, "fileinfo", "/eos/dev/own", "-m"));
        Assert.Contains("(Operation not permitted)", await Cli(1, "-r", "4001", "5001", "mkdir", "/eos/not-mine"));
        await Cli(0, "-r", "0", "0", "mkdir", "/eos/not-theirs");
    }

    [Fact]
    public async Task Views_show_the_one_filesystem()
    {
        Assert.Contains(" stat.boot=booted configstatus=rw ", await Cli(0, "fs", "ls", "-m"));
        Assert.Contains(" online ", await Cli(0, "node", "ls"));
        Assert.Contains("default.0", await Cli(0, "group", "ls"));
        Assert.Contains(" spaceview default ", await Cli(0, "space", "ls"));
        Assert.Contains("EOS_INSTANCE=", await Cli(0, "version"));
        Assert.Contains("ns.boot.status=booted", await Cli(0, "ns", "-m"));
    }

    [Fact]
    public async Task A_shell_reading_from_a_pipe_runs_all_commands_over_one_connection()
    {
        var shell = await Child.RunAsync(
            "eos-cli.dll",
            [],
            Node.Client,
            Encoding.UTF8.GetBytes("mkdir -p /eos/dev/shell/a\ncd /eos/dev/shell\nls\npwd\nrmdir a\nls none\n")
        );
        Assert.Equal((2, "a\n/eos/dev/shell/\n"), (shell.Code, shell.Output));
        Assert.Contains("(errc=2)", shell.Error);
    }

    [Fact]
    public async Task An_unreachable_endpoint_is_skipped()
    {
        var found = await Node.ProgramAsync("--mgm", $"localhost:1,{Node.Status.Remoting}", "ls", "/eos");
        Assert.Equal(0, found.Code);
        Assert.Contains("dev\n", found.Output);
    }

    [Fact]
    public async Task The_exit_code_is_64_if_no_node_responds_within_the_timeout()
    {
        var refusal = Node.ProgramAsync("--mgm", "localhost:1", "--timeout", "5", "ls", "/eos");
        var none = await Node.ProgramAsync("--mgm", "localhost:1", "--timeout", "1", "ls", "/eos");
        Assert.Equal(64, none.Code);
        Assert.EndsWith("(errc=64) (Machine is not on the network)\n", none.Error);

        Assert.Contains(
            "eos: no gateway has responded yet: localhost:1: Connection refused. Still trying.\n",
            (await refusal).Error
        );
    }

    [Fact]
    public async Task A_client_with_a_wrong_or_missing_key_gets_a_clear_error()
    {
        var keytab = Node.Scratch("other-keytab");
        await File.WriteAllTextAsync(keytab, "akka.remote.embedded.client-key = \"0000\"\n");
        var refused = await Node.ProgramAsync("--key", keytab, "ls", "/eos");
        Assert.Equal(64, refused.Code);
        Assert.StartsWith(
            $"error: {Node.Status.Remoting} has a different key, or is not a cluster port",
            refused.Error,
            StringComparison.Ordinal
        );
        var keyless = await Child.RunAsync("eos-cli.dll", ["ls", "/eos"], [("EOS_MGM_URL", Node.Status.Remoting)]);
        Assert.Equal(64, keyless.Code);
        Assert.Contains("requires a key: specify the instance's key file with --key or EOS_KEYTAB", keyless.Error);
        Assert.Equal(2, (await Node.ProgramAsync("--key", Node.Scratch("no-keytab"), "ls", "/eos")).Code);
    }

    [Fact]
    public async Task An_interrupted_upload_leaves_nothing()
    {
        await Cli(0, "mkdir", "/eos/dev/interrupted");
        using var upload = Child.Start("eos-cli.dll", ["cp", "-", "/eos/dev/interrupted/half"], Node.Client);
        await upload.StandardInput.BaseStream.WriteAsync(Bytes(4_000_000));
        await upload.StandardInput.BaseStream.FlushAsync();
        await Child.RunAsync("/bin/sh", ["-c", $"kill -INT {upload.Id}"]);
        await upload.WaitForExitAsync().WaitAsync(TimeSpan.FromSeconds(120));
        Assert.Equal(130, upload.ExitCode);
        Assert.Equal("", await Cli(0, "ls", "/eos/dev/interrupted"));
    }

    private static byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }

    private static string Script() => Path.Combine(Eos.Tests.Architecture.SourceTree.Root, "eos");

    private static string Xs(string info) => info.Split(' ').Single(w => w.StartsWith("xs=", StringComparison.Ordinal));
}
