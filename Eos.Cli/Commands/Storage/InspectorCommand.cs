using System.CommandLine;
using System.Globalization;
using Eos.Cli;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>The <c>inspector</c> (or <c>space inspector</c>) command, which shows statistics about all files.</summary>
internal static class InspectorCommand
{
    private static readonly (string Name, string Letter, string About)[] Flags =
    [
        ("last", "l", "Show the last completed scan (the default)."),
        ("current", "c", "Show the scan in progress."),
        ("all", "a", "Show all sections (the default)."),
        ("layouts", "L", "Show files and replicas by layout."),
        ("accesstime", "A", "Show files by time since last access."),
        ("birthtime", "B", "Show files by age."),
        ("birthvsaccesstime", "V", "Show files by both age and time since last access."),
        ("size", "S", "Show files by size."),
        ("usage", "U", "Show disk and tape usage by user and group."),
        ("cost", "C", "Show the storage cost accrued since the files were created."),
    ];

    public static Command Build(Session session)
    {
        var space = new Option<string>("--space", "-s")
        {
            Description = "The space whose prices are used to calculate costs.",
        };
        var prints = Symbols.Flag("--print", "-p", "List files that currently have too few or too many replicas.");
        var exports = Symbols.Flag(
            "--export",
            "-e",
            "Write the list of --print to FileInspector.TIME.list in the current directory."
        );
        var flags = Array.ConvertAll(Flags, flag => new Option<bool>($"--{flag.Name}", $"-{flag.Letter}")
        {
            Description = flag.About,
        });
        var command = new Command("inspector", "Show file statistics from the last namespace scan.")
        {
            space,
            prints,
            exports,
        };
        Array.ForEach(flags, command.Add);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                if (parsed.GetValue(exports))
                    return await ExportAsync(session, cancel);
                if (parsed.GetValue(prints))
                    return await PrintFilesAsync(session, session.Out, cancel);

                var options = flags.Where(parsed.GetValue).ToDictionary(flag => flag.Name.TrimStart('-'), _ => "");
                if (parsed.GetValue(space) is { } name)
                    options["space"] = name;
                Reports.Print(
                    session,
                    printing.Form(parsed, session),
                    await session.Client.AdministerAsync("inspector", "", [], options, cancel)
                );
                return 0;
            }
        );
        return command;
    }

    private static async Task<int> ExportAsync(Session session, CancellationToken cancel)
    {
        var path = System.IO.Path.GetFullPath($"FileInspector.{SystemClock.Instance.Now.Seconds}.list");
        await using (var list = File.CreateText(path))
            await PrintFilesAsync(session, list, cancel);
        session.Out.WriteLine($"# file list exported to '{path}'");
        return 0;
    }

    private static async Task<int> PrintFilesAsync(Session session, TextWriter output, CancellationToken cancel)
    {
        await foreach (var file in HealthCommand.UnhealthyAsync(session, cancel))
        {
            var places = int.Parse(file.ValueOf("nrep"), CultureInfo.InvariantCulture);
            var delta = places - int.Parse(file.ValueOf("nstripes"), CultureInfo.InvariantCulture);
            if (delta != 0)
                output.WriteLine(
                    $"fxid:{file.ValueOf("fxid")} layoutid:{file.ValueOf("lid")} {(places == 0 ? "nolocation" : $"repdelta:{delta:+0;-0}")}"
                );
        }

        return 0;
    }
}
