using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Commands of `eos` that no node runs for a client, and why.</summary>
internal static class ClientOnly
{
    private static readonly (string Reason, string[] Verbs)[] Table =
    [
        ("it reads a file of the client's machine", ["config export", "login", "logout", "motd", "source"]),
        ("files are opened and read", ["cat", "cp", "sync"]),
        ("it measures from the client's machine", ["ns benchmark", "test ls", "test lsla", "test mkdir", "test rmdir"]),
        (
            "the client sends another command for it",
            ["attr link", "attr unlink", "cd", "ln", "mv", "stat", "touch", "vid add", "vid remove"]
        ),
        (
            "it is a word of the client's shell",
            ["clear", "help", "history", "json", "license", "pwd", "quit", "reconnect", "role", "silent", "timing"]
        ),
        (
            "its message is not understood here; use the eos command of this instance",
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
            "programs of EOS do not send it",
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
            "the messages of EOS for it are not read",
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

    /// <summary>Null: nodes run it, or there is no such command.</summary>
    public static string? ReasonOf(string verb) =>
        Table.Where(row => row.Verbs.Contains(verb)).Select(row => row.Reason).FirstOrDefault();

    /// <summary>ENOTSUP</summary>
    public static EosException Refuse(string verb) =>
        new(Errno.NotSupported, $"'{verb}' is not run by a server: {ReasonOf(verb)}");
}
