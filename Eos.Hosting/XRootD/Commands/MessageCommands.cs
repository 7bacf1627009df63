using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Translates commands that arrive as protobuf messages to command line arguments. All field numbers and enum values
/// are those of CERN's EOS.
/// </summary>
internal static class MessageCommands
{
    public const int Format = 1,
        Comment = 30;

    /// <summary>The parser for each command, by the number of its field in the request.</summary>
    private static readonly (int Field, Func<ProtobufFields, CommandArguments> Parse)[] Table =
    [
        (2, UserMessages.Acl),
        (3, NamespaceMessages.Parse),
        (5, FindMessage.Parse),
        (6, FilesystemMessages.Parse),
        (7, UserMessages.Remove),
        (9, UserMessages.Route),
        (10, RecycleMessages.Parse),
        (11, IoMessages.Parse),
        (12, ViewMessages.Group),
        (13, InstanceMessages.Debug),
        (14, ViewMessages.Node),
        (15, QuotaMessages.Parse),
        (16, SpaceMessages.Parse),
        (17, InstanceMessages.Config),
        (18, InstanceMessages.Access),
        (19, _ => throw ClientOnly.CreateError("fsck")),
        (20, UserMessages.Token),
        (22, _ => throw ClientOnly.CreateError("convert")),
        (29, FileMessages.Parse),
        (51, UserMessages.Df),
        (52, _ => new("sched")),
        (53, UserMessages.Evict),
        (54, _ => new("devices")),
    ];

    /// <exception cref="EosException">EINVAL: an argument is missing. ENOTSUP: the command is unknown.</exception>
    public static CommandArguments Parse(ProtobufFields request)
    {
        foreach (var (field, parse) in Table)
            if (request.Nested(field) is { } command)
            {
                var args = parse(command);
                return args.Verb == "config save" ? args.Option("--comment", request.Text(Comment)) : args;
            }
        throw new EosException(Errno.NotSupported, "there is no such command");
    }

    /// <summary>Parses the subcommand whose field is set.</summary>
    /// <exception cref="EosException">ENOTSUP: no known subcommand is set.</exception>
    public static CommandArguments ParseSubcommand(
        string noun,
        ProtobufFields command,
        params (int Field, Func<ProtobufFields, CommandArguments> Parse)[] verbs
    )
    {
        foreach (var (field, parse) in verbs)
            if (command.Nested(field) is { } verb)
                return parse(verb);
        throw new EosException(Errno.NotSupported, $"{noun} has no such command");
    }

    /// <summary>Returns the name of an enum field's value. Throws ENOTSUP if the value is unknown.</summary>
    public static string NameOf(ProtobufFields command, int field, params string[] names) =>
        command.UInt(field) is var value && value < (ulong)names.Length
            ? names[value]
            : throw new EosException(Errno.NotSupported, $"the command contains the unsupported enum value {value}");

    /// <summary>Adds an option for each boolean field that is true.</summary>
    public static CommandArguments WithFlags(
        CommandArguments args,
        ProtobufFields command,
        params (int Field, string Option)[] flags
    ) => flags.Aggregate(args, (all, flag) => all.Flag(flag.Option, command.Flag(flag.Field)));

    /// <summary>Adds an option with a value for each non-empty string field.</summary>
    public static CommandArguments WithTexts(
        CommandArguments args,
        ProtobufFields command,
        params (int Field, string Option)[] texts
    ) => texts.Aggregate(args, (all, text) => all.Option(text.Option, command.Text(text.Field)));
}
