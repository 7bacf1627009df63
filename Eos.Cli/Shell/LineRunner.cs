using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>Runs lines from a terminal, pipe or file as separate commands in one session.</summary>
internal sealed class LineRunner(Session session, CommandLine commands)
{
    /// <summary>A callback that receives each line before the line runs.</summary>
    public Action<string> OnLine { get; init; } = _ => { };

    /// <summary>Runs until quit, end of input or a failure with --stop-on-error. Returns the last exit code.</summary>
    public async Task<int> RunAsync(ILineSource lines, Func<string> prompt, CancellationToken cancel)
    {
        var code = 0;
        var stopsOnError = session.Options.StopsOnError;
        while (!session.HasEnded && await lines.ReadAsync(prompt(), cancel) is { } line)
        {
            OnLine(line);
            code = await RunLineAsync(line, code, cancel);
            await session.Out.FlushAsync(cancel);
            if (code != 0 && stopsOnError)
                break;
        }
        return code;
    }

    /// <summary>Runs one line and returns its exit code. Empty lines and comments keep the previous code.</summary>
    private async Task<int> RunLineAsync(string line, int last, CancellationToken cancel)
    {
        if (!ArgumentSplitter.TrySplit(line, out var args, out var problem))
            return Failure.Report(
                session.Terminal,
                session.ShellOptions.Form,
                new EosException(Errno.Invalid, problem)
            );
        if (args.Count == 0 || args[0].StartsWith('#'))
            return last;
        if (args is ["quit" or "exit" or ".q"])
        {
            session.HasEnded = true;
            return last;
        }
        using var one = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var outer = session.LineCancellation;
        session.LineCancellation = one; // Ctrl-C cancels the command, not the shell.
        try
        {
            return await commands.RunAsync(args, inShell: true, one.Token);
        }
        finally
        {
            session.LineCancellation = outer;
        }
    }
}
