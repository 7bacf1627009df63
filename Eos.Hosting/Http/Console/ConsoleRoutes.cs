using Eos.Admin;

namespace Eos.Host.Http;

/// <summary>All that the console shows and does. The pages and the OpenAPI document are made of this table.</summary>
internal static class ConsoleRoutes
{
    public const string Get = "GET",
        Post = "POST",
        Put = "PUT";

    public const string Contents = "files/contents";

    public static readonly ConsoleRoute[] All =
    [
        .. Session(),
        .. Overview(),
        .. Disks(),
        .. Services(),
        .. Metadata(),
        .. Files(),
        .. People(),
    ];

    private static ConsoleRoute[] Session() =>
        [
            new(Get, "session", "The caller, then the nodes", "whoami") { Answer = ConsoleLogins.DescribeAsync },
            new(Post, "session/login", "Log in by a link's code, a token, a certificate or Kerberos", "")
            {
                More = "{code?} {token?}",
                Answer = ConsoleLogins.LogInAsync,
            },
            new(Post, "session/logout", "Log out", "console logout") { Answer = ConsoleLogins.LogOutAsync },
            new(Post, "session/link", "Make a link that logs in once", "console"),
        ];

    private static ConsoleRoute[] Overview() =>
        [
            new(Get, "health", "What is wrong, and what to do", "health"),
            new(Get, "health/files", "The first files that lack copies", "health files")
            {
                Answer = ConsoleLists.FilesAtRiskAsync,
            },
            new(Get, "health/log", "Warnings of the last hour", "rtlog", "* 3600 warning"),
            new(Get, "load/hour", "Bytes, requests, latency and errors of the last hour", "io history"),
            new(Get, "load/day", "The same of the last day", "io history") { Options = "--day" },
            new(Get, "spaces", "Spaces and their capacity", "space ls"),
        ];

    private static ConsoleRoute[] Disks() =>
        [
            new(Get, "disks", "All filesystems", "fs ls") { Answer = ConsoleLists.DisksAsync },
            new(Post, "disks/add", "Add a disk", "fs add", "{node} {folder}"),
            new(Post, "disks/drain", "Drain the disk", "fs config", "{fsid} configstatus=drain")
            {
                Warning =
                    "It takes no new files, and all its files move to other disks of its group. They can be read meanwhile.",
            },
            new(Post, "disks/use", "Use the disk again", "fs config", "{fsid} configstatus=rw"),
            new(Post, "disks/replace", "Replace the disk", "fs replace", "{fsid} {folder?}")
            {
                Needs = AdminRight.Root,
                Warning =
                    "Mount the empty disk first. Without a folder it is where the old one was, and the files are made "
                    + "again from their other copies: those that have none are lost.",
            },
            new(Post, "disks/remove", "Remove the disk", "fs rm", "{fsid}")
            {
                Warning = "The instance forgets this empty filesystem.",
            },
        ];

    private static ConsoleRoute[] Services() =>
        [
            new(Get, "services", "What runs by itself", "service ls"),
            new(Get, "services/status", "Keys, jobs and failures of a service", "service status", "{service}"),
            new(Post, "services/configure", "Switch or pace the service", "service config", "{service} {key}={value}"),
            new(
                Post,
                "services/switch",
                "Switch the service of a space",
                "space config",
                "{space} space.{switch}={state}"
            ),
        ];

    private static ConsoleRoute[] Metadata() =>
        [
            new(Get, "members", "Members of the metadata store", "qdb ls"),
            new(Post, "members/lead", "Make it the leader", "qdb lead", "{member}")
            {
                Warning = "Requests wait for a moment while the leader changes.",
            },
            new(Post, "members/invite", "Add a node", "node token"),
            new(Get, "backups", "The last backup of each node", "backup ls"),
            new(Post, "backups/make", "Back up now", "backup")
            {
                Options = "--folder={backups?}",
                Warning = "When the new backup is verified, the oldest beyond eos.backup.keep is removed.",
            },
            new(Get, "upgrade", "Versions of the nodes", "upgrade status"),
            new(Post, "upgrade/drain", "Drain the node", "node drain", "{node}")
            {
                Warning =
                    "Clients are kept from the node until you resume it. Then it may be restarted; its files stay.",
            },
            new(Post, "upgrade/resume", "Resume the node", "node resume", "{node}"),
            new(Post, "upgrade/finish", "Finish the upgrade", "upgrade finish")
            {
                Warning =
                    "The instance begins the newest format. No node can go back to an earlier version afterwards.",
            },
        ];

