using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf access, config and debug requests to command line arguments.</summary>
internal static class InstanceMessages
{
    private static readonly string[] Rules = ["", "redirect", "stall", "limit"];

    public static CommandArguments Access(ProtobufFields access) =>
        ParseSubcommand(
            "access",
            access,
            (1, list => new CommandArguments("access", "ls").Flag("-m", list.Flag(1)).Flag("-n", !list.Flag(2))),
            (2, remove =>
                new CommandArguments("access", "rm")
                    .Text(NameOf(remove, 1, Rules), "the rule")
                    .OptionalText(remove.Text(2))
            ),
            (3, set =>
                new CommandArguments("access", "set")
                    .Text(NameOf(set, 1, Rules), "the rule")
                    .Text(set.Text(2), "the value")
                    .OptionalText(set.Text(3))
            ),
            (4, who => Caller("ban", who)),
            (5, who => Caller("unban", who)),
            (6, who => Caller("allow", who)),
            (7, who => Caller("unallow", who)),
            (8, hosts =>
                new CommandArguments("access", "stallhosts")
                    .Text(NameOf(hosts, 1, "add", "remove"), "")
                    .Text(NameOf(hosts, 2, "stall", "nostall"), "")
                    .Text(hosts.Text(3), "the pattern")
            )
        );

    public static CommandArguments Config(ProtobufFields config) =>
        config.Flag(3)
            ? new CommandArguments("config", "reset")
            : ParseSubcommand(
                "config",
                config,
                (1, list => new CommandArguments("config", "ls").Flag("-b", list.Flag(1))),
                (2, dump => new CommandArguments("config", "dump").OptionalText(dump.Text(1))),
                (4, _ => throw ClientOnly.CreateError("config export")),
                (5, save =>
                    new CommandArguments("config", "save").Flag("-f", save.Flag(2)).Text(save.Text(1), "the name")
                ),
                (6, load => new CommandArguments("config", "load").Text(load.Text(1), "the name")),
                (7, log => new CommandArguments("config", "changelog").OptionalText(log.Number(1)))
            );

    public static CommandArguments Debug(ProtobufFields debug) =>
        ParseSubcommand(
            "debug",
            debug,
            (1, set =>
                new CommandArguments("debug")
                    .Option("--filter", set.Text(3))
                    .Text(set.Text(2), "the level")
                    .OptionalText(set.Text(1))
            ),
            (2, _ => new CommandArguments("debug").Text("get", ""))
        );

    private static CommandArguments Caller(string verb, ProtobufFields who) =>
        new CommandArguments("access", verb)
            .Text(NameOf(who, 1, "", "user", "group", "host", "domain", "token"), "who")
            .Text(who.Text(2), "who");
}
