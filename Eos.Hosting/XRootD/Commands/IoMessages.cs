using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>io</c> requests to command line arguments.</summary>
internal static class IoMessages
{
    public static CommandArguments Parse(ProtobufFields io) =>
        ParseSubcommand("io", io, (1, Statistics), (2, Switch), (3, Report), (4, Popular));

    private static CommandArguments Statistics(ProtobufFields stat) =>
        WithFlags(new("io", "stat"), stat, (1, "-a"), (2, "-m"), (3, "-n"), (4, "-t"), (5, "-d"), (6, "-x"), (7, "-l"))
            .Flag("--ss", stat.Flag(8))
            .Option("--sa", stat.Number(9))
            .Option("--si", stat.Number(10));

    private static CommandArguments Switch(ProtobufFields enable) =>
        WithFlags(new("io", enable.Flag(1) ? "enable" : "disable"), enable, (2, "-r"), (3, "-p"), (4, "-n"))
            .Option("--udp", enable.Text(5));

    private static CommandArguments Report(ProtobufFields report) =>
        new CommandArguments("io", "report").Path(report.Text(1));

    private static CommandArguments Popular(ProtobufFields ns)
    {
        var count = NameOf(ns, 6, "", "-100", "-1000", "-10000", "-a");
        return WithFlags(new("io", "ns"), ns, (1, "-m"), (2, "-b"), (3, "-n"), (4, "-w"), (5, "-f"))
            .Flag(count, count.Length > 0);
    }
}
