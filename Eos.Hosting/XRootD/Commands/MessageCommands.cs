using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Commands that come as messages of protobuf, in words of the command line. All numbers of fields and values are those
/// of EOS.
/// </summary>
internal static class MessageCommands
{
    public const int Format = 1,
        Comment = 30;

    /// <summary>Each command is a field of the request.</summary>
    private static readonly (int Field, Func<Fields, CommandArguments> Parse)[] Table =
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
        (19, _ => throw ClientOnly.Refuse("fsck")),
        (20, UserMessages.Token),
        (22, _ => throw ClientOnly.Refuse("convert")),
        (29, FileMessages.Parse),
        (51, UserMessages.Df),
        (52, _ => new("sched")),
        (53, UserMessages.Evict),
        (54, _ => new("devices")),
    ];

    /// <exception cref="EosException">EINVAL: something is missing. ENOTSUP: there is no such command.</exception>
    public static CommandArguments Parse(Fields request)
    {
        foreach (var (field, parse) in Table)
            if (request.Part(field) is { } command)
            {
                var args = parse(command);
                return args.Verb == "config save" ? args.Option("--comment", request.Text(Comment)) : args;
            }
        throw new EosException(Errno.NotSupported, "there is no such command");
    }

    /// <summary>The one sub-command that is there.</summary>
    /// <exception cref="EosException">ENOTSUP: there is none that is known.</exception>
    public static CommandArguments ParseOne(
        string noun,
        Fields command,
        params (int Field, Func<Fields, CommandArguments> Parse)[] verbs
    )
    {
        foreach (var (field, parse) in verbs)
            if (command.Part(field) is { } verb)
                return parse(verb);
        throw new EosException(Errno.NotSupported, $"{noun} has no such command");
    }

    /// <summary>The name of a value; an unknown value is ENOTSUP.</summary>
    public static string NameOf(Fields command, int field, params string[] names) =>
        command.UInt(field) is var value && value < (ulong)names.Length
            ? names[value]
            : throw new EosException(Errno.NotSupported, $"the command has no such value as {value}");

    /// <summary>Adds an option for each field that is set.</summary>
    public static CommandArguments WithFlags(
        CommandArguments args,
        Fields command,
        params (int Field, string Option)[] flags
    ) => flags.Aggregate(args, (all, flag) => all.Flag(flag.Option, command.Flag(flag.Field)));

    /// <summary>Adds an option with the text of each field that has one.</summary>
    public static CommandArguments WithTexts(
        CommandArguments args,
        Fields command,
        params (int Field, string Option)[] texts
    ) => texts.Aggregate(args, (all, text) => all.Option(text.Option, command.Text(text.Field)));
}
