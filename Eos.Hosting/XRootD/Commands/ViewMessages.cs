using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>group</c> and <c>node</c> requests to command line arguments.</summary>
internal static class ViewMessages
{
    public static CommandArguments Group(ProtobufFields group) =>
        ParseSubcommand(
            "group",
            group,
            (1, list =>
                List("group", list, 3, "", "-m", "-l", "--io", "--IO")
                    .Option("-g", list.Number(1))
                    .Flag("-b", list.Flag(2))
                    .OptionalText(list.Text(4))
            ),
            (2, remove => new CommandArguments("group", "rm").Text(remove.Text(1), "the group")),
            (3, set =>
                new CommandArguments("group", "set").Text(set.Text(1), "the group").Text(set.Text(2), "the state")
            )
        );

    public static CommandArguments Node(ProtobufFields node) =>
        ParseSubcommand(
            "node",
            node,
            (1, list =>
                List("node", list, 2, "", "-m", "-l", "--io", "--sys", "--fsck")
                    .Flag("-b", list.Flag(1))
                    .OptionalText(list.Text(3))
            ),
            (2, remove => new CommandArguments("node", "rm").Text(remove.Text(1), "the node")),
            (3, status => new CommandArguments("node", "status").Text(status.Text(1), "the node")),
            (4, ConfigureNode),
            (6, set =>
                new CommandArguments("node", "set").Text(set.Text(1), "the node").Text(set.Text(2), "the state")
            ),
            (8, proxy => ProxyGroup(NameOf(proxy, 2, "", "add", "rm", "clear"), proxy.Text(3), proxy.Text(1)))
        );

    public static CommandArguments List(string noun, ProtobufFields list, int form, params string[] options)
    {
        var option = NameOf(list, form, options);
        return new CommandArguments(noun, "ls").Flag(option, option.Length > 0);
    }

    /// <summary>Translates node config. Newer clients also use it for proxy groups: +NAME, -NAME or clear.</summary>
    private static CommandArguments ConfigureNode(ProtobufFields config)
    {
        var node = config.Text(1);
        var key = config.Text(2);
        var value = config.Text(3);
        if (key == "proxygroup" && value is "clear" or ['+' or '-', ..])
            return ProxyGroup(
                value[0] switch
                {
                    '+' => "add",
                    '-' => "rm",
                    _ => "clear",
                },
                value[1..],
                node
            );
        return new CommandArguments("node", "config").Text(node, "the node").Text($"{key}={value}", "");
    }

    private static CommandArguments ProxyGroup(string change, string group, string node)
    {
        var args = new CommandArguments("node", $"proxygroup{change}");
        return (change == "clear" ? args : args.Text(group, "the group")).Text(node, "the node");
    }
}