    private static ConsoleRoute[] Files() =>
        [
            new(Get, "files", "A page of a directory", "ls", "{path}")
            {
                Options = "-l",
                More = "{after?}",
                Answer = ConsoleLists.DirectoryAsync,
            },
            new(Get, "files/info", "A file or directory, its attributes and copies", "fileinfo", "{path}"),
            new(Get, Contents, "Download a file", "cp", "{path} .") { Answer = ConsoleFiles.DownloadAsync },
            new(Put, Contents, "Upload a file", "cp", "FILE {path}") { Answer = ConsoleFiles.UploadAsync },
            new(Post, "files/mkdir", "Make a directory", "mkdir", "{path}"),
            new(Post, "files/rename", "Rename", "mv", "{path} {to}")
            {
                Warning = "A file that has the new path is replaced. A directory that has it receives this entry.",
            },
            new(Post, "files/remove", "Delete the file", "rm", "{path}")
            {
                Options = "--no-globbing",
                Warning = "It goes to the recycle bin if its directory has one. Otherwise it is gone for good.",
            },
            new(Post, "files/remove-tree", "Delete the directory", "rm", "{path}")
            {
                Options = "-r --no-globbing --no-confirmation",
                Warning = "All that is in it goes to the recycle bin if it has one. Otherwise all is gone for good.",
            },
            new(Post, "files/chmod", "Change the mode", "chmod", "{mode} {path}"),
            new(Post, "files/chown", "Change the owner", "chown", "{owner} {path}"),
            new(Post, "files/acl", "Change an access rule", "acl", "{rule} {path}"),
            new(Post, "files/share", "Make a link to share", "file share", "{path} {lifetime}")
            {
                Answer = ConsoleFiles.ShareAsync,
            },
            new(Get, "files/versions", "Earlier versions of a file", "file versions", "{path}"),
            new(Post, "files/restore", "Restore the version", "file versions", "{path} {version}")
            {
                Warning = "The file gets these contents back. The present ones become a version.",
            },
            new(Get, "bin", "Your removed files", "recycle ls", "{date?}"),
            new(Get, "bins", "The removed files of everybody", "recycle ls", "{date?}")
            {
                Options = "--all",
                Needs = AdminRight.Root,
            },
            new(Post, "bins/purge", "Delete for good", "recycle purge")
            {
                Options = "--all --key={key}",
                Needs = AdminRight.Root,
                Warning = "Its owner can't restore it afterwards.",
            },
            new(Post, "bin/restore", "Restore", "recycle restore", "{key}") { Options = "-p" },
            new(Post, "bin/purge", "Delete for good", "recycle purge")
            {
                Options = "--key={key}",
                Warning = "It can't be restored afterwards.",
            },
        ];

    private static ConsoleRoute[] People() =>
        [
            new(Get, "busiest", "Rates of the last minute by user and application", "io shaping ls")
            {
                Options = "--users --apps",
            },
            new(Get, "quota", "Usage and limits", "quota ls"),
            new(Post, "quota/set", "Set a quota", "quota set")
            {
                Options = "-p={path} -u={user?} -g={group?} -v={bytes?} -i={files?}",
            },
            new(Post, "quota/remove", "Remove the quota", "quota rm")
            {
                Options = "-p={path} -u={user?} -g={group?}",
                Warning =
                    "Both limits go. If the space enforces quota, no new files may then be stored here without another one.",
            },
            new(Get, "mappings", "Who a caller is", "vid ls"),
            new(Post, "mappings/add", "Add a mapping", "vid set", "map -{protocol} {caller} vuid:{user} vgid:{group?}"),
            new(Post, "mappings/remove", "Remove the mapping", "vid rm", "{key}")
            {
                Warning = "Callers whom it maps are judged by the other rules, or are nobody.",
            },
            new(Get, "bans", "Who is kept out", "access ls"),
            new(Post, "bans/add", "Ban", "access ban", "{kind} {name}")
            {
                Warning = "All their requests are refused from now on, by every protocol.",
            },
            new(Post, "bans/remove", "Lift the ban", "access unban", "{kind} {name}"),
            new(Post, "tokens/issue", "Issue a token", "token")
            {
                Options = "--path={path} --permission={flags} --expires={expires} --tree",
            },
            new(Get, "s3", "Keys of S3", "s3 key ls"),
            new(Post, "s3/add", "Make a key", "s3 key add") { Options = "--user={user?}" },
            new(Post, "s3/show", "Show the secret", "s3 key show", "{id}"),
            new(Post, "s3/remove", "Remove the key", "s3 key rm", "{id}")
            {
                Warning =
                    "Programs that sign with it are refused from now on, and so are the links that it has signed.",
            },
            new(Post, "tokens/revoke", "Revoke all tokens", "space config", "default space.token.generation={value}")
            {
                Warning = "With another generation than now, all tokens and shared links end. 0 also forbids new ones.",
            },
        ];
}
