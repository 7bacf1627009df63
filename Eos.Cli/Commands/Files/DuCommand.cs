using System.CommandLine;
using System.Globalization;
using Eos.Cli.Render;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>du</c> command, which prints the tree sizes that directories record. They lag by a few seconds.
/// </summary>
internal static class DuCommand
{
    public static Command Build(Session session)
    {
        var files = Flag("-a", "--all", "List files as well as directories.");
        var human = Flag("-h", "Print human-readable sizes in powers of 1000, such as 12.35 kB.");
        var si = Flag("--si", "Print human-readable sizes in powers of 1024, such as 12.06 kiB.");
        var summary = Flag("-s", "--summarize", "Print only the total.");
        var path = new Argument<string?>("path") { Arity = ArgumentArity.ZeroOrOne };
        var command = new Command("du", "Print the size of directory trees.") { files, human, si, summary, path };
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var query = new FindQuery
            {
                Files = parsed.GetValue(files),
                Detail = FindDetail.Records,
                MaxDepth = parsed.GetValue(summary) ? 0 : null,
            };
            var target = session.Path(parsed.GetValue(path) ?? ".");
            if ((await session.Client.StatAsync(target, cancel)).Kind != EntryKind.Directory)
                query = query with { Files = true };
            string Size(ulong bytes) =>
                parsed.GetValue(si) || parsed.GetValue(human)
                    ? HumanSize.WithUnit((long)bytes, isBinary: parsed.GetValue(si))
                    : bytes.ToString(CultureInfo.InvariantCulture);

            var rows = new List<Pairs>();
            var done = await session.Client.FindAsync(
                target,
                query,
                part =>
                {
                    foreach (var row in part.Rows)
                    {
                        var bytes = row.File?.Content.Size ?? row.Tree.Bytes;
                        var pairs = new Pairs().Add("path", row.Path).Add("size", bytes);
                        if (form == Form.Human)
                            session.Out.WriteLine($"{Size(bytes), 16}  {PlainText.Name(row.Path)}");
                        else if (form == Form.Monitoring)
                            session.Out.WriteLine(pairs.Line());
                        else
                            rows.Add(pairs);
                    }
                    FindCommand.PrintErrors(session, part);
                    return ValueTask.CompletedTask;
                },
                cancel
            );
            if (form == Form.Json)
                session.Out.WriteLine(Pairs.Envelope(rows, (int)done.First));
            return (int)done.First;
        });
        return command;
    }
}
