using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>The top-level commands, in the order in which the help lists them.</summary>
internal static class Nouns
{
    private sealed record Noun(string Name, Func<Session, Command> Build);

    private static readonly Noun[] Table =
    [
        new("mkdir", MkdirCommand.Build),
        new("ls", LsCommand.Build),
        new("cp", CpCommand.Build),
        new("sync", SyncCommand.Build),
        new("cat", CatCommand.Build),
        new("mv", MvCommand.Build),
        new("ln", session => EntryCommands.Link(session, "ln")),
        new("touch", EntryCommands.Touch),
        new("rm", RmCommand.Build),
        new("rmdir", RmdirCommand.Build),
        new("stat", StatCommand.Build),
        new("find", FindCommand.Build),
        new("du", DuCommand.Build),
        new("fileinfo", FileCommand.BuildInfo),
        new("file", FileCommand.Build),
        new("evict", TapeCommands.Evict),
        new("attr", AttrCommand.Build),
        new("acl", AclCommand.Build),
        new("chmod", ChmodCommand.Build),
        new("chown", ChownCommand.Build),
        new("permissions", PermissionsCommand.Build),
        new("df", DfCommand.Build),
        new("fs", FsCommand.Build),
        new("node", NodeCommand.Build),
        new("group", GroupCommand.Build),
        new("space", SpaceCommand.Build),
        new("health", HealthCommand.Build),
        new("console", ConsoleCommand.Build),
        new("top", TopCommand.Build),
        new("service", ServiceCommand.Build),
        new("convert", ConvertCommand.Build),
        new("fsck", FsckCommand.Build),
        new("inspector", InspectorCommand.Build),
        new("tracker", HealthCommand.Tracker),
        new("geosched", GeoschedCommand.Build),
        new("accounting", AccountingCommand.Build),
        new("recycle", RecycleCommand.Build),
        new("ns", NsCommand.Build),
        new("qdb", QdbCommand.Build),
        new("backup", BackupCommand.Build),
        new("io", IoCommand.Build),
        new("fusex", FusexCommand.Build),
        new("quota", QuotaCommand.Build),
        new("config", ConfigCommand.Build),
        new("map", MapCommand.Build),
        new("s3", S3Command.Build),
        new("route", RouteCommand.Build),
        new("site", SiteCommand.Build),
        new("tree", TreeCommand.Build),
        new("snapshot", SnapshotCommand.Build),
        new("changes", TreeCommand.Changes),
        new("webhook", TreeCommand.Webhook),
        new("mirror", MirrorCommand.Build),
        new("debug", LogCommands.BuildDebug),
        new("rtlog", LogCommands.BuildRealTime),
        new("version", VersionCommand.Build),
        new("login", LoginCommand.Build),
        new("logout", LoginCommand.Logout),
        new("user", UserCommand.Build),
        new("team", UserCommand.Team),
        new("sso", SignOnCommand.Build),
        new("share", ShareCommand.Build),
        new("vid", VidCommand.Build),
        new("access", AccessCommand.Build),
        new("network", NetworkCommand.Build),
        new("key", RosterCommands.Key),
        new("encryption", RosterCommands.Encryption),
        new("upgrade", RosterCommands.Upgrade),
        new("token", TokenCommand.Build),
        new("password", PasswordCommand.Build),
        new("who", WhoCommands.Who),
        new("whoami", WhoCommands.WhoAmI),
        new("member", WhoCommands.Member),
        new("motd", MotdCommand.Build),
        new("test", TestCommand.Build),
    ];

    public static IEnumerable<Command> All(Session session) => Table.Select(noun => noun.Build(session));

    /// <summary>Builds the command with the given name, or returns null if there is none.</summary>
    public static Command? Named(string? name, Session session) =>
        Array.Find(Table, noun => noun.Name == name)?.Build(session);
}
