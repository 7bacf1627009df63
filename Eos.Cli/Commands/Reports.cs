using System.CommandLine;
using System.Runtime.CompilerServices;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>Sends administrative commands and prints their reports.</summary>
internal static class Reports
{
    /// <summary>Formats the path of a file's record, and its path in a snapshot if it is a preserved file.</summary>
    public static string PathsOf(AdminRecord file) =>
        PlainText.Name(file.ValueOf("path"))
        + (file.ValueOf("old-path") is { Length: > 0 } old ? $" for {PlainText.Name(old)}" : "");

    /// <summary>Returns the records of a paged command. Each page's only line is the next <c>after</c> value.</summary>
    public static async IAsyncEnumerable<AdminRecord> PagesAsync(
        Session session,
        string noun,
        string verb,
        KeyValuePair<string, string>[] options,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        for (string? after = ""; after is not null; )
        {
            var page = await session.Client.AdministerAsync(noun, verb, [], [new("after", after), .. options], cancel);
            foreach (var record in page.Records)
                yield return record;
            after = page.Lines.FirstOrDefault();
        }
    }

    /// <summary>
    /// Builds a subcommand that sends <c>noun verb</c> with its arguments and options, and prints the report.
    /// </summary>
    /// <param name="arguments">The positional arguments, in order. All of their values are sent.</param>
    /// <param name="flags">The options, which are sent by name without the leading dashes.</param>
    /// <param name="preview">What is shown before the command is sent.</param>
    public static Command Verb(
        Session session,
        string noun,
        string verb,
        string description,
        Argument[]? arguments = null,
        Option[]? flags = null,
        Preview? preview = null
    )
    {
        var command = new Command(verb, description);
        Configure(session, command, noun, verb, arguments ?? [], flags ?? [], preview: preview);
        return command;
    }

