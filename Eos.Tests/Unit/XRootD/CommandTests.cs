using System.CommandLine;
using System.CommandLine.Parsing;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Tests.Unit.Cli;
using static Eos.Tests.Support.ProtobufMessage;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests the translation of commands from EOS clients into command-line arguments.</summary>
public sealed class CommandTests
{
    private static readonly CommandLine Line = new(
        new Session(
            new Terminal(TextWriter.Null, TextWriter.Null, Stream.Null, Stream.Null, false, false),
            _ => throw new InvalidOperationException("nothing is run"),
            new Names("/nonexistent", "/nonexistent")
        )
    )
    {
        IsVerbatim = true,
    };

    private static readonly (string Query, string Arguments)[] Rows = [.. CommandRows.Keyed, .. CommandRows.Messages];

    [Fact]
    public void Each_command_is_translated_to_the_equivalent_arguments()
    {
        foreach (var (query, expected) in Rows)
            Assert.Equal(
                expected,
                string.Join(' ', new ClientCommand(query).Arguments().Select(ArgumentSplitter.Quote))
            );
    }

    [Fact]
    public void The_command_line_parser_accepts_all_translated_arguments()
    {
        var problems = Rows.Select(row =>
                (row.Arguments, Line.Parse(new ClientCommand(row.Query).Arguments(), true).Problem)
            )
            .Where(row => row.Problem is { Why: not Errno.NotSupported })
            .Select(row => $"{row.Arguments}: {row.Problem!.Text}");
        Assert.Empty(problems);
    }

    [Fact]
    public void Every_command_is_either_served_to_EOS_clients_or_listed_as_client_only()
    {
        var served = Rows.Select(row => Line.Parse(new ClientCommand(row.Query).Arguments(), true).Parsed)
            .Select(parsed => VerbOf(parsed.CommandResult))
            .ToHashSet(StringComparer.Ordinal);
        var all = VerbsOf(Line.Root, "").ToList();
        Assert.Contains("ls", all);
        Assert.DoesNotContain(all, verb => !served.Contains(verb) && ClientOnly.ReasonOf(verb) is null);
    }

    [Theory]
    [InlineData("mgm.cmd=nothing", Errno.NotSupported)]
    [InlineData("mgm.cmd=cp", Errno.NotSupported)]
    [InlineData("mgm.cmd=motd&mgm.motd=eA==", Errno.NotSupported)]
    [InlineData("mgm.cmd=attr&mgm.subcmd=nothing&mgm.path=/eos", Errno.Invalid)]
    [InlineData("mgm.cmd=ls", Errno.Invalid)]
    [InlineData("mgm.cmd=ls&mgm.path=relative", Errno.Invalid)]
    [InlineData("mgm.cmd=ls&mgm.path=/a%00b&eos.encodepath=1", Errno.Invalid)]
    [InlineData("mgm.cmd=attr&mgm.subcmd=set&mgm.attr.key=a&mgm.attr.value=base64:?&mgm.path=/eos", Errno.Invalid)]
    [InlineData("mgm.cmd.proto=?", Errno.Invalid)]
    [InlineData("mgm.cmd.proto=KgP/", Errno.Invalid)]
    [InlineData("mgm.cmd.proto=KgH/", Errno.Invalid)]
    [InlineData("", Errno.NotSupported)]
    public void Unknown_and_malformed_commands_are_rejected(string query, Errno why) =>
        Assert.Equal(why, Assert.Throws<EosException>(() => new ClientCommand(query).Arguments()).Why);

    [Fact]
    public void A_command_cannot_refer_to_local_files_of_the_server()
    {
        foreach (var path in new[] { "file:/etc/passwd", "/etc/passwd\0", "etc" })
            Assert.Throws<EosException>(() => new ClientCommand(Query((5, Write((43, path + "\0x"))))).Arguments());
        Assert.Throws<EosException>(() =>
            new ClientCommand(Query((17, Write((4, Write((1, "/etc/passwd"))))))).Arguments()
        );
    }

    /// <summary>No arguments give the caller access to the node's local files or its connection.</summary>
    [Theory]
    [InlineData(Errno.NotSupported, "cp", "--", "/etc/hostname", "/eos/dev/x")]
    [InlineData(Errno.NotSupported, "config", "export", "--", "/etc/hostname")]
    [InlineData(Errno.NotSupported, "motd", "--", "/etc/hostname")]
    [InlineData(Errno.NotSupported, "find", "--", "file:/etc/hostname")]
    [InlineData(Errno.Invalid, "source", "--", "/etc/hostname")]
    [InlineData(Errno.Invalid, "reconnect")]
    public async Task Commands_run_on_a_node_cannot_use_its_local_files_or_connection(Errno why, params string[] args)
    {
        var gateway = new FakeGateway();
        var caller = new EosClient(gateway, GatewayProtocol.Claim.Nobody);
        var output = new StringWriter();
        var code = await CommandService.RunAsync(caller, args, "host:1094", output, output, CancellationToken.None);
        Assert.Equal(why, (Errno)code);
        Assert.Empty(gateway.Requests);
    }

    [Fact]
    public void Unknown_fields_are_ignored() =>
        Assert.Equal(
            ["df"],
            new ClientCommand(Query((99, "new"), (51, Write((2, true), (3, true), (77, 1))))).Arguments()
        );

    [Fact]
    public void A_timestamp_filter_of_find_is_converted_to_days()
    {
        var then = (int)(SystemClock.Instance.Now.Seconds - (3 * 24 * 3600) - 7);
        var args = new ClientCommand(Query((5, Write((17, true), (37, then), (43, "/eos"))))).Arguments();
        Assert.Equal(["find", "--mtime", "--mtime-days=+3", "--", "/eos"], args);
    }

    private static string VerbOf(CommandResult command) =>
        command.Parent is CommandResult { Parent: not null } above
            ? $"{VerbOf(above)} {command.Command.Name}"
            : command.Command.Name;

    /// <summary>Returns the full names of all subcommands that have an action.</summary>
    private static IEnumerable<string> VerbsOf(Command command, string above)
    {
        foreach (var below in command.Subcommands)
        {
            var verb = $"{above} {below.Name}".TrimStart();
            if (below.Action is not null)
                yield return verb;
            foreach (var deeper in VerbsOf(below, verb))
                yield return deeper;
        }
    }
}
