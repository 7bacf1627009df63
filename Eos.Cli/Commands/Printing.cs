using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>Provides the per-command options that select an output format, and prints rows in each format.</summary>
internal sealed class Printing
{
    private readonly Option<bool> _monitoring = new("-m", "--monitoring") { Description = "Print key=value pairs." };
    private readonly Option<bool> _json = new("-j", "--json") { Description = "Print JSON." };

    public static Printing OptionsOf(Command command)
    {
        var printing = new Printing();
        command.Options.Add(printing._monitoring);
        command.Options.Add(printing._json);
        return printing;
    }

    /// <summary>Adds the options to a command, and sets its action, which receives the chosen format.</summary>
    public static void SetAction(
        Command command,
        Session session,
        Func<ParseResult, Form, CancellationToken, Task<int>> action
    )
    {
        var printing = OptionsOf(command);
        command.SetAction((parsed, cancel) => action(parsed, printing.Form(parsed, session), cancel));
    }

    /// <summary>
    /// Returns the output format. The command's option overrides the global one, but JSON always wins, as in CERN EOS.
    /// </summary>
    public Form Form(ParseResult parsed, Session session)
    {
        var form =
            parsed.GetValue(_json) || session.Options.Form == Cli.Form.Json ? Cli.Form.Json
            : parsed.GetValue(_monitoring) ? Cli.Form.Monitoring
            : session.Options.Form;
        session.Options = session.Options with { Form = form };
        return form;
    }

    /// <summary>
    /// Prints rows as key=value lines or JSON. Returns false, without printing, for human-readable output.
    /// </summary>
    public static bool Rows(Session session, Form form, IEnumerable<Pairs> rows)
    {
        if (form == Cli.Form.Human)
            return false;
        if (form == Cli.Form.Json)
            session.Out.WriteLine(Pairs.Envelope(rows));
        else
            foreach (var row in rows)
                session.Out.WriteLine(row.Line());
        return true;
    }
}
