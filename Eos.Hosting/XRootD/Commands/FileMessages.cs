using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>file</c> requests to command line arguments.</summary>
internal static class FileMessages
{
    public static CommandArguments Parse(ProtobufFields request)
    {
        var file = FileOf(request.Nested(1));
        return ParseSubcommand(
            "file",
            request,
            (2, adjust => Of("adjustreplica").Flag("--nodrop", adjust.Flag(1)).Option("--exclude-fs", adjust.Text(4))),
            (3, check => Of("check").OptionalText(check.Text(1))),
            (4, _ => throw ClientOnly.CreateError("file convert")),
            (5, copy => WithFlags(Of("copy"), copy, (2, "-f"), (3, "-c"), (4, "-s")).Path(copy.Text(1))),
            (6, drop => Of("drop").Flag("-f", drop.Flag(2)).Text(drop.Number(1), "the filesystem")),
            (7, layout =>
                WithTexts(Of("layout"), layout, (2, "-checksum"), (3, "-type")).Option("-stripes", layout.Number(1))
            ),
            (8, move => Of("move").Text(move.Number(1), "the source").Text(move.Number(2), "the target")),
            (9, purge => Of("purge").OptionalText(KeyedFileCommands.Count(purge.Number(1)))),
            (10, copy => Of("replicate").Text(copy.Number(1), "the source").Text(copy.Number(2), "the target")),
            (11, resync => Of("verify").Flag("-resync").OptionalText(resync.Number(1))),
            (12, link => Of("symlink").Flag("-f", link.Flag(2)).Text(link.Text(1), "the target")),
            (13, tag => Of("tag").Text(SignOf(tag) + tag.Number(4), "the filesystem")),
            (14, Verify),
            (15, version => Of("version").OptionalText(KeyedFileCommands.Count(version.Number(1)))),
            (16, versions => Of("versions").OptionalText(KeyedFileCommands.Count(versions.Text(1)))),
            (17, share => Of("share").OptionalText(KeyedFileCommands.LifetimeUntil(share.Number(1)))),
            (18, flow => Of("workflow").Text(flow.Text(1), "the workflow").Text(flow.Text(2), "the event")),
            (19, _ => new("register")),
            (20, rename => Of("rename").Path(rename.Text(1))),
            (21, rename => Of("rename_with_symlink").Path(rename.Text(1))),
            (22, Information),
            (23, Touch)
        );

        CommandArguments Of(string verb) => new CommandArguments("file", verb).Path(file);

        CommandArguments Verify(ProtobufFields verify) =>
            WithFlags(
                    Of("verify"),
                    verify,
                    (2, "-checksum"),
                    (3, "-commitchecksum"),
                    (4, "-commitsize"),
                    (5, "-commitfmd"),
                    (7, "-resync")
                )
                .Option("-rate", verify.Number(6))
                .OptionalText(verify.Number(1));

        CommandArguments Information(ProtobufFields info) =>
            WithFlags(
                new CommandArguments("file", "info").Path(file.Length > 0 ? file : FileOf(info.Nested(1))),
                info,
                (2, "--path"),
                (3, "--fid"),
                (4, "--fxid"),
                (5, "--size"),
                (6, "--checksum"),
                (7, "--fullpath"),
                (8, "--proxy"),
                (9, "-m")
            );

        CommandArguments Touch(ProtobufFields touch) =>
            KeyedFileCommands.Touch(
                WithFlags(new CommandArguments("file", "touch"), touch, (2, "-n"), (3, "-0")),
                file,
                touch.Text(6),
                touch.Text(7),
                touch.Text(8)
            );
    }

    /// <summary>Returns the target of a request as a path, an inode number, a directory id or a file id.</summary>
    private static string FileOf(ProtobufFields? named)
    {
        const int directory = 1;
        if (named is null)
            return "";
        if (named.Text(1) is { Length: > 0 } path)
            return path;
        if (named.Fixed(3) is var inode and > 0)
            return $"inode:{inode}";
        return named.UInt(4) == directory ? $"cid:{named.Fixed(2)}" : $"fid:{named.Fixed(2)}";
    }

    /// <summary>Returns the tag prefix: + adds a location, - removes it, and ~ deletes its data.</summary>
    private static string SignOf(ProtobufFields tag)
    {
        if (tag.Flag(1))
            return "+";
        return tag.Flag(2) ? "-" : "~";
    }
}
