using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates commands that arrive as key-value pairs to command line arguments.</summary>
internal static class KeyedCommands
{
    private const string Option = "mgm.option";

    /// <exception cref="EosException">EINVAL: an argument is missing. ENOTSUP: the command is unknown.</exception>
    public static CommandArguments Parse(CommandKeys keys) =>
        keys["mgm.cmd"] switch
        {
            "ls" => WithLetters(
                    new("ls"),
                    keys[Option].Replace("no-globbing", "N", StringComparison.Ordinal),
                    "lyaichdnFsN"
                )
                .Path(keys.Path()),
            "mkdir" => WithLetters(new("mkdir"), keys[Option], "p").Path(keys.Path()),
            "rmdir" => new CommandArguments("rmdir").Path(keys.Path()),
            // The client only checks that it can enter the directory.
            "cd" => new CommandArguments("ls").Flag("-d").Flag("-s").Path(keys.Path().TrimEnd('/') + "/"),
            "rm" => WithLetters(new("rm"), keys[Option], "r")
                .Flag("--no-confirmation")
                .Path(KeyedFileCommands.FileOf(keys)),
            "attr" => Attribute(keys),
            "chmod" => WithLetters(new("chmod"), keys[Option], "r")
                .Text(keys["mgm.chmod.mode"], "the mode")
                .Path(keys.Path()),
            "chown" => WithLetters(new("chown"), keys["mgm.chown.option"], "rh")
                .Text(keys["mgm.chown.owner"], "the owner")
                .Path(keys.Path()),
            "fileinfo" => FileInformation(keys),
            "file" => KeyedFileCommands.Parse(keys),
            "find" => KeyedFindCommand.Parse(keys),
            "quota" => KeyedQuotaCommands.Parse(keys),
            "who" => WithLetters(new("who"), keys[Option], "cnzasm"),
            "whoami" => WithLetters(new("whoami"), keys[Option], "m"),
            "version" => WithLetters(new("version"), keys[Option], "fm"),
            "motd" when keys["mgm.motd"].Length > 0 => throw ClientOnly.CreateError("motd"),
            "motd" => new CommandArguments("motd"),
            "map" => Map(keys),
            "member" => new CommandArguments("member")
                .Flag("--update", keys["mgm.egroupupdate"] == "true")
                .Text(keys.Text("mgm.egroup"), "the group"),
            "rtlog" => new CommandArguments("rtlog")
                .Text(keys["mgm.rtlog.queue"], "the node")
                .OptionalText(keys["mgm.rtlog.lines"])
                .OptionalText(keys["mgm.rtlog.tag"])
                .OptionalText(keys.Text("mgm.rtlog.filter")),
            "vid" => KeyedVidCommands.Parse(keys),
            "access" => Access(keys),
            // For these commands, the command line suggests an alternative.
            "archive" or "backup" or "fusex" or "monit" => new(keys["mgm.cmd"]),
            var verb when ClientOnly.ReasonOf(verb) is not null => throw ClientOnly.CreateError(verb),
            var other => throw new EosException(Errno.NotSupported, $"there is no command '{other}'"),
        };

    /// <summary>Adds each known single-letter option that the client sent. Other characters are ignored.</summary>
    public static CommandArguments WithLetters(CommandArguments args, string sent, string known) =>
        known.Aggregate(args, (all, letter) => all.Flag($"-{letter}", sent.Contains(letter, StringComparison.Ordinal)));

    private static CommandArguments Attribute(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var key = keys.Text("mgm.attr.key");
        var args = new CommandArguments("attr", verb);
        return verb switch
        {
            "ls" => WithLetters(args, keys[Option], "r").Path(keys.Path()),
            "set" => WithLetters(args, keys[Option], "rc")
                .Text(key.Length > 0 ? $"{key}={keys.Text("mgm.attr.value")}" : "", "the key")
                .Path(keys.Path()),
            "get" => args.Text(key, "the key").Path(keys.Path()),
            "rm" => WithLetters(args, keys[Option], "r").Text(key, "the key").Path(keys.Path()),
            "fold" => args.Path(keys.Path()),
            _ => throw Unknown("attr", verb),
        };
    }

    private static CommandArguments FileInformation(CommandKeys keys)
    {
        var sent = keys["mgm.file.info.option"];
        return new[] { "--path", "--fid", "--fxid", "--size", "--checksum", "--fullpath", "--proxy" }
            .Aggregate(new CommandArguments("fileinfo"), (args, option) =>
                args.Flag(option, sent.Contains(option[1..], StringComparison.Ordinal))
            )
            .Flag("-m", sent.Contains("-m", StringComparison.Ordinal))
            .Path(keys.Path());
    }

    private static CommandArguments Map(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var args = new CommandArguments("map", verb);
        return verb switch
        {
            "ls" => args,
            "link" => args.Path(keys.Path("mgm.map.src")).Path(keys.Path("mgm.map.dest")),
            "unlink" => args.Path(keys.Path("mgm.map.src")),
            _ => throw Unknown("map", verb),
        };
    }

    private static CommandArguments Access(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var args = new CommandArguments("access", verb);
        switch (verb)
        {
            case "ls":
                return WithLetters(args, keys["mgm.access.option"], "mn");
            case "ban" or "unban" or "allow" or "unallow":
                var kind = new[] { "user", "group", "host", "domain" }.FirstOrDefault(
                    name => keys[$"mgm.access.{name}"].Length > 0,
                    ""
                );
                return args.Text(kind, "who").Text(keys.Text($"mgm.access.{kind}"), "who");
            case "set" or "rm":
                return AccessRule(args, verb == "set", keys);
            default:
                throw Unknown("access", verb);
        }
    }

    /// <summary>Adds the arguments of an access rule. A limit arrives as a stall whose type names the limit.</summary>
    private static CommandArguments AccessRule(CommandArguments args, bool isSet, CommandKeys keys)
    {
        var type = keys.Text("mgm.access.type");
        var target = keys["mgm.access.redirect"];
        var isRedirect = target.Length > 0;
        if (!isRedirect)
            target = keys["mgm.access.stall"];
        var isLimit = type.Contains(':', StringComparison.Ordinal);
        args.Text(
            isLimit ? "limit"
                : isRedirect ? "redirect"
                : "stall",
            "the rule"
        );
        if (isSet)
            args.Text(target, "the value");
        return args.OptionalText(type);
    }

    /// <summary>Creates the EINVAL error for an unknown subcommand.</summary>
    public static EosException Unknown(string noun, string verb) =>
        new(Errno.Invalid, $"{noun} has no command '{verb}'");
}
