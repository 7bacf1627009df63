using System.Runtime.InteropServices;
using Eos.Cli.Shell;

namespace Eos.Cli;

/// <summary>
/// One run of the client: Ctrl-C and SIGTERM cancel what goes on, which then cleans up behind itself.
/// </summary>
internal static class ClientProgram
{
    /// <param name="hint">What to tell the user when a command connects; null: nothing.</param>
    public static async Task<int> RunAsync(string[] args, Func<GlobalOptions, string?>? hint = null)
    {
        Connection.Prepare();
        using var stopping = new CancellationTokenSource();
        var terminal = Terminal.OfThisProcess();
        var session = new Session(
            terminal,
            options =>
            {
                Connection.RequireInstance(options);
                if (hint?.Invoke(options) is { } text)
                    Notice(text);
                return Connection.Open(options, Notice);
            },
            Names.OfThisMachine
        )
        {
            UsesAccounts = true,
            Directory = WorkingDirectory.Load(WorkingDirectory.File),
        };
        Console.CancelKeyPress += (_, e) =>
        {
            e.Cancel = !stopping.IsCancellationRequested; // whoever asks twice waits for nothing
            if (!session.Interrupt())
                stopping.Cancel();
        };

        // somebody may sit at the prompt and type nothing
        using var giveUp = new Timer(_ => Environment.Exit(CommandLine.Terminated));
        using var terminated = PosixSignalRegistration.Create(PosixSignal.SIGTERM, context =>
        {
            context.Cancel = true;
            stopping.Cancel();
            giveUp.Change(TimeSpan.FromSeconds(2), Timeout.InfiniteTimeSpan);
        });

        // the session is not disposed: an orderly end of its actor system would cost more than most commands. One that
        // was cut
        // off is: the gateway is told that nobody waits any more
        if (Posix.ArgumentsAreUnicode(args) is { } wrong)
            return Failure.Report(terminal, Form.Human, wrong);
        var code = await new CommandLine(session, args.FirstOrDefault()).RunAsync(args, inShell: false, stopping.Token);
        if (code == CommandLine.Interrupted)
            await Task.WhenAny(session.DisposeAsync().AsTask(), Task.Delay(TimeSpan.FromSeconds(2)));
        try
        {
            await terminal.Out.FlushAsync();
        }
        catch (IOException)
        {
            // nobody reads our output any more
        }
        return code;

        void Notice(string text) => terminal.Error.WriteLine($"eos: {text}");
    }
}
