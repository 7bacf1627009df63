using System.Buffers.Binary;
using System.Text;
using Eos.Gateway;
using Eos.Host.XRootD;
using Eos.Host.XRootD.Commands;
using Eos.Tests.Support;
using Eos.Tests.Unit.Http;
using static Eos.Tests.Support.ProtobufMessage;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests commands of CERN's EOS client, which opens a /proc file and reads the response from it.</summary>
public sealed class CommandFileTests : IDisposable
{
    private const int Question = 3001,
        Close = 3003,
        Open = 3010,
        Read = 3013,
        Stat = 3017;
    private const string ForReading = "0000 0450";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task The_response_has_the_format_that_the_EOS_client_expects()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        port.Gateway.Directory("/eos/dev/a&b").File("/eos/dev/a&b/c&d", 5);
        using var client = await RootClient.OpenedAsync(port.RootPort);

        Assert.Equal(
            "mgm.proc.stdout=Virtual Identity: uid=7 gid=8\n&mgm.proc.stderr=&mgm.proc.retc=0\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=whoami&eos.ruid=7&eos.rgid=8")
        );
        var claim = port.Gateway.Requests.OfType<GatewayProtocol.Administer>().Last().Head.Claim;
        Assert.Equal((99u, 7u), (claim.Uid, claim.RoleUid!.Value));
        Assert.Equal(
            "mgm.proc.stdout=c#and#d\n&mgm.proc.stderr=&mgm.proc.retc=0\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=ls&mgm.path=/#curl#/eos/dev/a%26b&eos.encodepath=1")
        );
        Assert.Equal(
            "mgm.proc.stdout=&mgm.proc.stderr=error: List: no such file or directory&mgm.proc.retc=2\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=ls&mgm.path=/eos/none")
        );
        Assert.Equal(
            "c&d\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=ls&mgm.path=/eos/dev/a#AND#b&mgm.format=fuse")
        );
        Assert.Equal(
            "mgm.proc.stdout=/eos/dev/a&b/c&d\n&mgm.proc.stderr=&mgm.proc.retc=0",
            await RunAsync(client, "/proc/user/?" + Query((5, Write((1, true), (43, "/eos/dev/a&b")))))
        );
    }

    /// <summary>An argument is never interpreted as an option and is never modified.</summary>
    [Fact]
    public async Task Arguments_with_special_characters_arrive_unchanged()
    {
        string[] texts =
        [
            "a b",
            "--",
            "-r",
            "--comment",
            "a=b:c",
            "=",
            "'\"\\",
            "@file",
            "%41+&;|$(x)`",
            "line\nend",
            "ünï \u2028",
        ];
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        foreach (var text in texts)
        {
            var path = $"/eos/dev/{text}";

            await RunAsync(client, $"/proc/user/?mgm.cmd=mkdir&mgm.path={Uri.EscapeDataString(path)}&eos.encodepath=1");
            Assert.Equal(path, Asked<GatewayProtocol.MakeDirectory>().Path);

            var value = Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
            await RunAsync(
                client,
                $"/proc/user/?mgm.cmd=attr&mgm.subcmd=set&mgm.attr.key=k&mgm.attr.value=base64:{value}&mgm.path=/eos/dev"
            );
            Assert.Equal(text, Asked<GatewayProtocol.ChangeAttributes>().Set["k"]);

            await RunAsync(client, "/proc/user/?" + Query((5, Write((43, path), (44, text)))));
            Assert.Equal((path, text), (Asked<GatewayProtocol.Find>().Path, Asked<GatewayProtocol.Find>().Query.Name));
        }

        T Asked<T>() => port.Gateway.Requests.OfType<T>().Last();
    }

    [Fact]
    public async Task Query_keys_inside_a_path_do_not_change_the_role_of_the_caller()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        await RunAsync(client, "/proc/user/?mgm.cmd=mkdir&mgm.path=/eos/dev/a?eos.ruid=5");
        var made = port.Gateway.Requests.OfType<GatewayProtocol.MakeDirectory>().Last();
        Assert.Equal(("/eos/dev/a?eos.ruid=5", null), (made.Path, made.Head.Claim.RoleUid));
    }

    [Fact]
    public async Task JSON_output_has_the_result_under_the_name_of_the_command()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        const string json = "&mgm.format=json";
        Assert.Equal(
            "mgm.proc.json={\"errormsg\":\"\",\"whoami\":[{\"uid\":99,\"gid\":99}],\"retc\":\"0\"}\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=whoami" + json)
        );
        Assert.Equal(
            "mgm.proc.json={\"errormsg\":\"\",\"map\":{\"ls\":[{\"line\":\"ls\"}]},\"retc\":\"0\"}\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=map&mgm.subcmd=ls" + json)
        );
        Assert.Equal(
            "mgm.proc.json={\"errormsg\":\"\",\"mkdir\":[],\"retc\":\"0\"}\n",
            await RunAsync(client, "/proc/user/?mgm.cmd=mkdir&mgm.path=/eos/dev/x" + json)
        );
        Assert.StartsWith(
            "mgm.proc.json={\"errormsg\":\"List: no such",
            await RunAsync(client, "/proc/user/?mgm.cmd=ls&mgm.path=/eos/none" + json),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Invalid_commands_return_an_error_code_and_invalid_handles_are_rejected()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        Assert.EndsWith(
            "&mgm.proc.retc=95\n",
            await RunAsync(client, "/proc/admin/?mgm.cmd=nothing"),
            StringComparison.Ordinal
        );
        Assert.EndsWith(
            "&mgm.proc.retc=22",
            await RunAsync(client, "/proc/user/?mgm.cmd.proto=KgP/"),
            StringComparison.Ordinal
        );
        Assert.Equal(3004, (await client.AskAsync(Read, "00000007")).Number);
        Assert.Equal(3004, (await client.AskAsync(Close, "00000007")).Number);
        Assert.Equal(3000, (await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami&eos.ruid=x")).Number);
    }

    [Fact]
    public async Task The_size_and_number_of_open_responses_per_client_are_limited()
    {
        CommandRunner run = (_, args, _, output, _, _) =>
        {
            for (var i = 0; args[0] == "motd" && i < 65; i++)
                output.Write(new string('x', 1 << 20));
            return Task.FromResult(0);
        };
        await using var port = await NamespacePort.StartAsync(_folder.Path, commands: run);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        for (var i = 0; i < 2; i++) // An oversized response does not use up the budget of the next one.
            Assert.EndsWith(
                "mgm.proc.retc=7\n",
                await RunAsync(client, "/proc/user/?mgm.cmd=motd", fromEnd: true),
                StringComparison.Ordinal
            );

        for (var i = 0; i < 16; i++)
            Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami")).Status);
        Assert.Equal(3008, (await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami")).Number);
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Close, "00000005")).Status);
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami")).Status);
    }

    [Fact]
    public async Task A_slow_command_responds_asynchronously_and_is_canceled_when_its_connection_closes()
    {
        var runs = 0;
        var ended = new TaskCompletionSource();
        var goesOn = new TaskCompletionSource();
        CommandRunner run = async (_, _, _, _, _, cancel) =>
        {
            if (Interlocked.Increment(ref runs) == 1)
                await goesOn.Task;
            else
                await new TaskCompletionSource()
                    .Task.WaitAsync(cancel)
                    .ContinueWith(_ => ended.SetResult(), TaskScheduler.Default);
            return 0;
        };
        var settings = DataPort.Root with { AnnounceAfter = TimeSpan.FromMilliseconds(1) };
        await using var port = await NamespacePort.StartAsync(_folder.Path, root: settings, commands: run);
        using (var client = await RootClient.OpenedAsync(port.RootPort))
        {
            Assert.Equal(
                RootAnswer.WaitResponse,
                (await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami")).Status
            );
            goesOn.SetResult();
            var late = await client.ReadAsync();
            Assert.Equal((RootAnswer.Attention, RootAnswer.Ok), (late.Status, late.Inner.Status));
            Assert.Equal(1, runs);
            await client.AskAsync(Open, ForReading, "/proc/user/?mgm.cmd=whoami");
        }
        await ended.Task.WaitAsync(Eventually.Timeout);
    }

    [Fact]
    public async Task Queries_from_EOS_mounts_and_routes_about_the_instance_and_paths_are_answered()
    {
        await using var port = await NamespacePort.StartAsync(_folder.Path);
        port.Gateway.File("/eos/dev/f", 513);
        using var client = await RootClient.OpenedAsync(port.RootPort);
        Task<RootAnswer> Ask(string text) => client.AskAsync(Question, "0020", text);
        Assert.Equal("OK", (await Ask("/?mgm.pcmd=is_master")).Text);
        Assert.Equal("checksum: 00000001 retc=0", (await Ask("/eos/dev/f?mgm.pcmd=checksum")).Text);
        Assert.StartsWith(
            "version: retc=0 mgm.proc.stdout=EOS_INSTANCE=eosdev\nEOS_SERVER_VERSION=0.1.0 EOS_SERVER_RELEASE=abc\n&mgm.proc.stderr=",
            (await Ask("/?mgm.pcmd=version")).Text,
            StringComparison.Ordinal
        );
        Assert.Equal(
            "stat: 0 1073741824 33188 1 4001 5001 0 513 4096 2 1700000000 1700000000 1700000000 123456789 123456789 123456789\n",
            (await Ask("/eos/dev/f?mgm.pcmd=stat")).Text
        );
        Assert.Equal(3013, (await Ask("/eos/dev/f?mgm.pcmd=nothing")).Number);
    }

    /// <summary>Opens a command file, reads its response in small chunks, and closes it.</summary>
    private static async Task<string> RunAsync(RootClient client, string command, bool fromEnd = false)
    {
        const int piece = 16;
        var opened = await client.AskAsync(Open, ForReading, command);
        if (opened.Status == RootAnswer.WaitResponse) // Can happen on a busy machine.
            opened = (await client.ReadAsync()).Inner;
        Assert.Equal(RootAnswer.Ok, opened.Status);
        var handle = Convert.ToHexString(opened.Body.AsSpan(0, 4));
        var size = int.Parse(Encoding.ASCII.GetString(opened.Body.AsSpan(12)).Split(' ')[1]);
        var text = new List<byte>();
        for (var at = fromEnd ? size - piece : 0; ; at += piece)
        {
            var read = await client.AskAsync(Read, $"{handle}{at:x16}{piece:x8}");
            if (read.Body.Length == 0)
                break;
            text.AddRange(read.Body);
        }
        Assert.Equal(fromEnd ? piece : size, text.Count);
        Assert.Contains(
            $" {size} ",
            (await client.AskAsync(Stat, $"000000000000000000000000{handle}")).Text,
            StringComparison.Ordinal
        );
        Assert.Equal(RootAnswer.Ok, (await client.AskAsync(Close, handle)).Status);
        return Encoding.UTF8.GetString([.. text]);
    }
}
