using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>
/// Help texts for arguments that many commands share. Other arguments are described where they are declared.
/// </summary>
internal static class ArgumentTexts
{
    /// <summary>The description of an ignored option. Using such an option prints a warning.</summary>
    public const string NoEffect = "Accepted for compatibility with CERN EOS; has no effect.";

    /// <summary>The help texts, keyed by argument name, or by command and argument name for special cases.</summary>
    private static readonly Dictionary<string, string> Texts = new(StringComparer.Ordinal)
    {
        ["N"] = "The number of subdirectories or repetitions.",
        ["cid"] = "A decimal directory id.",
        ["command"] = "A command, optionally with a subcommand (default: list all commands).",
        ["directory"] = "The destination directory.",
        ["egroup"] = "The name of a system group.",
        ["fid"] = "A decimal file id.",
        ["file"] = "A path in Eos.",
        ["fsid"] = "A filesystem id.",
        ["fsid1"] = "The id of the source filesystem.",
        ["fsid2"] = "The id of the destination filesystem.",
        ["fsid|group|space"] = "A filesystem id, or a group or space to select all of its filesystems.",
        ["fsid|uuid|host:port/path"] = "The id, UUID or location of a filesystem.",
        ["fsid|uuid|host:port/path|*"] = "The id, UUID or location of a filesystem, or * for all filesystems.",
        ["group"] = "A scheduling group, such as default.0.",
        ["group|space"] = "The destination group or space.",
        ["groupmod"] = "The number of groups, or 0 for no limit.",
        ["groupsize"] = "The maximum number of filesystems per group, or 0 for no limit.",
        ["host[:port]"] = "The node that serves the filesystem.",
        ["key"] = "The name of an attribute.",
        ["key=value"] = "The setting and its new value.",
        ["link"] = "The path of the new link.",
        ["mount"] = "The mount point of the filesystem on the node.",
        ["new"] = "The new path.",
        ["node"] = "A node, as host:port.",
        ["old"] = "The current path.",
        ["on|off"] = "The new state.",
        ["on|off|drain"] =
            "The new state. In the drain state, the group accepts no new files and `space.groupdrainer` empties it.",
        ["path"] = "An Eos path (absolute, or relative to the directory set by `eos cd`), fid:N or cid:N.",
        ["service"] = "A service name from `service ls`.",
        ["source"] = "The path of the existing file.",
        ["space"] = "The name of a space.",
        ["space|group"] = "The space or group to add the filesystem to (default: the space named default).",
        ["status"] = "The initial status, such as rw.",
        ["target"] = "The path of the copy.",
        ["user"] = "A user name or uid.",
        ["uuid"] = "The UUID of the filesystem.",
        ["value"] = "The new value.",
        ["arguments"] = "Ignored.",
        ["fs clone source"] = "The id of the source filesystem.",
        ["fs clone target"] = "The id of the destination filesystem.",
        ["fs compare source"] = "A filesystem id.",
        ["fs compare target"] = "The id of the filesystem to compare with.",
        ["map link destination"] = "The path prefix to map to, with a trailing slash.",
        ["map link source"] = "The path prefix that clients use, with a trailing slash.",
        ["map unlink source"] = "The path prefix that clients use.",
        ["node proxygroupadd group"] = "The name of a proxy group.",
        ["node proxygrouprm group"] = "The name of a proxy group.",
        ["ns update_quotanode words"] = "PATH uid:N|gid:N [bytes:N] [physicalbytes:N] [inodes:N]",
        ["recycle restore key"] = "A restore key from `recycle ls`.",
        ["role group"] = "A group name or gid (default: the user's group).",
        ["space config words"] =
            "SPACE space.KEY=VALUE configures the space, SPACE fs.KEY=VALUE configures all of its "
            + "filesystems, and rm SPACE KEY removes a setting.",
        ["space node-get key"] = "The setting to print.",
        ["space node-set key"] = "The setting to change.",
    };

    /// <summary>Fills in the missing argument descriptions of a command and its subcommands.</summary>
    /// <param name="name">The full name of the command, such as <c>fs clone</c>.</param>
    public static void AddMissingDescriptions(Command command, string name = "")
    {
        foreach (var argument in command.Arguments.Where(a => string.IsNullOrEmpty(a.Description)))
            argument.Description = Texts.GetValueOrDefault($"{name} {argument.Name}")
                ?? Texts.GetValueOrDefault(argument.Name);
        foreach (var below in command.Subcommands)
            AddMissingDescriptions(below, $"{name} {below.Name}".TrimStart());
    }
}
