using Eos.Admin;

namespace Eos.Host.Http;

/// <summary>The table of all console routes. The pages and the OpenAPI document are generated from it.</summary>
internal static class ConsoleRoutes
{
    public const string Get = "GET",
        Post = "POST",
        Put = "PUT";

    public const string Contents = "files/contents",
        Archive = "files/archive";

    public static readonly ConsoleRoute[] All =
    [
        .. Session(),
        .. ConsoleAccountRoutes.All,
        .. ConsoleDeviceRoutes.All,
        .. Overview(),
        .. Disks(),
        .. Services(),
        .. Metadata(),
        .. Files(),
        .. ConsoleUserRoutes.Files(),
        .. ConsoleUserRoutes.Shares(),
        .. People(),
        .. ConsoleKeyRoutes.All,
        .. Accounts(),
        .. Buckets(),
    ];

    private static ConsoleRoute[] Session() =>
        [
            new(Get, "session", "Get the current user and nodes", "whoami") { Handler = ConsoleLogins.DescribeAsync },
            new(
                Post,
                "session/login",
                "Log in with a password, an invitation, a code, a token, a certificate or Kerberos",
                ""
            )
            {
                ExtraParameters = "{code?} {token?} {user?} {password?} {invitation?}",
                Handler = ConsoleLogins.LogInAsync,
            },
            new(Get, "session/methods", "List the ways to log in", "") { Handler = ConsoleLogins.ListMethodsAsync },
            new(Post, "session/password", "Change your password", "")
            {
                ExtraParameters = "{password} {replacement}",
                Handler = ConsoleLogins.ChangePasswordAsync,
            },
            new(Post, "session/logout", "Log out", "console logout") { Handler = ConsoleLogins.LogOutAsync },
            new(Post, "session/link", "Create a single-use login link", "console"),
        ];

    private static ConsoleRoute[] Overview() =>
        [
            new(Get, "health", "List problems and recommended actions", "health"),
            new(Get, "health/files", "List one page of the files with missing replicas", "health files")
            {
                ExtraParameters = "{limit?} {after?}",
                Handler = ConsoleLists.FilesAtRiskAsync,
            },
            new(Get, "health/log", "List warnings from the last hour", "rtlog", "* 3600 warning"),
            new(Get, "load/hour", "Get throughput, requests, latency and errors for the last hour", "io history"),
            new(Get, "load/day", "Get load statistics for the last day", "io history") { Options = "--day" },
            new(Get, "spaces", "List spaces and their capacity", "space ls"),
            new(Get, "usage", "Get what holds the space, and which spaces can store no file", "df")
            {
                RightOverride = AdminRight.Administrator,
                Handler = call => call.AdministerAsync("space", "usage", ""),
            },
        ];

    private static ConsoleRoute[] Disks() =>
        [
            new(Get, "disks", "List filesystems", "fs ls")
            {
                RightOverride = AdminRight.Administrator,
                Handler = ConsoleLists.DisksAsync,
            },
            new(Post, "disks/add", "Add a disk", "fs add", "{node} {folder}"),
            new(Post, "disks/drain", "Drain the disk", "fs config", "{fsid} configstatus=drain")
            {
                Warning =
                    "It accepts no new files, and all its files move to other disks in its group. They stay readable.",
            },
            new(Get, "disks/drain/preview", "Get what a drain would stop", "fs config", "{fsid} configstatus=drain")
            {
                Options = "--preview",
            },
            new(Post, "disks/use", "Enable the disk for writing", "fs config", "{fsid} configstatus=rw"),
            new(Post, "disks/replace", "Replace the disk", "fs replace", "{fsid} {folder?}")
            {
                RightOverride = AdminRight.Root,
                Warning =
                    "Mount the empty disk first. If you give no directory, the old path is used and files are "
                    + "rebuilt from their other replicas. Files with no other replica are lost.",
            },
            new(Post, "disks/remove", "Remove the disk", "fs rm", "{fsid}")
            {
                Warning = "This empty filesystem is removed from the instance.",
            },
        ];

