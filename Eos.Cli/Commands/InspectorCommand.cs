using System.CommandLine;
using System.Globalization;
using Eos.Cli;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>`inspector`, also `space inspector`: what all files come to.</summary>
internal static class InspectorCommand
{
    private static readonly (string Name, string Letter, string About)[] Flags =
    [
        ("last", "l", "The last complete scan; the default."),
        ("current", "c", "The scan that runs."),
        ("all", "a", "All parts; the default."),
        ("layouts", "L", "Files and copies by layout."),
        ("accesstime", "A", "By the time since the last access."),
        ("birthtime", "B", "By age."),
        ("birthvsaccesstime", "V", "By both."),
        ("size", "S", "By size."),
        ("usage", "U", "Bytes on disk by user and group."),
        ("cost", "C", "Their cost since the files were created."),
    ];

    public static Command Build(Session session)
    {
        var space = new Option<string>("--space", "-s") { Description = "The space whose prices count." };
        var prints = new Option<bool>("--print", "-p")
        {
            Description = "List the files that have too few or too many copies now.",
        };
        var flags = Array.ConvertAll(Flags, flag => new Option<bool>($"--{flag.Name}", $"-{flag.Letter}")
        {
            Description = flag.About,
        });
        var command = new Command("inspector", "Statistics of all files, from the last scan.") { space, prints };
        Array.ForEach(flags, command.Add);
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                if (parsed.GetValue(prints))
                    return await PrintFilesAsync(session, cancel);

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

    private static async Task<int> PrintFilesAsync(Session session, CancellationToken cancel)
    {
        await foreach (var file in HealthCommand.UnhealthyAsync(session, cancel))
        {
            var places = int.Parse(file.ValueOf("nrep"), CultureInfo.InvariantCulture);
            var delta = places - int.Parse(file.ValueOf("nstripes"), CultureInfo.InvariantCulture);
            if (delta != 0)
                session.Out.WriteLine(
                    $"fxid:{file.ValueOf("fxid")} layoutid:{file.ValueOf("lid")} {(places == 0 ? "nolocation" : $"repdelta:{delta:+0;-0}")}"
                );
        }

        return 0;
    }
}
