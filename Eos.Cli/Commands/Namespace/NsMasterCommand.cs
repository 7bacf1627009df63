using System.CommandLine;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>ns master</c> command, which manages the master role. Without arguments, it prints the log of master changes.
/// </summary>
internal static class NsMasterCommand
{
    public static Command Build(Session session)
    {
        var node = new Argument<string?>("node")
        {
            Description = "The name or host:port of the new master.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var log = Flag("--log", "Print the log of master changes.");
        var clear = Flag("--log-clear", "Clear the log of master changes.");
        var enable = Flag("--enable", "Enable automatic master failover (the default).");
        var disable = Flag("--disable", "Disable automatic master failover. `ns master NODE` can still move the role.");
        var command = new Command("master", "Show or move the master role.") { node, log, clear, enable, disable };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var args = new[] { log, clear, enable, disable }.Count(parsed.GetValue);
                if (args + (parsed.GetValue(node) is null ? 0 : 1) > 1)
                    throw new EosException(
                        Errno.Invalid,
                        "ns master accepts only one of: a node, --log, --log-clear, --enable, --disable"
                    );
                if (parsed.GetValue(node) is { } to)
                {
                    var moved = await session.Client.MoveMasterAsync(to, cancel);
                    session.Out.WriteLine(
                        moved.WasThere
                            ? $"success: {to} is already the master"
                            : $"success: the master has stepped down; {to} is now the master"
                    );
                }
                else if (parsed.GetValue(clear))
                {
                    await session.Client.ClearMasterLogAsync(cancel);
                    session.Out.WriteLine("success: cleaned the master log");
                }
                else if (parsed.GetValue(enable) || parsed.GetValue(disable))
                {
                    await session.Client.SetMasterFailoverAsync(parsed.GetValue(enable), cancel);
                    session.Out.WriteLine(
                        $"success: {(parsed.GetValue(enable) ? "enabled" : "disabled")} the supervision of the master"
                    );
                }
                else
                {
                    foreach (var line in (await session.Client.MasterLogAsync(cancel)).Lines)
                        session.Out.WriteLine(line);
                }
                return 0;
            }
        );
        return command;
    }
}
