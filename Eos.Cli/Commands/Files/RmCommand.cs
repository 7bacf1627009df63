using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Cli.Render;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>rm</c> command, which removes files or, with <c>-r</c>, trees. It requires confirmation or
/// <c>--no-confirmation</c> for a tree near the root, and for trees that match a wildcard and bypass the recycle bin.
/// </summary>
internal static class RmCommand
{
    private const int ShallowDepth = 3;

    public static Command Build(Session session)
    {
        var recursive = new Option<bool>("-r", "--recursive", "-rf")
        {
            Description = "Remove directories and their contents recursively.",
        };
        var sure = new Option<bool>("--no-confirmation")
        {
            Description =
                "Do not ask for confirmation when removing a tree near the root, or a wildcard pattern "
                + "with -rF. Required for these removals without a terminal.",
        };
        var force = new Option<bool>("-F", "--no-recycle-bin", "-rF", "-Fr")
        {
            Description = "Delete permanently, bypassing the recycle bin (root only).",
        };
        var noWorkflow = Symbols.Flag("-n", "--no-workflow", "Do not trigger workflow events (sudoers only).");
        var literal = Symbols.Flag("--no-globbing", "Do not treat * ? [ ] as wildcards.");
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var command = new Command("rm", "Remove files or directory trees.")
        {
            recursive,
            force,
            sure,
            noWorkflow,
            literal,
            paths,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var code = 0;
                var client = parsed.GetValue(noWorkflow) ? session.Client.WithoutWorkflows() : session.Client;
                foreach (var typed in parsed.GetValue(paths)!)
                {
                    try
                    {
                        var target = session.Path(typed);
                        var globbing = !parsed.GetValue(literal);
                        var forced = parsed.GetValue(force);
                        var isTree =
                            parsed.GetValue(recursive)
                            || parsed.GetResult(force)?.IdentifierToken?.Value is "-rF" or "-Fr";
                        var isSure = parsed.GetValue(sure) || !isTree;
                        var found = await GlobExpander.PathsAsync(session.Client, target, globbing, cancel);
                        var isNamed = found.Count == 1 && found[0] == target;
                        if (!isSure && forced && !isNamed)
                        {
                            Confirm(session, target);
                            isSure = true;
                        }

                        foreach (var path in found)
                        {
                            if (!isSure && await IsNearRootAsync(session, path, cancel))
                                Confirm(session, path);
                            if (isTree)
                                code = await RemoveTreeAsync(session, client, path, forced, cancel)
                                    is var failed
                                        and not 0
                                    ? failed
                                    : code;
                            else
                                await client.RemoveAsync(path, forced, cancel);
                        }
                    }
                    catch (EosException failure) when (failure.Why != Errno.NoNetwork)
                    {
                        // Continue with the other paths.
                        code = Failure.Report(session.Terminal, session.Options.Form, failure);
                    }
                }
                return code;
            }
        );
        return command;
    }

    private static async Task<bool> IsNearRootAsync(Session session, string path, CancellationToken cancel)
    {
        // Resolve a directory id to its path, to find its depth.
        var info = EntryNumber.IsOne(path) ? await session.Client.InfoAsync(path, cancel) : null;
        if (info is DirectoryInformation named)
            path = named.Path;
        return path.TrimEnd('/').Count(c => c == '/') < ShallowDepth;
    }

    private static async Task<int> RemoveTreeAsync(
        Session session,
        EosClient client,
        string path,
        bool forced,
        CancellationToken cancel
    )
    {
        var key = "";
        var code = await TreeProgress.ShowAsync(session, "removed", async take =>
        {
            var done = await client.RemoveTreeAsync(path, take, forced, cancel);
            key = done.Directories > 0 ? done.RestoreKey : "";
            return done;
        });
        if (key.Length > 0)
            session.Out.WriteLine($"success: you can recycle this deletion using 'recycle restore {key}'");
        return code;
    }

    private static void Confirm(Session session, string path)
    {
        var code = Random.Shared.Next(1_000_000_000, int.MaxValue).ToString(CultureInfo.InvariantCulture);
        var question =
            $"Do you really want to delete ALL files starting at {path} ?\n"
            + $"Confirm the deletion by typing => {code}\n                               => ";
        Confirmation.Ask(session, $"deleting everything under {path}", question, code, "--no-confirmation");
    }
}
