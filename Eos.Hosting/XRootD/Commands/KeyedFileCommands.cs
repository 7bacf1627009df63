using System.Globalization;
using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates key-value <c>file</c> commands to command line arguments.</summary>
internal static class KeyedFileCommands
{
    public static CommandArguments Parse(CommandKeys keys)
    {
        var verb = keys["mgm.subcmd"];
        var args = new CommandArguments("file", verb);
        switch (verb)
        {
            case "rename" or "rename_with_symlink":
                return args.Path(FileOf(keys, "mgm.file.source")).Path(keys.Path("mgm.file.target"));
            case "symlink":
                return args.Flag("-f", IsSet("mgm.file.force"))
                    .Path(keys.Path("mgm.file.source"))
                    .Text(keys.Path("mgm.file.target"), "the target");
            case "share":
                return args.Path(keys.Path()).OptionalText(LifetimeUntil(keys["mgm.file.expires"]));
            case "touch":
                return Touch(args, keys);
            case "drop":
                return args.Flag("-f", IsSet("mgm.file.force"))
                    .Path(FileOf(keys))
                    .Text(keys["mgm.file.fsid"], "the filesystem");
            case "move" or "replicate":
                return args.Path(FileOf(keys))
                    .Text(keys["mgm.file.sourcefsid"], "the source")
                    .Text(keys["mgm.file.targetfsid"], "the target");
            case "copy":
                return KeyedCommands
                    .WithLetters(args, keys["mgm.file.option"], "fsc")
                    .Path(FileOf(keys))
                    .Path(keys.Path("mgm.file.target"));
            case "purge" or "version":
                return args.Path(keys.Path()).OptionalText(Count(keys["mgm.purge.version"]));
            case "versions":
                return args.Path(FileOf(keys)).OptionalText(Count(keys["mgm.grab.version"]));
            case "adjustreplica":
                return args.Option("--exclude-fs", keys["mgm.file.excludefs"]).Path(FileOf(keys));
            case "layout":
                return args.Option("-stripes", keys["mgm.file.layout.stripes"])
                    .Option("-checksum", keys["mgm.file.layout.checksum"])
                    .Option("-type", keys["mgm.file.layout.type"])
                    .Path(FileOf(keys));
            case "tag":
                return args.Path(FileOf(keys)).Text(keys["mgm.file.tag.fsid"], "the filesystem");
            case "verify":
                return args.Flag("-checksum", IsSet("mgm.file.compute.checksum"))
                    .Flag("-commitchecksum", IsSet("mgm.file.commit.checksum"))
                    .Flag("-commitsize", IsSet("mgm.file.commit.size"))
                    .Flag("-commitfmd", IsSet("mgm.file.commit.fmd"))
                    .Flag("-resync", IsSet("mgm.file.resync"))
                    .Option("-rate", keys["mgm.file.verify.rate"])
                    .Path(FileOf(keys))
                    .OptionalText(keys["mgm.file.verify.filterid"]);
            case "getmdlocation":
                throw new EosException(
                    Errno.NotSupported,
                    "clients cannot compare the copies on Eos data servers: use 'file check' in Eos's own command line"
                );
            case "convert":
                throw ClientOnly.CreateError("file convert");
            case "workflow":
                return args.Path(FileOf(keys))
                    .Text(keys["mgm.workflow"], "the workflow")
                    .Text(keys["mgm.event"], "the event");
            default:
                throw KeyedCommands.Unknown("file", verb);
        }

        bool IsSet(string key) => keys[key].Length > 0;
    }

    /// <summary>Returns the target file as <c>fid:ID</c> if an id was sent, or else as a path.</summary>
    public static string FileOf(CommandKeys keys, string path = "mgm.path") =>
        keys["mgm.file.id"] is { Length: > 0 } number ? $"fid:{number}" : keys.Path(path);

    /// <summary>Converts an expiry time to the remaining lifetime in seconds.</summary>
    /// <param name="second">A Unix time. Other text is passed through for the command to reject.</param>
    public static string LifetimeUntil(string second) =>
        Digits.TryParse(second, out long end)
            ? string.Create(CultureInfo.InvariantCulture, $"{end - SystemClock.Instance.Now.Seconds}s")
            : second;

    /// <summary>Returns a count, or empty for -1, which clients send if the user gave none.</summary>
    public static string Count(string sent) => sent == "-1" ? "" : sent;

    private static CommandArguments Touch(CommandArguments args, CommandKeys keys) =>
        Touch(
            args.Flag("-n", keys["mgm.file.touch.nolayout"].Length > 0)
                .Flag("-0", keys["mgm.file.touch.truncate"].Length > 0),
            FileOf(keys),
            keys["mgm.file.touch.lockop"],
            keys["mgm.file.touch.lockop.lifetime"],
            keys["mgm.file.touch.wildcard"]
        );

    /// <param name="order">The lock operation: <c>lock</c>, <c>unlock</c> or empty.</param>
    /// <param name="anybody">The part of the lock's owner that is a wildcard: <c>user</c> or <c>app</c>.</param>
    public static CommandArguments Touch(
        CommandArguments args,
        string file,
        string order,
        string lifetime,
        string anybody
    )
    {
        args.Flag("-l", order == "lock").Flag("-u", order == "unlock").Path(file);
        if (order != "lock")
            return args;
        var holder = anybody switch
        {
            "user" => "app",
            "app" => "user",
            _ => "",
        };
        return args.OptionalText(lifetime).OptionalText(holder);
    }
}