    private static ConsoleRoute[] Services() =>
        [
            new(Get, "services", "List background services", "service ls"),
            new(Get, "mirrors", "List mirrored trees and their lag", "mirror status"),
            new(Get, "services/status", "Get a service's settings, jobs and failures", "service status", "{service}"),
            new(Post, "services/configure", "Configure the service", "service config", "{service} {key}={value}"),
            new(
                Post,
                "services/switch",
                "Enable or disable a service for a space",
                "space config",
                "{space} space.{switch}={state}"
            ),
        ];

    private static ConsoleRoute[] Metadata() =>
        [
            new(Get, "members", "List the members of the metadata store", "qdb ls"),
            new(Post, "members/lead", "Transfer leadership", "qdb lead", "{member}")
            {
                Warning = "Requests pause briefly while the leader changes.",
            },
            new(Post, "members/invite", "Add a node", "node token"),
            new(Get, "backups", "List the last metadata backup of each node", "backup ls"),
            new(Get, "backups/contents", "Get the last backup of the contents", "backup status"),
            new(Post, "backups/make", "Back up now", "backup")
            {
                Options = "--folder={backups?} --node={node?}",
                Warning = "Once the new backup is verified, old backups beyond eos.backup.keep are deleted.",
            },
            new(Get, "upgrade", "List node versions", "upgrade status"),
            new(Post, "upgrade/drain", "Drain the node", "node drain", "{node}")
            {
                Warning =
                    "No clients are sent to the node until you resume it, so it can be restarted. Its files stay.",
            },
            new(Get, "upgrade/drain/preview", "Get what stopping the node would stop", "node drain", "{node}")
            {
                Options = "--preview",
            },
            new(Post, "upgrade/resume", "Resume the node", "node resume", "{node}"),
            new(Post, "upgrade/finish", "Finish the upgrade", "upgrade finish")
            {
                Warning = "The instance switches to the newest format. After that, nodes can no longer be rolled back.",
            },
        ];

