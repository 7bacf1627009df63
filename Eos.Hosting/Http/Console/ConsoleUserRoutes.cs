using Eos.Admin;
using static Eos.Host.Http.ConsoleRoutes;

namespace Eos.Host.Http;

/// <summary>The routes for organizing and sharing files, which are part of <see cref="ConsoleRoutes.All"/>.</summary>
internal static class ConsoleUserRoutes
{
    public static ConsoleRoute[] Files() =>
        [
            new(Get, "files/search", "Find entries whose name contains a text or matches a pattern", "")
            {
                ExtraParameters = "{path} {text} {decomposed?}",
                Handler = ConsoleSearch.RunAsync,
            },
            new(Get, "files/access", "List who can read a directory and one page of its entries", "")
            {
                ExtraParameters = $"{{path}} {DirectoryPage.Parameters}",
                Handler = ConsoleAccess.ListAsync,
            },
            new(Get, "files/object-versions", "List the S3 versions of a file that has earlier ones", "")
            {
                ExtraParameters = "{path} {after?}",
                Handler = ConsoleObjectVersions.ListAsync,
            },
            new(Post, "files/restore-object", "Restore the S3 version", "")
            {
                ExtraParameters = "{path} {version}",
                Warning =
                    "A copy of this version becomes the current one. If the bucket's versioning is suspended, it "
                    + "replaces the version null, which goes to the recycle bin.",
                Handler = ConsoleObjectVersions.RestoreAsync,
            },
            new(Get, "files/rights", "Get an entry's ACL, and whether you can read and write it", "")
            {
                ExtraParameters = "{path}",
                Handler = ConsoleAccess.DescribeRightsAsync,
            },
            new(Post, "files/keep", "Copy a file to the recycle bin before it is replaced", "")
            {
                ExtraParameters = "{path}",
                Handler = call => call.AdministerAsync("recycle", "keep", call["path"]),
            },
            new(Post, "files/move", "Move or rename to a path that is not in use", "file rename", "{path} {to}")
            {
                Options = "--new-readers={readers?}",
            },
            new(Post, "files/before-move", "Say whether a move leaves a team, ends shares or exceeds a quota", "")
            {
                ExtraParameters = "{path} {names} {to}",
                Handler = ConsoleFiles.PreviewMoveAsync,
            },
            new(Post, "files/copy", "Copy to a path that is not in use", "cp", "{path} {to}")
            {
                Options = "-r -k --new-readers={readers?}",
                Handler = ConsoleFiles.CopyAsync,
            },
            new(Get, "session/clients", "Get the addresses for S3, WebDAV and mounts", "")
            {
                Handler = ConsoleClients.DescribeAsync,
            },
        ];

    public static ConsoleRoute[] Shares() =>
        [
            new(Get, "shares", "List your shares and those that others made with you", "share ls", "{path?}"),
            new ConsoleRoute(Get, "shares/all", "List the shares and links of all users", "share ls")
            {
                RightOverride = AdminRight.Administrator,
            }.WithPages("all"),
            new(Get, "shares/news", "List new shares with you, new uploads, and your links that expire soon", "")
            {
                ExtraParameters = "{since?}",
                Handler = ConsoleNews.ListAsync,
            },
            new(Get, "shares/who", "List who has access to an entry, and why", "permissions who", "{path}"),
            new(Post, "shares/close", "Make private", "share close", "{path}")
            {
                Warning =
                    "It stays closed when a directory above it is shared. Its shares, links and tokens end, and "
                    + "the owner's inside it too. So does the access that the owner gave by its ACL.",
            },
            new(Post, "shares/add", "Let a user or team view", "share add", "{path}")
            {
                Options = "--with={recipient} --expires={until?}",
            },
            new(Post, "shares/add-writable", "Let a user or team edit", "share add", "{path}")
            {
                Options = "--with={recipient} --write --expires={until?}",
            },
            new(Post, "shares/link", "Create a link for people without an account", "share add", "{path}")
            {
                Options = "--link --expires={lifetime?} --upload={size?}",
                ExtraParameters = "{password?}",
                Handler = LinkLogins.CreateAsync,
            },
            new(Get, "shares/before-link", "Get whether a link would publish the files of an upload link", "")
            {
                ExtraParameters = "{path} {size?}",
                Handler = call =>
                    call.AdministerAsync(
                        "preview",
                        "link",
                        call["path"],
                        call["size"] == "" ? [] : [new("upload", "")]
                    ),
            },
            new(Post, "shares/resume", "Give a restored entry its former share", "share resume", "{path} {share}"),
            new(Post, "shares/leave", "Leave a share that you have received", "share leave", "{share}"),
            new(Get, "shares/private", "List the first of your private entries below a directory", "")
            {
                ExtraParameters = "{path}",
                Handler = call => call.AdministerAsync("preview", "open", call["path"]),
            },
            new(Post, "shares/open", "Open a private entry of yours to shares and to the team", "share open", "{path}"),
            new(Post, "shares/remove", "Remove the share", "share rm", "{share}"),
        ];
}
