using System.Globalization;
using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>fs</c> requests to command line arguments.</summary>
internal static class FilesystemMessages
{
    public static CommandArguments Parse(ProtobufFields fs) =>
        ParseSubcommand(
            "fs",
            fs,
            (1, Add),
            (2, boot =>
                WithFlags(new("fs", "boot"), boot, (1, "--syncmgm"), (5, "--syncdisk"))
                    .Text(FirstOf(boot.Number(2), boot.Text(3), boot.Text(4)), "the filesystem")
            ),
            (3, two => WithTwoFilesystems("clone", two)),
            (4, two => WithTwoFilesystems("compare", two)),
            (5, config =>
                new CommandArguments("fs", "config")
                    .Text(config.Number(3), "the filesystem")
                    .Text($"{config.Text(1)}={config.Text(2)}", "")
            ),
            (6, drop => WithOneFilesystem("dropdeletion", drop)),
            (7, drop => WithOneFilesystem("dropfiles", drop).Flag("-f", drop.Flag(2))),
            (8, DumpFiles),
            (9, move =>
                new CommandArguments("fs", "mv")
                    .Flag("--force", move.Flag(3))
                    .Text(move.Text(1), "the filesystem")
                    .Text(move.Text(2), "the target")
            ),
            (10, List),
            (11, remove =>
                new CommandArguments("fs", "rm").Text(FirstOf(remove.Number(1), remove.Text(2)), "the filesystem")
            ),
            (12, status =>
                WithFlags(new("fs", "status"), status, (3, "-l"), (4, "-r"))
                    .Text(FirstOf(status.Number(1), status.Text(2)), "the filesystem")
            ),
            (13, DropGhosts)
        );

    private static CommandArguments Add(ProtobufFields add) =>
        new CommandArguments("fs", "add")
            .Option("-m", add.Flag(1) ? add.Number(2) : "")
            .Text(add.Text(4), "the uuid")
            .Text(FirstOf(add.Text(6), add.Text(5)), "the node")
            .Text(add.Text(7), "the folder")
            .OptionalText(add.Text(8))
            .OptionalText(add.Text(9));

    private static CommandArguments DumpFiles(ProtobufFields dump)
    {
        const int monitoring = 1;
        return WithFlags(
                WithOneFilesystem("dumpmd", dump, field: 1),
                dump,
                (3, "--fid"),
                (4, "--path"),
                (5, "--size"),
                (6, "--fxid")
            )
            .Flag("-m", dump.UInt(2) == monitoring);
    }

    private static CommandArguments List(ProtobufFields list)
    {
        var form = NameOf(list, 1, "", "-m", "-l", "-e", "--io", "--fsck", "-d", "-d", "-d");
        return new CommandArguments("fs", "ls")
            .Flag(form, form.Length > 0)
            .Flag("-b", list.Flag(2))
            .OptionalText(list.Text(3));
    }

    private static CommandArguments DropGhosts(ProtobufFields drop)
    {
        var args = WithOneFilesystem("dropghosts", drop);
        foreach (var file in drop.Numbers(2))
            args.Option(
                "--fxid",
                ulong.Parse(file, CultureInfo.InvariantCulture).ToString("x", CultureInfo.InvariantCulture)
            );
        return args;
    }

    private static CommandArguments WithOneFilesystem(string verb, ProtobufFields command, int field = 1) =>
        new CommandArguments("fs", verb).Text(command.Number(field), "the filesystem");

    private static CommandArguments WithTwoFilesystems(string verb, ProtobufFields command) =>
        WithOneFilesystem(verb, command).Text(command.Number(2), "the target");

    /// <summary>Returns the first non-empty name. A request can identify a filesystem in several ways.</summary>
    private static string FirstOf(params string[] names) => names.FirstOrDefault(name => name.Length > 0, "");
}
