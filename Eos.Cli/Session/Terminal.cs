using System.Text;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>The standard streams of the CLI. Text output is buffered and must be flushed after each command.</summary>
internal sealed class Terminal(
    TextWriter output,
    TextWriter error,
    Stream rawOutput,
    Stream rawInput,
    bool outputIsTerminal,
    bool inputIsTerminal
)
{
    private static readonly UTF8Encoding Utf8 = new(encoderShouldEmitUTF8Identifier: false);

    public TextWriter Out => output;
    public TextWriter Error => error;
    public bool OutputIsTerminal => outputIsTerminal;
    public bool InputIsTerminal => inputIsTerminal;

    /// <summary>
    /// Whether the command runs on a node for a client of CERN's EOS, which prints the meaning of exit codes and its
    /// version itself.
    /// </summary>
    public bool IsServerSide { get; init; }

    /// <summary>The binary output stream. Pending text is flushed before the stream is returned.</summary>
    public Stream RawOutput
    {
        get
        {
            output.Flush();
            return rawOutput;
        }
    }

    public Stream RawInput => rawInput;

    /// <summary>Must be called before using local files, because callers must not access a node's files.</summary>
    /// <exception cref="EosException">ENOTSUP if the command runs on a node.</exception>
    public void RequireLocalFiles()
    {
        if (IsServerSide)
            throw new EosException(
                Errno.NotSupported,
                "local files are not available to a command that runs on the server"
            );
    }

    /// <summary>Whether a failure for lack of permission was written since this was last reset.</summary>
    public bool WasDenied { get; set; }

    /// <summary>Writes an error as exactly one line, even if the text contains line breaks.</summary>
    public void WriteFailure(Errno why, string text)
    {
        WasDenied |= why is Errno.AccessDenied or Errno.NotPermitted;
        error.WriteLine(PlainText.OneLine(IsServerSide ? $"error: {text}" : Failure.Line(why, text)));
    }

    /// <inheritdoc cref="WriteFailure(Errno, string)"/>
    public void WriteFailure(EosException failure)
    {
        if (error is IErrorReasonSink sink)
            sink.Reason = failure.Reason;
        WriteFailure(failure.Why, failure.Message);
    }

    /// <summary>Creates a terminal for the standard streams of this process.</summary>
    public static Terminal ForCurrentProcess(StandardOutput stdout)
    {
        return new Terminal(
            stdout.Text,
            new StreamWriter(Console.OpenStandardError(), Utf8, 1 << 10, leaveOpen: true) { AutoFlush = true },
            stdout,
            new InterruptibleInput(StandardStream.OpenInput()),
            !Console.IsOutputRedirected,
            !Console.IsInputRedirected
        );
    }
}
