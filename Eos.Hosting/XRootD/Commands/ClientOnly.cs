using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Lists the <c>eos</c> commands that a node does not run for clients, with the reasons.</summary>
internal static class ClientOnly
{
    private static readonly (string Reason, string[] Verbs)[] Table =
    [
        ("it reads a file on the client's machine", ["config export", "login", "logout", "motd", "source"]),
        ("the client must open and transfer the files itself", ["cat", "cp", "sync"]),
        (
            "it measures performance from the client's machine",
            ["ns benchmark", "test ls", "test lsla", "test mkdir", "test rmdir"]
        ),
        (
            "the client sends it as a different command",
            ["attr link", "attr unlink", "cd", "ln", "mv", "stat", "touch", "vid add", "vid remove"]
        ),
        (
            "it is built into the client's shell",
            ["clear", "help", "history", "json", "license", "pwd", "quit", "reconnect", "role", "silent", "timing"]
        ),
        (
            "its request format is not supported; use the eos command of this instance",
            [
                "accounting",
                "accounting report",
                "convert",
                "convert clear",
                "convert config",
                "convert file",
                "convert list",
                "convert rule",
                "file convert",
                "fsck",
                "fsck clean_orphans",
                "fsck config",
                "fsck repair",
                "fsck report",
                "fsck stat",
                "fusex caps",
                "fusex dropcaps",
                "fusex droplocks",
                "fusex evict",
                "fusex ls",
                "geosched",
                "geosched disabled",
                "geosched show",
                "inspector",
                "ns drain",
                "space groupbalancer",
                "space groupdrainer",
                "tracker",
            ]
        ),
        (
            "CERN's EOS clients do not send it",
            [
                "backup",
                "backup ls",
                "backup verify",
                "console",
                "console logout",
                "io history",
                "top",
                "site home",
                "site ls",
                "changes",
                "tree add",
                "tree ls",
                "tree rm",
                "webhook add",
                "webhook ls",
                "webhook rm",
                "mirror add",
                "mirror demote",
                "mirror follow",
                "mirror invite",
                "mirror pause",
                "mirror peer",
                "mirror promote",
                "mirror resume",
                "mirror rm",
                "mirror set",
                "mirror status",
                "mirror verify",
                "fs replace",
                "fs retire",
                "node replace",
                "node token",
                "qdb add",
                "qdb demote",
                "qdb lead",
                "qdb ls",
                "qdb promote",
                "qdb rm",
                "key retire",
                "key rotate",
                "key status",
                "upgrade finish",
                "upgrade status",
                "node drain",
                "node forget",
                "node resume",
                "node txgw",
                "ns check",
                "ns salvage",
                "password ls",
                "password new",
                "password rm",
                "permissions explain",
                "permissions posix",
                "team add",
                "team join",
                "team leave",
                "team ls",
                "team rm",
                "user add",
                "user credentials",
                "user disable",
                "user enable",
                "user invite",
                "user ls",
                "user revoke",
                "user rm",
                "user show",
                "vid anonymous",
                "recycle project",
                "s3 key add",
                "s3 key ls",
                "s3 key rm",
                "s3 key show",
                "health",
                "health all",
                "health drain",
                "health files",
                "health nodes",
                "health placement",
                "service clear",
                "service config",
                "service queue",
                "service release",
                "service ls",
                "service status",
            ]
        ),
        (
            "its EOS protobuf messages are not supported",
            [
                "io shaping config ls",
                "io shaping config set",
                "io shaping disable",
                "io shaping enable",
                "io shaping ls",
                "io shaping policy ls",
                "io shaping policy rm",
                "io shaping policy set",
                "io shaping pressure ls",
            ]
        ),
    ];

    /// <summary>Returns the reason why nodes do not run a command, or null if they do or it is unknown.</summary>
    public static string? ReasonOf(string verb) =>
        Table.Where(row => row.Verbs.Contains(verb)).Select(row => row.Reason).FirstOrDefault();

    /// <summary>Creates the ENOTSUP error for a command that nodes do not run.</summary>
    public static EosException CreateError(string verb) =>
        new(Errno.NotSupported, $"'{verb}' is not run by a server: {ReasonOf(verb)}");
}