    private static ConsoleRoute[] Files() =>
        [
            new(Get, "files", "List one page of a directory", "ls", "{path}")
            {
                Options = "-l",
                ExtraParameters = DirectoryPage.Parameters,
                Handler = ConsoleLists.DirectoryAsync,
            },
            new(Get, "files/info", "Get an entry's metadata, attributes and replicas", "fileinfo", "{path}")
            {
                Handler = ConsoleFiles.DescribeAsync,
            },
            new(Get, Contents, "Download a file", "cp", "{path} .")
            {
                ExtraParameters = "{view?} {version?}",
                Handler = ConsoleFiles.DownloadAsync,
            },
            new(Get, Archive, "Download a directory, or some of its entries, as a ZIP file", "cp", "{path} .")
            {
                Options = "-r",
                ExtraParameters = "{names?} {hashes?}",
                Handler = ConsoleArchives.DownloadAsync,
            },
            new(Put, Contents, "Upload a file", "cp", "FILE {path}") { Handler = ConsoleFiles.UploadAsync },
            new(Post, "files/mkdir", "Create a directory", "mkdir", "{path}"),
            new(Post, "files/rename", "Rename", "mv", "{path} {to}")
            {
                Warning = "If the new path is a file, it is replaced. If it is a directory, this entry moves into it.",
            },
            new(Post, "files/remove", "Delete the file", "rm", "{path}")
            {
                Options = "--no-globbing",
                Warning = "The file is deleted permanently unless its directory has a recycle bin.",
                Handler = ConsoleFiles.RemoveAsync,
            },
            new(Post, "files/remove-tree", "Delete the directory", "rm", "{path}")
            {
                Options = "-r --no-globbing --no-confirmation",
                Warning = "The directory and its contents are deleted permanently unless it has a recycle bin.",
            },
            new(Post, "files/chmod", "Change the mode", "chmod", "{mode} {path}"),
            new(Post, "files/chown", "Change the owner", "chown", "{owner} {path}"),
            new(Post, "files/acl", "Change an ACL entry", "acl", "{rule} {path}"),
            new(Post, "files/share", "Create a share link", "file share", "{path} {lifetime}")
            {
                Handler = ConsoleFiles.ShareAsync,
            },
            new(Get, "files/versions", "List previous versions of a file", "file versions", "{path}"),
            new(Post, "files/restore", "Restore the version", "file versions", "{path} {version}")
            {
                Warning =
                    "The file reverts to this version. Its current contents are kept as a new version. It keeps its "
                    + "owner, permissions and shares, so its readers will see this version. A private version stays "
                    + "private.",
            },
            new(Get, "files/history", "List an entry's states in snapshots", "snapshot history", "{path}"),
            new(Post, "files/revert", "Restore from the snapshot", "snapshot restore", "{path} {snapshot}")
            {
                Options = "--force --yes --to={to?}",
                Warning = "Files that have changed since the snapshot are replaced. Their current contents are kept.",
            },
            new(Post, "files/revert-beside", "Restore beside changed files", "snapshot restore", "{path} {snapshot}")
            {
                Options = "--keep-both",
            },
            new(Get, "files/revert/plan", "Get what a restore would do", "snapshot restore", "{path} {snapshot}")
            {
                Options = "--force --dry-run",
                Handler = ConsoleFiles.PlanRevertAsync,
            },
            new(Get, "bin", "List your deleted files", "recycle ls", "{date?}")
            {
                ExtraParameters = ConsolePaging.Parameters,
                Handler = ConsoleBin.ListOwnAsync,
            },
            new(Get, "bins", "List the deleted files of all users", "recycle ls", "{date?}")
            {
                Options = "--all",
                RightOverride = AdminRight.Root,
                ExtraParameters = ConsolePaging.Parameters,
                Handler = ConsoleBin.ListAllAsync,
            },
            new(Post, "bins/purge", "Delete permanently", "recycle purge")
            {
                Options = "--all --yes --key={key}",
                RightOverride = AdminRight.Root,
                Warning = "The owner will no longer be able to restore it.",
            },
            new(Post, "bin/restore", "Restore", "recycle restore", "{key}") { Options = "-p --new-readers={readers?}" },
            new(Get, "bin/restore/preview", "Get what a restore would do", "recycle restore", "{key}")
            {
                Options = "-p --replace --preview",
            },
            new(Post, "bin/replace", "Restore, and replace what has the name", "recycle restore", "{key}")
            {
                Options = "-p --replace --new-readers={readers?}",
            },
            new(Post, "bin/restore-beside", "Restore beside what has the name", "recycle restore", "{key}")
            {
                Options = "-p --keep-both --new-readers={readers?}",
            },
            new(Post, "bin/purge", "Delete permanently", "recycle purge")
            {
                Options = "--yes --key={key}",
                Warning = "This cannot be undone.",
            },
            new(Post, "bin/empty", "Empty the bin", "recycle purge")
            {
                Options = "--yes",
                Warning = "All entries of your own bin are deleted permanently. Those of your teams stay.",
            },
            new(Get, "bin/purged", "List the entries that were purged early", "recycle purged"),
            new(Get, "bin/empty/preview", "Get what emptying the bin would free", "recycle purge")
            {
                Options = "--preview",
            },
            new(Get, "bin/purge/preview", "Get what a purge would free", "recycle purge")
            {
                Options = "--preview --key={key}",
            },
            new(Get, "bins/purge/preview", "Get what a purge in any bin would free", "recycle purge")
            {
                Options = "--preview --all --key={key}",
                RightOverride = AdminRight.Root,
            },
        ];

