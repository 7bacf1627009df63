using System.CommandLine;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>whoami</c>, <c>who</c> and <c>member</c> commands, which show the caller's identity, the active clients and
/// group membership.
/// </summary>
internal static class WhoCommands
{
    public static Command WhoAmI(Session session)
    {
        var names = Flag("--names", "Also print the names of your user and groups (the default on a terminal).");
        var command = new Command("whoami", "Print the identity that the instance maps you to.") { names };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var withNames = parsed.GetValue(names) || (form == Form.Human && session.Terminal.OutputIsTerminal);
            KeyValuePair<string, string>[] options = withNames ? [new("names", "")] : [];
            Reports.Print(session, form, await session.Client.AdministerAsync("whoami", "", [], options, cancel));
            return 0;
        });
        return command;
    }

    public static Command Who(Session session)
    {
        var command = new Command(
            "who",
            "List the clients active in the last five minutes on the node you are connected to."
        );
        Reports.Configure(
            session,
            command,
            "who",
            "",
            [],
            [
                Flag("-c", "Print one line per client."),
                Flag("-n", "Show numeric user and group ids."),
                Flag("-z", "Print one line per authentication protocol."),
                Flag("-a", "Print all sections."),
                Flag("-s", "Print the number of clients."),
            ]
        );
        return command;
    }

    public static Command Member(Session session)
    {
        var command = new Command("member", "Check whether you are a member of an e-group.");
        Reports.Configure(
            session,
            command,
            "member",
            "",
            [new Argument<string>("egroup")],
            [Flag("--update", "Refresh the membership now. Nodes refresh it automatically every minute.")]
        );
        return command;
    }
}
