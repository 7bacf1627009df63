using System.CommandLine;
using System.Globalization;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>fs status</c> and <c>fs dumpmd</c> commands, which inspect a filesystem and its files.</summary>
internal static class FsFilesCommands
{
    public static Command Status(Session session)
    {
        var which = new Argument<string>("fsid|uuid|host:port/path");
        var onlyRisk = Symbols.Flag("-r", "Print only the risk analysis.");
        var list = Symbols.Flag("-l", "Also list the files at risk.");
        var command = new Command("status", "Show the status of a filesystem and the files at risk if it fails.")
        {
            which,
            onlyRisk,
            list,
        };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var name = parsed.GetValue(which)!;
            if (!parsed.GetValue(onlyRisk))
                Reports.Print(
                    session,
                    form,
                    await session.Client.AdministerAsync("fs", "status", [name], null, cancel)
                );
            if (form != Form.Human)
                return 0;
            IEnumerable<KeyValuePair<string, string>> options = parsed.GetValue(list) ? [new("l", "")] : [];
            try
            {
                PrintRisk(session.Out, await session.Client.AdministerAsync("fs", "risk", [name], options, cancel));
            }
            catch (EosException none) when (none.Why == Errno.NotSupported && !parsed.GetValue(onlyRisk))
            {
                session.Out.WriteLine($"# {none.Message}");
            }
            return 0;
        });
        return command;
    }

    /// <summary>Builds <c>fs dumpmd</c>, which fails with EFAULT if the index lists missing files.</summary>
    public static Command Dump(Session session)
    {
        var which = new Argument<string>("fsid");
        Option<bool>[] flags =
        [
            new("--fid") { Description = "Print the decimal id of each file." },
            new("--fxid") { Description = "Print the hexadecimal id of each file." },
            new("--path") { Description = "Print the path of each file." },
            new("--size") { Description = "Print the size of each file." },
            new("-m") { Description = "Print all metadata of each file as key=value pairs." },
            new("-s") { Description = "Suppress output and only set the exit code." },
        ];
        var command = new Command("dumpmd", "List the files on a filesystem.") { which };
        foreach (var flag in flags)
            command.Options.Add(flag);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var options = flags.Where(parsed.GetValue).Select(f => KeyValuePair.Create(f.Name.TrimStart('-'), ""));
                var report = await session.Client.AdministerAsync(
                    "fs",
                    "dumpmd",
                    [parsed.GetValue(which)!],
                    options,
                    cancel
                );
                Reports.WriteLines(session.Out, report.Lines);
                var ghosts = report.Lines.Count(l => l.StartsWith("# warning: ghost", StringComparison.Ordinal));
                return ghosts == 0
                    ? 0
                    : throw new EosException(
                        Errno.Fault,
                        $"the index of this filesystem lists {ghosts} files that no longer exist"
                    );
            }
        );
        return command;
    }

    private static void PrintRisk(TextWriter output, Report report)
    {
        ulong Sum(string key) =>
            report
                .Records.SelectMany(r => r.Pairs)
                .Where(p => p.Key == key)
                .Aggregate(0UL, (sum, p) => sum + ulong.Parse(p.Value, CultureInfo.InvariantCulture));
        var files = Sum("files");
        output.WriteLine("# ------------------------------------------------------------------------------------");
        output.WriteLine("# Risk Analysis");
        output.WriteLine("# ....................................................................................");
        output.WriteLine($"{"number of files", -32} := {files}");
        foreach (
            var (label, key) in new[]
            {
                ("files healthy", "healthy"),
                ("files at risk", "risk"),
                ("files inaccessible", "inaccessible"),
            }
        )
        {
            var share = files == 0 ? 0 : 100.0 * Sum(key) / files;
            output.WriteLine(
                string.Create(CultureInfo.InvariantCulture, $"{label, -32} := {Sum(key)} ({share:0.00}%)")
            );
        }
        output.WriteLine($"{"files pending deletion", -32} := {Sum("pending")}");
        Reports.WriteLines(output, report.Lines);
    }
}
