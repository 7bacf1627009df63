using System.CommandLine;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>The <c>evict</c> and <c>file workflow</c> commands, for files that are archived on tape.</summary>
internal static class TapeCommands
{
    public static Command Evict(Session session)
    {
        var paths = new Argument<string[]>("path") { Arity = ArgumentArity.OneOrMore };
        var atOnce = Symbols.Flag("--ignore-evict-counter", "Evict the file even if others have staged it.");
        var only = new Option<uint?>("--fsid")
        {
            Description = "Evict only from this filesystem. Requires --ignore-evict-counter.",
        };
        var command = new Command("evict", "Remove the disk replicas of files that are archived on tape.")
        {
            atOnce,
            only,
            paths,
        };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var fs = parsed.GetValue(only) is { } id ? new FsId(id) : default(FsId?);
                if (fs is not null && !parsed.GetValue(atOnce))
                    throw new EosException(Errno.Invalid, "--fsid needs --ignore-evict-counter");
                var all = parsed.GetValue(paths)!;
                var (code, removed, kept) = (0, 0, 0);
                foreach (var typed in all)
                {
                    try
                    {
                        var file = await session.Client.EvictAsync(
                            session.Path(typed),
                            parsed.GetValue(atOnce),
                            fs,
                            cancel
                        );
                        (file.Replicas == 0 || fs is not null ? ref removed : ref kept)++;
                    }
                    catch (EosException failure) when (failure.Why != Errno.NoNetwork)
                    {
                        // Continue with the other paths.
                        code = Failure.Report(session.Terminal, session.Options.Form, failure);
                    }
                }
                var what = fs is null ? "all disk replicas" : $"the replica on filesystem {fs}";
                if (removed + kept > 0)
                    session.Out.WriteLine(
                        $"removed {what} for {removed}/{all.Length} files; reduced evict counter for {kept}/{all.Length} files"
                    );
                return code;
            }
        );
        return command;
    }

    public static Command Workflow(Session session)
    {
        var path = new Argument<string>("path");
        var workflow = new Argument<string>("workflow") { Description = "The workflow name, such as default." };
        var name = new Argument<string>("event") { Description = "The event name, such as closew or archived." };
        var detail = new Argument<string?>("detail")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "For `archived`, the version that is on tape. For a failure event, the reason.",
        };
        var command = new Command("workflow", "Trigger a workflow event for a file.") { path, workflow, name, detail };
        command.SetAction(
            async (parsed, cancel) =>
            {
                var (file, what) = (session.Path(parsed.GetValue(path)!), parsed.GetValue(name)!);
                await session.Client.CauseEventAsync(
                    file,
                    parsed.GetValue(workflow)!,
                    what,
                    parsed.GetValue(detail) ?? "",
                    cancel
                );
                session.Out.WriteLine($"success: caused {what} of {PlainText.Name(file)}");
                return 0;
            }
        );
        return command;
    }
}
