namespace Eos.Cli.Shell;

/// <summary>
/// The shell of <c>eos</c> without a command. It runs lines in one session until <c>quit</c> or end of input.
/// </summary>
internal sealed class InteractiveShell(Session session, CommandLine commands)
{
    /// <summary>Runs the shell and returns the exit code of the last command.</summary>
    public async Task<int> RunAsync(CancellationToken cancel)
    {
        var isTyped = session.Terminal.InputIsTerminal && session.Terminal.OutputIsTerminal;
        if (!isTyped)
            return await new LineRunner(session, commands).RunAsync(
                new PipedLines(session.Terminal.RawInput),
                () => Prompt,
                cancel
            );
        session.History ??= History.LoadForCurrentUser();
        var lines = new ConsoleLines(
            session.Terminal,
            session.History,
            new Completer(session, [.. commands.CommandNames], commands.CandidatesAfter)
        );
        var code = await new LineRunner(session, commands) { OnLine = session.History.Add }.RunAsync(
            lines,
            () => Prompt,
            cancel
        );
        session.History.Save();
        return code;
    }

    private string Prompt =>
        $"EOS Console [root://{session.Options.Endpoints[0].Split(':')[0]}] "
        + $"|{ShellBuiltins.WithTrailingSlash(session.Directory)}> ";
}
