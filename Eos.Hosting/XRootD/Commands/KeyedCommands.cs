using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Commands that come as keys and values, in words of the command line.</summary>
internal static class KeyedCommands
{
    private const string Option = "mgm.option";

    /// <exception cref="EosException">EINVAL: something is missing. ENOTSUP: there is no such command.</exception>
    public static CommandWords Parse(CommandKeys keys) =>
        keys["mgm.cmd"] switch
        {
            "ls" => WithLetters(
                    new("ls"),
                    keys[Option].Replace("no-globbing", "N", StringComparison.Ordinal),
                    "lyaichdnFsN"
                )
                .Path(keys.Path()),
            "mkdir" => WithLetters(new("mkdir"), keys[Option], "p").Path(keys.Path()),
            "rmdir" => new CommandWords("rmdir").Path(keys.Path()),
            // a client asks whether it can go there
            "cd" => new CommandWords("ls").Flag("-d").Flag("-s").Path(keys.Path().TrimEnd('/') + "/"),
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
            "motd" when keys["mgm.motd"].Length > 0 => throw ClientOnly.Refuse("motd"),
            "motd" => new CommandWords("motd"),
            "map" => Map(keys),
            "member" => new CommandWords("member")
                .Flag("--update", keys["mgm.egroupupdate"] == "true")
                .Text(keys.Text("mgm.egroup"), "the group"),
            "rtlog" => new CommandWords("rtlog")
                .Text(keys["mgm.rtlog.queue"], "the node")
                .OptionalText(keys["mgm.rtlog.lines"])
                .OptionalText(keys["mgm.rtlog.tag"])
                .OptionalText(keys.Text("mgm.rtlog.filter")),
            "vid" => KeyedVidCommands.Parse(keys),
            "access" => Access(keys),
            // the command line says of these what does something like them
            "archive" or "backup" or "fusex" or "monit" => new(keys["mgm.cmd"]),
            var verb when ClientOnly.ReasonOf(verb) is not null => throw ClientOnly.Refuse(verb),
            var other => throw new EosException(Errno.NotSupported, $"there is no command '{other}'"),
        };

    /// <summary>Options of one letter, with or without dashes, in any order; others are ignored.</summary>
    public static CommandWords WithLetters(CommandWords words, string sent, string known) =>
        known.Aggregate(words, (all, letter) =>
            all.Flag($"-{letter}", sent.Contains(letter, StringComparison.Ordinal))
        );

    private static CommandWords Attribute(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var key = keys.Text("mgm.attr.key");
        var words = new CommandWords("attr", verb);
        return verb switch
        {
            "ls" => WithLetters(words, keys[Option], "r").Path(keys.Path()),
            "set" => WithLetters(words, keys[Option], "rc")
                .Text(key.Length > 0 ? $"{key}={keys.Text("mgm.attr.value")}" : "", "the key")
                .Path(keys.Path()),
            "get" => words.Text(key, "the key").Path(keys.Path()),
            "rm" => WithLetters(words, keys[Option], "r").Text(key, "the key").Path(keys.Path()),
            "fold" => words.Path(keys.Path()),
            _ => throw Unknown("attr", verb),
        };
    }

    private static CommandWords FileInformation(CommandKeys keys)
    {
        var sent = keys["mgm.file.info.option"];
        return new[] { "--path", "--fid", "--fxid", "--size", "--checksum", "--fullpath", "--proxy" }
            .Aggregate(new CommandWords("fileinfo"), (words, option) =>
                words.Flag(option, sent.Contains(option[1..], StringComparison.Ordinal))
            )
            .Flag("-m", sent.Contains("-m", StringComparison.Ordinal))
            .Path(keys.Path());
    }

    private static CommandWords Map(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var words = new CommandWords("map", verb);
        return verb switch
        {
            "ls" => words,
            "link" => words.Path(keys.Path("mgm.map.src")).Path(keys.Path("mgm.map.dest")),
            "unlink" => words.Path(keys.Path("mgm.map.src")),
            _ => throw Unknown("map", verb),
        };
    }

    private static CommandWords Access(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var words = new CommandWords("access", verb);
        switch (verb)
        {
            case "ls":
                return WithLetters(words, keys["mgm.access.option"], "mn");
            case "ban" or "unban" or "allow" or "unallow":
                var kind = new[] { "user", "group", "host", "domain" }.FirstOrDefault(
                    name => keys[$"mgm.access.{name}"].Length > 0,
                    ""
                );
                return words.Text(kind, "who").Text(keys.Text($"mgm.access.{kind}"), "who");
            case "set" or "rm":
                return AccessRule(words, verb == "set", keys);
            default:
                throw Unknown("access", verb);
        }
    }

    /// <summary>A limit comes as a delay whose type says what is limited.</summary>
    private static CommandWords AccessRule(CommandWords words, bool isSet, CommandKeys keys)
    {
        var type = keys.Text("mgm.access.type");
        var target = keys["mgm.access.redirect"];
        var isRedirect = target.Length > 0;
        if (!isRedirect)
            target = keys["mgm.access.stall"];
        var isLimit = type.Contains(':', StringComparison.Ordinal);
        words.Text(
            isLimit ? "limit"
                : isRedirect ? "redirect"
                : "stall",
            "the rule"
        );
        if (isSet)
            words.Text(target, "the value");
        return words.OptionalText(type);
    }

    /// <summary>EINVAL</summary>
    public static EosException Unknown(string noun, string verb) =>
        new(Errno.Invalid, $"{noun} has no command '{verb}'");
}
