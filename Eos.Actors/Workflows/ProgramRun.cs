using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>Runs a workflow program without a shell, passing the event as JSON on standard input.</summary>
internal static class ProgramRun
{
    /// <summary>The min number of characters kept from the end of each output stream.</summary>
    private const int MaxOutputLength = 128 << 10;

    /// <summary>The timeout for output after the exit, since a child process may keep the pipes open.</summary>
    private static readonly TimeSpan OutputDrainTimeout = TimeSpan.FromSeconds(1);

    /// <exception cref="OperationCanceledException">The program and its child processes were killed.</exception>
    public static async Task<WorkflowOutcome> RunAsync(
        string file,
        IEnumerable<string> arguments,
        WorkflowJob job,
        CancellationToken cancel
    )
    {
        var start = new ProcessStartInfo(file, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["EOS_WFE_ID"] = job.Id },
        };
        using var process = new Process { StartInfo = start };
        try
        {
            process.Start();
        }
        catch (Win32Exception failure)
        {
            return new WorkflowOutcome(failure.NativeErrorCode, $"{file}: {((Errno)failure.NativeErrorCode).Text()}");
        }

        using var pipes = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var output = ReadAsync(process.StandardOutput, pipes.Token);
        var error = ReadAsync(process.StandardError, pipes.Token);
        var input = WriteAsync(process.StandardInput.BaseStream, job.Json(), pipes.Token);
        try
        {
            await process.WaitForExitAsync(cancel);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
            pipes.CancelAfter(OutputDrainTimeout);
            await Task.WhenAll(output, error, input);
        }
        return WorkflowOutcome.OfProgram(process.ExitCode, await output, await error, job.Event);
    }

    private static async Task WriteAsync(Stream input, string json, CancellationToken cancel)
    {
        try
        {
            await using (input)
                await input.WriteAsync(Encoding.UTF8.GetBytes(json + "\n"), cancel);
        }
        catch (Exception unread) when (unread is IOException or OperationCanceledException)
        {
            // Most programs do not read their standard input.
        }
    }

    private static async Task<string> ReadAsync(StreamReader from, CancellationToken cancel)
    {
        var text = new StringBuilder();
        var buffer = new char[4096];
        try
        {
            while (await from.ReadAsync(buffer, cancel) is var read and > 0)
                if (text.Append(buffer, 0, read).Length > 2 * MaxOutputLength)
                    text.Remove(0, MaxOutputLength);
        }
        catch (OperationCanceledException)
        {
            // The program has exited, so the output read so far is returned.
        }
        return text.ToString();
    }
}
