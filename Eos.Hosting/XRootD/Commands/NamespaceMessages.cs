using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>ns</c> requests to command line arguments.</summary>
internal static class NamespaceMessages
{
    public static CommandArguments Parse(ProtobufFields ns) =>
        ParseSubcommand(
            "ns",
            ns,
            (1, Statistics),
            (2, _ => new("ns", "mutex")),
            (3, Compact),
            (4, Master),
            (5, tree =>
                new CommandArguments("ns", "recompute_tree_size")
                    .Option("--depth", tree.Number(1))
                    .Path(DirectoryOf(tree, 2))
            ),
            (6, Cache),
            (7, Quota),
            (8, _ => throw ClientOnly.CreateError("ns drain")),
            (9, ids =>
                new CommandArguments("ns", "reserve-ids")
                    .Text(ids.Number(1), "the file")
                    .Text(ids.Number(2), "the directory")
            ),
            (10, _ => throw ClientOnly.CreateError("ns benchmark")),
            (11, Tracker),
            (12, _ => new("ns", "behaviour"))
        );

    private static CommandArguments Tracker(ProtobufFields tracker) =>
        (
            NameOf(tracker, 1, "", "list", "clear") == "clear"
                ? new CommandArguments("ns", "tracker", "clear")
                : new("ns", "tracker")
        ).Option("--name", tracker.Text(2));

    private static CommandArguments Statistics(ProtobufFields stat) =>
        stat.Flag(5)
            ? new CommandArguments("ns").Flag("-m", stat.Flag(2))
            : WithFlags(new("ns", "stat"), stat, (1, "-a"), (2, "-m"), (3, "-n"), (4, "--reset"));

    private static CommandArguments Compact(ProtobufFields compact)
    {
        var args = new CommandArguments("ns", "compact");
        if (!compact.Flag(1))
            return args.Text("off", "");
        var what = NameOf(
            compact,
            2,
            "files",
            "directories",
            "all",
            "files-repair",
            "directories-repair",
            "all-repair"
        );
        return args.Text("on", "").Text($"{compact.UInt(3)}", "").Text($"{compact.UInt(4)}", "").Text(what, "");
    }

    private static CommandArguments Master(ProtobufFields master)
    {
        var args = new CommandArguments("ns", "master");
        if (master.Text(2) is { Length: > 0 } node)
            return args.Text(node, "");
        return args.Flag(NameOf(master, 1, "--log", "--log", "--log-clear", "--disable", "--enable"));
    }

    private static CommandArguments Cache(ProtobufFields cache)
    {
        var size = $"{cache.UInt(2)}";
        var single = cache.Number(4);
        return cache.UInt(1) switch
        {
            0 => new CommandArguments("ns", "cache", "set").Option("--files", size),
            1 => new CommandArguments("ns", "cache", "set").Option("--directories", size),
            2 => new CommandArguments("ns", "cache", "drop").Flag("--files"),
            3 => new CommandArguments("ns", "cache", "drop").Flag("--directories"),
            5 => new CommandArguments("ns", "cache", "drop-single-file").Text(single, "the file"),
            6 => new CommandArguments("ns", "cache", "drop-single-container").Text(single, "the directory"),
            _ => new CommandArguments("ns", "cache", "drop"),
        };
    }

    /// <summary>Builds a command that sets the usage of a user or group, or else recomputes all usage.</summary>
    private static CommandArguments Quota(ProtobufFields quota)
    {
        var node = DirectoryOf(quota, 1);
        var owner =
            quota.Text(2) is { Length: > 0 } user ? $"uid:{user}"
            : quota.Text(3) is { Length: > 0 } group ? $"gid:{group}"
            : "";
        if (owner.Length == 0)
            return new CommandArguments("ns", "recompute_quotanode").Path(node);
        var args = new CommandArguments("ns", "update_quotanode").Path(node).Text(owner, "");
        foreach (var (field, name) in new[] { (4, "bytes"), (5, "physicalbytes"), (6, "inodes") })
            if (quota.Number(field) is { Length: > 0 } number)
                args.Text($"{name}:{number}", "");
        return args;
    }

    private static string DirectoryOf(ProtobufFields command, int field)
    {
        if (command.Nested(field) is not { } directory)
            return "";
        return directory.Text(2) is { Length: > 0 } number ? $"cid:{number}"
            : directory.Text(3) is { Length: > 0 } hexadecimal ? $"cxid:{hexadecimal}"
            : directory.Text(1);
    }
}
