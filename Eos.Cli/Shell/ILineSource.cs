using System.Text;
using Eos.Kernel;

namespace Eos.Cli.Shell;

/// <summary>A source of input lines for the shell, such as a terminal or a pipe.</summary>
internal interface ILineSource
{
    /// <summary>Returns the next line, null at the end of input, or an empty line if the user cancelled.</summary>
    Task<string?> ReadAsync(string prompt, CancellationToken cancel);
}

/// <summary>Reads lines from a file or pipe, without a prompt or editing.</summary>
internal sealed class PipedLines(Stream input) : ILineSource
{
    private readonly StreamReader _reader = new(input, new UTF8Encoding(false, throwOnInvalidBytes: true));

    public async Task<string?> ReadAsync(string prompt, CancellationToken cancel)
    {
        try
        {
            return await _reader.ReadLineAsync(cancel);
        }
        catch (DecoderFallbackException)
        {
            throw new EosException(Errno.Invalid, "the commands are not valid UTF-8");
        }
    }
}
