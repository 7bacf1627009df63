using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>quota</c> requests to command line arguments.</summary>
internal static class QuotaMessages
{
    public static CommandArguments Parse(ProtobufFields quota) =>
        ParseSubcommand(
            "quota",
            quota,
            (1, own =>
                WithNode(new CommandArguments("quota").Flag("-m", own.Flag(2)), own.Text(1), own.Flag(3), own.Flag(4))
            ),
            (2, List),
            (3, set => WithTexts(Limit("set", set), set, (4, "-v"), (5, "-i"))),
            (4, Remove),
            (5, node =>
                new CommandArguments("quota", "rmnode")
                    .Flag("--really-want")
                    .Option("-p", CommandArguments.ValidatePath(node.Text(1)))
            )
        );

    private static CommandArguments List(ProtobufFields list) =>
        WithNode(
            WithTexts(new CommandArguments("quota", "ls"), list, (1, "-u"), (2, "-g"))
                .Flag("-m", list.Flag(4))
                .Flag("-n", list.Flag(5)),
            list.Text(3),
            list.Flag(6),
            list.Flag(7)
        );

    private static CommandArguments Remove(ProtobufFields remove)
    {
        const int bytes = 1,
            files = 2;
        var limit = remove.UInt(4);
        return Limit("rm", remove).Flag("-v", limit == bytes).Flag("-i", limit == files);
    }

    private static CommandArguments Limit(string verb, ProtobufFields limit) =>
        WithTexts(new CommandArguments("quota", verb), limit, (1, "-u"), (2, "-g"))
            .Option("-p", CommandArguments.ValidatePath(limit.Text(3)));

    private static CommandArguments WithNode(CommandArguments args, string path, bool mustExist, bool isNode) =>
        args.Option(
            isNode ? "-q"
                : mustExist ? "-x"
                : "-p",
            CommandArguments.ValidatePath(path)
        );
}
