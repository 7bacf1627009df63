using System.CommandLine;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>ns salvage</c> command, which reconciles the namespace with the data on the disks. It exits with 1 if any
/// file could not be reconciled.
/// </summary>
internal static class NsSalvageCommand
{
    public static Command Build(Session session)
    {
        var dry = Symbols.Flag("--dry-run", "Report the findings without changing anything.");
        var gone = new Option<uint[]>("--gone")
        {
            Description = "Treat this offline filesystem as permanently lost. Can be repeated.",
            HelpName = "fsid",
        };
        var command = new Command(
            "salvage",
            "After a metadata restore, list files whose data is missing and recover orphaned data into lost+found."
        )
        {
            dry,
            gone,
        };
        var printing = Printing.OptionsOf(command);
        command.SetAction(
            (parsed, cancel) =>
                RunAsync(
                    session,
                    parsed.GetValue(dry),
                    parsed.GetValue(gone) ?? [],
                    printing.Form(parsed, session),
                    cancel
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(
        Session session,
        bool isDry,
        uint[] gone,
        Form form,
        CancellationToken cancel
    )
    {
        var kept = new List<Pairs>();
        var counts = new SortedDictionary<string, int>(StringComparer.Ordinal);
        var isWhole = true;
        for (var after = "0"; after.Length > 0; )
        {
            List<KeyValuePair<string, string>> options = [new("after", after), new("gone", string.Join(',', gone))];
            if (isDry)
                options.Add(new("dry-run", ""));
            var page = await ReadPageAsync(session, options, cancel);
            foreach (var file in page.Records)
            {
                var state = file.ValueOf("error").Length > 0 ? "failed" : file.ValueOf("state");
                counts[state] = counts.GetValueOrDefault(state) + 1;
                if (form == Form.Json)
                    kept.Add(Reports.PairsOf(file, isRow: false));
                else
                    session.Out.WriteLine(
                        form == Form.Human ? LineOf(file) : Reports.PairsOf(file, isRow: false).Line()
                    );
            }
            foreach (var warning in page.Lines.Skip(1))
                session.Terminal.Error.WriteLine($"warning: {warning}");
            isWhole &= page.Lines.Length == 1;
            after = page.Lines[0];
        }

        Printing.Rows(session, form, kept);
        var sums = counts.Select(count => $"{count.Value} {count.Key}").DefaultIfEmpty("no differences");
        if (form == Form.Human)
            session.Out.WriteLine($"ns salvage: {string.Join(", ", sums)}");
        return isWhole && !counts.ContainsKey("failed") ? 0 : 1;
    }

    /// <summary>Reads one page of results, waiting up to a minute for filesystems in crash recovery.</summary>
    private static async Task<Report> ReadPageAsync(
        Session session,
        List<KeyValuePair<string, string>> options,
        CancellationToken cancel
    )
    {
        for (var seconds = 0; ; seconds++)
        {
            try
            {
                return await session.Client.AdministerAsync("ns", "salvage", [], options, cancel);
            }
            catch (EosException error) when (error.Why == Errno.Busy && seconds < 60)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), cancel);
            }
        }
    }

    private static string LineOf(AdminRecord file)
    {
        var error = file.ValueOf("error") is { Length: > 0 } text ? $" failed: {PlainText.OneLine(text)}" : "";
        var facts = $"fxid={file.ValueOf("fxid")} size={file.ValueOf("size")} fs={file.ValueOf("locations")}";
        return $"{file.ValueOf("state"), -8} {facts} {Reports.PathsOf(file)}{error}";
    }
}
