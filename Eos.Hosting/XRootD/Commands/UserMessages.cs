using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf acl, rm, evict, route, token and df requests to command line arguments.</summary>
internal static class UserMessages
{
    public static CommandArguments Acl(ProtobufFields acl)
    {
        const int list = 1;
        var ofSys = acl.Flag(3);
        var ofUser = acl.Flag(4);
        // Selecting both is the default, and needs no option.
        var args = new CommandArguments("acl").Flag("--sys", ofSys && !ofUser).Flag("--user", ofUser && !ofSys);
        if (acl.UInt(1) == list)
            return args.Flag("-l").Path(acl.Text(6));
        return args.Flag("-R", acl.Flag(2))
            .Option("--position", acl.Number(7))
            .Text(acl.Text(5), "the rule")
            .Path(acl.Text(6));
    }

    /// <summary>Translates an <c>rm</c> request. The client has already asked the user for confirmation.</summary>
    public static CommandArguments Remove(ProtobufFields remove)
    {
        var args = WithFlags(new CommandArguments("rm"), remove, (1, "-r"), (2, "-F"), (6, "-n"), (7, "--no-globbing"))
            .Flag("--no-confirmation");
        if (remove.Number(3) is { Length: > 0 } file)
            return args.Path($"fid:{file}");
        return args.Path(remove.Number(5) is { Length: > 0 } directory ? $"cid:{directory}" : remove.Text(4));
    }

    public static CommandArguments Evict(ProtobufFields evict) =>
        evict
            .RepeatedNested(1)
            .Aggregate(
                WithFlags(new CommandArguments("evict"), evict, (3, "--ignore-evict-counter"))
                    .Option("--fsid", evict.Nested(2)?.Number(1) ?? ""),
                (args, file) => args.Path(file.Number(2) is { Length: > 0 } id ? $"fid:{id}" : file.Text(1))
            );

    public static CommandArguments Route(ProtobufFields route) =>
        ParseSubcommand(
            "route",
            route,
            (1, list => new CommandArguments("route", "ls").OptionalPath(list.Text(1))),
            (2, link =>
                new CommandArguments("route", "link").Path(link.Text(1)).Text(EndpointsOf(link), "an endpoint")
            ),
            (3, unlink => new CommandArguments("route", "unlink").Path(unlink.Text(1)))
        );

    public static CommandArguments Token(ProtobufFields token)
    {
        if (token.Text(8) is { Length: > 0 } given)
            return new CommandArguments("token").Option("--token", given);
        var args = WithTexts(new CommandArguments("token"), token, (1, "--permission"), (3, "--owner"), (4, "--group"))
            .Option("--path", CommandArguments.ValidatePath(token.Text(6)))
            .Option("--expires", token.Number(2))
            .Flag("--tree", token.Flag(7));
        foreach (var origin in token.RepeatedNested(11))
            args.Option("--origin", $"{origin.Text(3)}#{origin.Text(2)}#{origin.Text(1)}");
        return args;
    }

    public static CommandArguments Df(ProtobufFields df)
    {
        var isMonitoring = df.Flag(1);
        var isReadable = df.Flag(3);
        return new CommandArguments("df")
            .Flag("-m", isMonitoring)
            .Flag("-b", !isReadable && !isMonitoring)
            .Flag("-H", isReadable && !df.Flag(2))
            .OptionalPath(df.Text(4));
    }

    private static string EndpointsOf(ProtobufFields link) =>
        string.Join(
            ',',
            link.RepeatedNested(2)
                .Select(end =>
                    string.Join(
                        ':',
                        new[] { end.Text(1), end.Number(2), end.Number(3) }.TakeWhile(part => part.Length > 0)
                    )
                )
        );
}
