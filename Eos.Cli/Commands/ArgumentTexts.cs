using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>
/// Explains arguments that many commands have in common. A command explains its own where it declares them.
/// </summary>
internal static class ArgumentTexts
{
    /// <summary>Who gives an option with this description is warned.</summary>
    public const string NoEffect = "Accepted for EOS, without effect.";

    /// <summary>
    /// By the name of the argument, or by that of its command and its own where it means something else.
    /// </summary>
    private static readonly Dictionary<string, string> Texts = new(StringComparer.Ordinal)
    {
        ["N"] = "A number.",
        ["cid"] = "The number of a directory, decimal.",
        ["command"] = "A command with its sub-command; default: all commands.",
        ["directory"] = "The directory that receives the file.",
        ["egroup"] = "The name of a group of the system.",
        ["fid"] = "The number of a file, decimal.",
        ["file"] = "A path in Eos.",
        ["fsid"] = "The number of a filesystem.",
        ["fsid1"] = "The filesystem that has a replica.",
        ["fsid2"] = "The filesystem that receives the new one.",
        ["fsid|group|space"] = "A filesystem by number, or all filesystems of a group or space.",
        ["fsid|uuid|host:port/path"] = "A filesystem, by number, uuid or place.",
        ["fsid|uuid|host:port/path|*"] = "A filesystem, by number, uuid or place; * for all.",
        ["group"] = "A group, such as default.0.",
        ["group|space"] = "The new group or space.",
        ["groupmod"] = "The number of groups; 0: no limit.",
        ["groupsize"] = "The largest number of filesystems in a group; 0: no limit.",
        ["host[:port]"] = "The node that serves it.",
        ["key"] = "The name of an attribute.",
        ["key=value"] = "The key and its new value.",
        ["link"] = "The path of the new link.",
        ["mount"] = "Its folder on that node.",
        ["new"] = "The new path.",
        ["node"] = "A node, as host:port.",
        ["old"] = "The current path.",
        ["on|off"] = "The new state.",
        ["on|off|drain"] = "The new state; drain: no new files, and `space.groupdrainer` empties it.",
        ["path"] = "A path in Eos, absolute or relative to the directory of `eos cd`; also fid:N or cid:N.",
        ["service"] = "A service, as `service ls` names it.",
        ["source"] = "The path of the existing file.",
        ["space"] = "The name of a space.",
        ["space|group"] = "Where it belongs; default: the space default.",
        ["status"] = "Its first status, such as rw.",
        ["target"] = "The path of the copy.",
        ["user"] = "A user, by name or number.",
        ["uuid"] = "The uuid of the filesystem.",
        ["value"] = "The new value.",
        ["words"] = "Ignored.",
        ["fs clone source"] = "The number of the filesystem that has the files.",
        ["fs clone target"] = "The number of the filesystem that receives them.",
        ["fs compare source"] = "The number of a filesystem.",
        ["fs compare target"] = "The number of another one.",
        ["map link destination"] = "The path that is meant, ending with a slash.",
        ["map link source"] = "The path that people use, ending with a slash.",
        ["map unlink source"] = "The path that people use.",
        ["node proxygroupadd group"] = "The name of a proxy group.",
        ["node proxygrouprm group"] = "The name of a proxy group.",
        ["ns update_quotanode words"] = "PATH uid:N|gid:N [bytes:N] [physicalbytes:N] [inodes:N]",
        ["recycle restore key"] = "The restore key, as `recycle ls` shows it.",
        ["role group"] = "A group, by name or number; default: that of the user.",
        ["space config words"] = "SPACE space.KEY=VALUE, SPACE fs.KEY=VALUE for all its filesystems, or rm SPACE KEY",
        ["space node-get key"] = "The key to print.",
        ["space node-set key"] = "The key to set.",
    };

    /// <summary>Gives a text to each argument below a command that has none.</summary>
    /// <param name="name">What is typed to get to the command.</param>
    public static void Complete(Command command, string name = "")
    {
        foreach (var argument in command.Arguments.Where(a => string.IsNullOrEmpty(a.Description)))
            argument.Description = Texts.GetValueOrDefault($"{name} {argument.Name}")
                ?? Texts.GetValueOrDefault(argument.Name);
        foreach (var below in command.Subcommands)
            Complete(below, $"{name} {below.Name}".TrimStart());
    }
}
