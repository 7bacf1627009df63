using System.Text.RegularExpressions;
using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>Translates key-value <c>find</c> commands, with a letter per option, to command line arguments.</summary>
internal static class KeyedFindCommand
{
    private static readonly (char Letter, string Option)[] Flags =
    [
        ('f', "-f"),
        ('d', "-d"),
        ('0', "-0"),
        ('1', "-1"),
        ('b', "-b"),
        ('G', "-g"),
        ('A', "--faultyacl"),
        ('C', "--ctime"),
        ('D', "--stripediff"),
        ('F', "--fid"),
        ('H', "--hosts"),
        ('I', "--fileinfo"),
        ('L', "--fs"),
        ('M', "--mtime"),
        ('O', "--online"),
        ('P', "--partition"),
        ('R', "--nrep"),
        ('S', "--size"),
        ('U', "--nunlink"),
        ('X', "--checksum"),
        ('Z', "--count"),
        ('g', "--gid"),
        ('l', "--childcount"),
        ('u', "--uid"),
        ('x', "--xurl"),
    ];

    public static CommandArguments Parse(CommandKeys keys)
    {
        var sent = keys["mgm.option"];
        var args = Flags.Aggregate(new CommandArguments("find"), (all, flag) =>
            all.Flag(flag.Option, sent.Contains(flag.Letter, StringComparison.Ordinal))
        );
        var time = sent.Contains('M', StringComparison.Ordinal) ? "--mtime-days" : "--ctime-days";
        return args.Option("--name", PatternOf(keys.Text("mgm.find.match")))
            .Option("--maxdepth", keys["mgm.find.maxdepth"])
            .Option("--purge", keys["mgm.find.purge.versions"])
            .Option("-x", keys.Text("mgm.find.attribute"))
            .Option("-p", keys.Text("mgm.find.printkey"))
            .Option(time, FindMessage.DaysSince(TimeOf(keys["mgm.find.youngerthan"]), '-'))
            .Option(time, FindMessage.DaysSince(TimeOf(keys["mgm.find.olderthan"]), '+'))
            .Path(keys.Path());
    }

    private static ulong TimeOf(string second) => Digits.Parse<ulong>(second) ?? 0;

    /// <summary>Converts a name with <c>*</c> wildcards to the regular expression that <c>find</c> expects.</summary>
    private static string PatternOf(string name) =>
        name.Length == 0 ? "" : $"^{Regex.Escape(name).Replace(@"\*", ".*", StringComparison.Ordinal)}$";
}
