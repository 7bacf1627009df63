using Eos.Kernel;

namespace Eos.Cli;

/// <summary>Reports command failures: the errno is the exit code, and the message goes to standard error.</summary>
internal static class Failure
{
    /// <summary>Formats an error, as in <c>error: text (errc=2) (No such file or directory)</c>.</summary>
    public static string Line(Errno why, string text) => $"error: {text} (errc={(int)why}) ({why.Text()})";

    /// <summary>Prints a failure and returns the exit code. In JSON mode, also writes to standard output.</summary>
    public static int Report(Terminal terminal, Form form, EosException failure)
    {
        if (form == Form.Json)
            terminal.Out.WriteLine(Pairs.Envelope([], (int)failure.Why, failure.Message));
        terminal.Out.Flush();
        terminal.WriteFailure(failure);
        return (int)failure.Why;
    }

    /// <summary>Converts a local file system exception to an exception with the matching errno.</summary>
    public static EosException FromLocal(string path, Exception problem) =>
        new(
            problem switch
            {
                FileNotFoundException or DirectoryNotFoundException => Errno.NoEntry,
                UnauthorizedAccessException => Errno.AccessDenied,
                PathTooLongException => Errno.NameTooLong,
                IOException { HResult: 28 } => Errno.NoSpace,
                IOException { HResult: 17 } => Errno.Exists,
                _ => Errno.InputOutput,
            },
            $"{path}: {ErrorText.Of(problem, path)}"
        );
}