    /// <summary>Builds a subcommand whose report can exceed the memory, and is printed as it arrives.</summary>
    public static Command LongListing(
        Session session,
        string noun,
        string verb,
        string description,
        Argument[] operands,
        Option[] flags
    )
    {
        var command = new Command(verb, description);
        foreach (var operand in operands)
            command.Arguments.Add(operand);
        foreach (var flag in flags)
            command.Options.Add(flag);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            using var json = form == Form.Json ? new EnvelopeWriter(session.Out) : null;
            Action<Report> print = json is null
                ? batch => Print(session, form, batch)
                : batch => json.Add(RowsOf(batch, isRow: false));
            var reader = new ReportReader(
                session.Client,
                noun,
                verb,
                ArgumentsOf(parsed, operands),
                OptionsOf(parsed, flags)
            )
            {
                TakeBatch = print,
            };
            print(await reader.ReadAsync(cancel));
            if (json is not null)
            {
                json.End(0);
                session.Out.WriteLine();
            }
            return 0;
        });
        return command;
    }

    /// <summary>Makes an existing command send <c>noun verb</c> and print the report.</summary>
    /// <param name="isProvisional">Returns true if a report should be requested again, for up to three seconds.</param>
    public static void Configure(
        Session session,
        Command command,
        string noun,
        string verb,
        Argument[] operands,
        Option[] flags,
        Func<Report, bool>? isProvisional = null,
        Preview? preview = null
    )
    {
        foreach (var arg in operands)
            command.Arguments.Add(arg);
        foreach (var flag in flags)
            command.Options.Add(flag);
        preview?.AddTo(command);
        // If the command defines its own -m option, do not add the output format options.
        var printing = flags.Any(f => f.Name == "-m") ? new Printing() : Printing.OptionsOf(command);
        command.SetAction(
            async (parsed, cancel) =>
            {
                var form = printing.Form(parsed, session);
                var arguments = ArgumentsOf(parsed, operands);
                var options = OptionsOf(parsed, flags);
                if (preview is not null && !await preview.ShowAsync(parsed, form, arguments, options, cancel))
                    return 0;

                var report = await session.Client.AdministerAsync(noun, verb, arguments, options, cancel);
                for (var retries = 15; retries > 0 && isProvisional?.Invoke(report) == true; retries--)
                {
                    await Task.Delay(TimeSpan.FromMilliseconds(200), cancel);
                    report = await session.Client.AdministerAsync(noun, verb, arguments, options, cancel);
                }
                if (preview is { HasWarned: true })
                    report = report with { Lines = report.Lines.RemoveAll(IsWarning) };
                Print(session, form, report with { Lines = report.Lines.RemoveAll(IsFailure) });
                return PrintErrors(session, report) == 0 ? 0 : (int)Errno.InputOutput;
            }
        );
    }

    private static bool IsWarning(string line) => line.StartsWith("warning: ", StringComparison.Ordinal);

    private static IEnumerable<string> ArgumentsOf(ParseResult parsed, Argument[] operands) =>
        operands.SelectMany(operand => parsed.GetResult(operand)?.Tokens.Select(token => token.Value) ?? []);

    /// <summary>Returns the options that were specified, keyed by name without the leading dashes.</summary>
    public static IEnumerable<KeyValuePair<string, string>> OptionsOf(ParseResult parsed, Option[] flags) =>
        flags
            .Where(f => parsed.GetResult(f) is { Implicit: false })
            .Select(f =>
                KeyValuePair.Create(
                    f.Name.TrimStart('-'),
                    parsed.GetResult(f)!.Tokens is [var value, ..] ? value.Value : ""
                )
            );

    /// <summary>Prints the error lines of a report to standard error and returns their number.</summary>
    public static int PrintErrors(Session session, Report report)
    {
        var failures = report.Lines.Where(IsFailure).ToList();
        WriteLines(session.Terminal.Error, failures);
        return failures.Count;
    }

    /// <summary>Writes the lines of a report, escaped so that user-supplied text cannot start a new line.</summary>
    public static void WriteLines(TextWriter output, IEnumerable<string> lines)
    {
        foreach (var line in lines)
            output.WriteLine(string.Join('\t', line.Split('\t').Select(PlainText.OneLine)));
    }

    /// <summary>Checks whether a report line is an error message.</summary>
    public static bool IsFailure(string line) => line.StartsWith("error: ", StringComparison.Ordinal);

    /// <summary>
    /// Prints a report's records for <c>-m</c> and <c>-j</c>. Otherwise prints its lines or, if it has none, tables of
    /// its records.
    /// </summary>
    /// <param name="isRow">Whether CERN EOS prints the records as table rows (see <see cref="Pairs.IsRow"/>).</param>
    public static void Print(Session session, Form form, Report report, bool isRow = false)
    {
        if (form != Form.Human && (report.Records.Length > 0 || form == Form.Json))
        {
            Printing.Rows(session, form, RowsOf(report, isRow));
            return;
        }
        WriteLines(session.Out, report.Lines);
        if (!report.Lines.IsEmpty)
            return;
        foreach (var alike in report.Records.GroupBy(r => string.Join(' ', r.Pairs.Select(p => p.Key))))
            session.Out.Write(
                Table.Draw(
                    [.. alike.First().Pairs.Select(p => new Column(p.Key, p.IsNumber))],
                    [.. alike.Select(r => r.Pairs.Select(p => p.Value).ToArray())]
                )
            );
    }

    private static IEnumerable<Pairs> RowsOf(Report report, bool isRow) =>
        report.Records.Length > 0
            ? report.Records.Select(record => PairsOf(record, isRow))
            : report.Lines.Select(line => new Pairs().Add("line", line));

    /// <summary>Returns the value for a key, or an empty string if the record does not have the key.</summary>
    public static string ValueOf(this AdminRecord record, string key) =>
        record.Pairs.FirstOrDefault(pair => pair.Key == key).Value ?? "";

    public static Pairs PairsOf(AdminRecord record, bool isRow) =>
        record.Pairs.Aggregate(new Pairs { IsRow = isRow }, (pairs, p) => p switch
            {
                { IsNumber: true } => pairs.AddNumber(p.Key, p.Value),
                { Value: "\"\"" } => pairs.AddQuoted(p.Key, ""), // Marks an empty value that CERN EOS quotes.
                _ => pairs.Add(p.Key, p.Value),
            });
}
