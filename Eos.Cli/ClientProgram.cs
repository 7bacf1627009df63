using System.Runtime.InteropServices;
using Eos.Cli.Shell;

namespace Eos.Cli;

/// <summary>Runs the client program. Ctrl-C and SIGTERM cancel the running command, which then cleans up.</summary>
internal static class ClientProgram
{
    /// <param name="hint">Returns a notice to print when a command connects, or null for no notice.</param>
    /// <param name="moreHelp">Text to print after the output of the command.</param>
    public static Task<int> RunAsync(
        string[] args,
        Func<GlobalOptions, string?>? hint = null,
        string moreHelp = "",
        IBackupMounts? mounts = null
    )
    {
        Connection.Preload();
        var output = StandardOutput.ForCurrentProcess();
        var terminal = Terminal.ForCurrentProcess(output);
        return output.RunAsync(RunCommandAsync, terminal.Error);

        async Task<int> RunCommandAsync()
        {
            var code = await RunAsync(terminal, args, hint, mounts);
            await terminal.Out.WriteAsync(moreHelp);
            return code;
        }
    }

    private static async Task<int> RunAsync(
        Terminal terminal,
        string[] args,
        Func<GlobalOptions, string?>? hint,
        IBackupMounts? mounts
    )
    {
        using var stopping = new CancellationTokenSource();
        var session = new Session(
            terminal,
            options =>
            {
                Connection.RequireInstance(options);
                if (hint?.Invoke(options) is { } text)
                    Notice(text);
                return Connection.Open(options, Notice);
            },
            Names.Local
        )
        {
            UsesAccounts = true,
            BackupMounts = mounts,
            Directory = WorkingDirectory.Load(WorkingDirectory.File),
        };
        Console.CancelKeyPress += (_, e) =>
        {
            e.Cancel = !stopping.IsCancellationRequested; // A second Ctrl-C exits immediately.
            if (!session.Interrupt())
                stopping.Cancel();
        };

        // Force an exit after SIGTERM, because the shell may be blocked waiting for input.
        using var giveUp = new Timer(_ => Environment.Exit(CommandLine.Terminated));
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stopping.Cancel();
            giveUp.Change(TimeSpan.FromSeconds(2), Timeout.InfiniteTimeSpan);
        });

        // The session is normally not disposed, because shutting down its actor system takes longer than most commands.
        // An interrupted session is disposed, to notify the gateway that the caller is no longer waiting.
        if (Posix.ValidateUtf8(args) is { } wrong)
            return Failure.Report(terminal, Form.Human, wrong);
        var code = await new CommandLine(session, args.FirstOrDefault()).RunAsync(args, inShell: false, stopping.Token);
        if (code == CommandLine.Interrupted)
            await Task.WhenAny(session.DisposeAsync().AsTask(), Task.Delay(TimeSpan.FromSeconds(2)));
        return code;

        void Notice(string text) => terminal.Error.WriteLine($"eos: {text}");
    }
}
