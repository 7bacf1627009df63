using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>space</c> requests to command line arguments.</summary>
internal static class SpaceMessages
{
    public static CommandArguments Parse(ProtobufFields space) =>
        ParseSubcommand(
            "space",
            space,
            (1, list => ViewMessages.List("space", list, 2, "", "-m", "-l", "--io", "").OptionalText(list.Text(3))),
            (2, status => Of("status", status).Flag("-m", status.Flag(2))),
            (3, set => Of("set", set).Text(OnOrOff(set, 2), "")),
            (4, Reset),
            (5, define => Of("define", define).Text($"{define.UInt(2)}", "").Text($"{define.UInt(3)}", "")),
            (6, Configure),
            (7, quota => Of("quota", quota).Text(OnOrOff(quota, 2), "")),
            (8, remove => Of("rm", remove)),
            (9, set =>
                Of("node-set", set).Text(set.Text(2), "the key").Text(ClientCommand.Decode(set.Text(3)), "the value")
            ),
            (10, get => Of("node-get", get).Text(get.Text(2), "the key")),
            (11, _ => new("space", "tracker")),
            (12, _ => new("space", "inspector")),
            (13, _ => throw ClientOnly.CreateError("space groupbalancer")),
            (14, _ => throw ClientOnly.CreateError("space groupdrainer"))
        );

    private static CommandArguments Reset(ProtobufFields reset)
    {
        string[] parts =
        [
            "",
            "--egroup",
            "--mapping",
            "--drain",
            "--scheduledrain",
            "--schedulebalance",
            "--ns",
            "--nsfilesystemview",
            "--nsfilemap",
            "--nsdirectorymap",
        ];
        var part = NameOf(reset, 2, parts);
        return Of("reset", reset).Flag(part, part.Length > 0);
    }

    private static CommandArguments Configure(ProtobufFields config)
    {
        var args = new CommandArguments("space", "config");
        var key = config.Text(2);
        return config.Flag(4)
            ? args.Text("rm", "").Text(config.Text(1), "the space").Text(key, "the key")
            : args.Text(config.Text(1), "the space").Text($"{key}={config.Text(3)}", "");
    }

    private static CommandArguments Of(string verb, ProtobufFields command) =>
        new CommandArguments("space", verb).Text(command.Text(1), "the space");

    private static string OnOrOff(ProtobufFields command, int field) => command.Flag(field) ? "on" : "off";
}
