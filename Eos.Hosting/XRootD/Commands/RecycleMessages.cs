using System.Globalization;
using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>recycle</c> requests to command line arguments.</summary>
internal static class RecycleMessages
{
    public static CommandArguments Parse(ProtobufFields recycle) =>
        ParseSubcommand("recycle", recycle, (1, List), (2, Purge), (3, Restore), (4, Configure));

    /// <summary>Translates a list request. Without the details flag, it shows only the usage of the bin.</summary>
    private static CommandArguments List(ProtobufFields list) =>
        list.Flag(1)
            ? new CommandArguments("recycle", "ls")
                .Flag("-m", list.Flag(3))
                .Flag("--all", list.Flag(4))
                .OptionalText(list.Text(5))
                .OptionalText(list.Text(5).Length > 0 ? list.Number(6) : "")
            : new CommandArguments("recycle").Flag("-m", list.Flag(3));

    private static CommandArguments Purge(ProtobufFields purge) =>
        new CommandArguments("recycle", "purge")
            .Flag("--all", purge.Flag(1))
            .Option("--key", purge.Text(3))
            .OptionalText(purge.Text(2));

    private static CommandArguments Restore(ProtobufFields restore) =>
        WithFlags(new("recycle", "restore"), restore, (1, "--force"), (2, "--versions"), (4, "--parents"))
            .Text(restore.Text(3), "the key");

    private static CommandArguments Configure(ProtobufFields config)
    {
        var what = NameOf(config, 1, "add-bin", "remove-bin", "lifetime", "ratio", "size", "inodes");
        var value = what switch
        {
            "add-bin" or "remove-bin" => CommandArguments.ValidatePath(config.Text(2)),
            "lifetime" => string.Create(CultureInfo.InvariantCulture, $"{config.UInt(3)}s"),
            "ratio" => config.Fraction(4),
            // Clients may also send the number of files in the size field.
            "inodes" when config.UInt(6) > 0 => config.Number(6),
            _ => config.UInt(5).ToString(CultureInfo.InvariantCulture),
        };
        return new CommandArguments("recycle", "config").Option($"--{what}", value);
    }
}
