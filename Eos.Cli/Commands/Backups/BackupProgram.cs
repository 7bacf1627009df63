using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;
using Eos.Kernel;

namespace Eos.Cli.Commands;

/// <summary>Runs the user's backup program in a mounted folder.</summary>
internal static class BackupProgram
{
    public static Argument<string[]> Argument(ArgumentArity arity) =>
        new("program") { Description = "The backup program and its arguments, after `--`.", Arity = arity };

    public static IBackupMounts MountsOf(Session session) =>
        session.BackupMounts ?? throw new EosException(Errno.NotSupported, "this command requires 64-bit Linux");

    /// <returns>The reason why the program has failed, or null if it has succeeded.</returns>
    public static async Task<string?> RunAsync(
        Session session,
        string[] command,
        string folder,
        CancellationToken cancel
    )
    {
        await session.Out.FlushAsync(cancel);

        // Entering the folder is a call to the mount, which this process cannot serve while it starts another.
        var start = new ProcessStartInfo("env", [$"--chdir={folder}", "--", .. command]);
        try
        {
            using var process = Process.Start(start)!;
            await using var ending = cancel.Register(() => process.Kill(entireProcessTree: true));
            await process.WaitForExitAsync(CancellationToken.None);
            cancel.ThrowIfCancellationRequested();
            return process.ExitCode == 0 ? null : $"{command[0]} has exited with code {process.ExitCode}";
        }
        catch (Win32Exception failure)
        {
            return $"{command[0]} cannot be started: {failure.Message}";
        }
    }
}
