using Eos.Namespace;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos;

/// <summary>Defines the codec of <see cref="TimedCommand"/>, which needs those of all commands.</summary>
internal static class TimedCommandWire
{
    /// <summary>The codec of any command: the name of its manifest (field 1), and its own encoding (2).</summary>
    private static readonly Shape<ICommand> Command = new(
        "any-command",
        (command, writer) =>
        {
            var manifest = Manifests.Find(command.GetType())
                ?? throw new InvalidOperationException($"{command.GetType().Name} is not sent between nodes");
            writer.Text(1, manifest.Name);
            writer.Bytes(2, manifest.Encode(command));
        },
        reader =>
        {
            var name = reader.SharedText(1);
            return Manifests.Named(name)?.Decode(reader.Bytes(2)) as ICommand
                ?? throw new InvalidDataException($"'{name}' is not a command of a directory");
        }
    );

    public static Manifest Manifest { get; } =
        Manifest.Create<TimedCommand>(
            "dir.timed-command",
            (timed, writer) =>
            {
                writer.Part(1, Command, timed.Command);
                writer.Value(2, ProcessTime.Codec, timed.Deadline);
            },
            reader => new(reader.Part(1, Command), reader.Part(2, ProcessTime.Codec))
        );
}