    private static ConsoleRoute[] Accounts() =>
        [
            new ConsoleRoute(Get, "users", "List users", "user ls").WithPages("full-names"),
            new(Post, "users/add", "Add a user", "user add", "{name}")
            {
                Options = "--quota={quota?} --email={email?} --full-name={fullname?}",
            },
            new(Post, "users/set", "Set the full name", "user set", "{name}") { Options = "--full-name={fullname?}" },
            new(Post, "users/invite", "Create a new invitation", "user invite", "{name}")
            {
                Warning = "Whoever has the link can choose a new password for this user.",
            },
            new(Post, "users/disable", "Disable the user", "user disable", "{name}")
            {
                Warning = "All logins, keys, passwords and tokens of the user stop working until you enable the user.",
            },
            new(Post, "users/enable", "Enable the user", "user enable", "{name}"),
            new(Post, "users/remove", "Remove the user", "user rm", "{name}")
            {
                Options = "--to={heir?}",
                Warning = "All credentials of the user are revoked. The home directory and its files are kept.",
            },
            new(Get, "users/remove/preview", "Get what a user's files would cost their heir", "user rm", "{name}")
            {
                Options = "--preview --to={heir?}",
            },
            new(Post, "users/archive", "Remove the user and archive the files", "user rm", "{name}")
            {
                Options = "--archive",
                Warning = "All credentials of the user are revoked. The files move to an archive that only root reads.",
            },
            .. ConsoleKeyRoutes.Credentials,
            new ConsoleRoute(Get, "teams", "List teams", "team ls").WithPages(),
            new(Post, "teams/add", "Add a team", "team add", "{name} {members?}") { Options = "--quota={quota?}" },
            new(Post, "teams/join", "Add members", "team join", "{name} {members}"),
            new(Post, "teams/leave", "Remove members", "team leave", "{name} {members}"),
            new(Get, "teams/remove/preview", "Get what a team's files would cost their heir", "team rm", "{name}")
            {
                Options = "--preview --to={heir?}",
            },
            new(Post, "teams/remove", "Remove the team", "team rm", "{name}")
            {
                Options = "--to={heir?}",
                Warning = "Its members lose access to its directory. The directory is kept.",
            },
            new(Post, "teams/archive", "Remove the team and archive its files", "team rm", "{name}")
            {
                Options = "--archive",
                Warning = "Its members lose access. The files move to an archive that only root reads.",
            },
        ];

    private static ConsoleRoute[] Buckets() =>
        [
            new(Get, "buckets", "List your S3 buckets", "") { Handler = ConsoleBuckets.ListAsync },
            new(Post, "buckets/add", "Create a bucket", "")
            {
                ExtraParameters = "{name} {team?}",
                Handler = ConsoleBuckets.AddAsync,
            },
            new(Post, "buckets/remove", "Delete the bucket", "")
            {
                ExtraParameters = "{name}",
                Warning =
                    "It must be empty. Its settings and unfinished uploads are lost, and anybody can take its name.",
                Handler = ConsoleBuckets.RemoveAsync,
            },
        ];

    private static ConsoleRoute[] People() =>
        [
            new(Get, "busiest", "List I/O rates for the last minute by user and application", "io shaping ls")
            {
                Options = "--users --apps",
            },
            new(Get, "snapshots", "List snapshots and the space that they hold", "snapshot ls"),
            new ConsoleRoute(Get, "quota", "List quota usage and limits", "quota ls").WithPages(),
            new ConsoleRoute(
                Get,
                "quota/charged",
                "List limits and all that counts against them",
                "quota ls"
            ).WithPages("charged"),
            new(Post, "quota/set", "Set a quota", "quota set")
            {
                Options = "-p={path} -u={user?} -g={group?} -v={bytes?} -i={files?} --enforce",
            },
            new(Get, "quota/set/preview", "Get whom a quota would lock out", "quota set")
            {
                Options = "--preview -p={path} -u={user?} -g={group?} -v={bytes?} -i={files?} --enforce",
            },
            new(Post, "quota/remove", "Remove the quota", "quota rm")
            {
                Options = "-p={path} -u={user?} -g={group?}",
                Warning = "Both limits are removed. If the space enforces quotas, new files here need another quota.",
            },
            new(Get, "mappings", "List identity mappings", "vid ls"),
            new(Post, "mappings/add", "Add a mapping", "vid set", "map -{protocol} {caller} vuid:{user} vgid:{group?}"),
            new(Post, "mappings/remove", "Remove the mapping", "vid rm", "{key}")
            {
                Warning = "Affected clients are mapped by the remaining rules, or to the user nobody.",
            },
            new(Get, "bans", "List bans", "access ls"),
            new(Post, "bans/add", "Ban", "access ban", "{kind} {name}")
            {
                Warning = "All matching requests will be denied, over every protocol.",
            },
            new(Post, "bans/remove", "Remove the ban", "access unban", "{kind} {name}"),
            new(Post, "tokens/issue", "Issue a token", "token")
            {
                Options = "--path={path} --permission={flags} --expires={expires} --owner={user?} --tree",
            },
            new(Post, "tokens/revoke", "Revoke all tokens", "space config", "default space.token.generation={value}")
            {
                Warning = "Changing the generation revokes all tokens and share links. 0 also blocks new ones.",
            },
        ];
}
