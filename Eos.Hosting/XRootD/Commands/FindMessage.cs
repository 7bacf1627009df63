using System.Globalization;
using Eos.Kernel;
using static Eos.Host.XRootD.Commands.MessageCommands;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates protobuf <c>find</c> requests, also used for <c>du</c>, to command line arguments.</summary>
internal static class FindMessage
{
    private const int SecondsOfDay = 24 * 3600;

    private static readonly (int Field, string Option)[] Flags =
    [
        (1, "-f"),
        (2, "-d"),
        (3, "-0"),
        (4, "--count"),
        (5, "-b"),
        (6, "-1"),
        (7, "--stripediff"),
        (8, "--faultyacl"),
        (9, "--xurl"),
        (10, "--childcount"),
        (12, "-g"),
        (13, "--size"),
        (14, "--fs"),
        (15, "--checksum"),
        (16, "--ctime"),
        (17, "--mtime"),
        (18, "--fid"),
        (19, "--nrep"),
        (20, "--online"),
        (21, "--fileinfo"),
        (22, "--nunlink"),
        (23, "--uid"),
        (24, "--gid"),
        (31, "--hosts"),
        (32, "--partition"),
        (50, "--treecount"),
        (52, "--cache"),
        (56, "--skip-version-dirs"),
    ];

    /// <summary>Numeric fields that apply only if their flag is set, because protobuf omits a value of 0.</summary>
    private static readonly (int Flag, int Field, string Option)[] Numbers =
    [
        (25, 38, "-uid"),
        (26, 40, "-nuid"),
        (27, 39, "-gid"),
        (28, 41, "-ngid"),
        (33, 34, "--layoutstripes"),
    ];

    public static CommandArguments Parse(ProtobufFields find)
    {
        const int diskUsage = 53;
        if (find.Flag(diskUsage))
            return new CommandArguments("du")
                .Flag("-a", !find.Flag(2))
                .Flag("--si", find.Flag(54))
                .Flag("-h", find.Flag(55))
                .Path(find.Text(43));
        var args = WithTexts(
            WithFlags(new CommandArguments("find"), find, Flags),
            find,
            (42, "--purge"),
            (44, "--name"),
            (47, "-p"),
            (48, "-flag"),
            (49, "-nflag"),
            (51, "--format")
        );
        foreach (var (flag, field, option) in Numbers)
            args.Option(option, find.Flag(flag) ? $"{find.UInt(field)}" : "");
        if (find.Text(45) is { Length: > 0 } attribute)
            args.Option("-x", $"{attribute}={find.Text(46)}");
        var time = find.Flag(17) ? "--mtime-days" : "--ctime-days";
        return args.Option("--maxdepth", find.Number(35))
            .Option(time, DaysSince(find.UInt(36), '-'))
            .Option(time, DaysSince(find.UInt(37), '+'))
            .Path(find.Text(43));
    }

    /// <summary>Converts a timestamp back to the whole number of days that the client computed it from.</summary>
    public static string DaysSince(ulong second, char sign) =>
        second == 0
            ? ""
            : string.Create(
                CultureInfo.InvariantCulture,
                $"{sign}{Math.Round((SystemClock.Instance.Now.Seconds - (double)second) / SecondsOfDay)}"
            );
}
