using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Before much is destroyed somebody confirms it: by typing a word, or by an option where nobody sits at a terminal.
/// </summary>
internal static class Confirmation
{
    /// <param name="question">What would happen, and what is to be typed.</param>
    /// <param name="option">Says the same on the command line.</param>
    /// <exception cref="EosException">EINVAL: it is not meant, or nobody can be asked.</exception>
    public static void Ask(Session session, string what, string question, string text, string option)
    {
        if (!session.Terminal.InputIsTerminal || session.Options.Batch)
            throw new EosException(Errno.Invalid, $"{what} needs {option} where nobody can be asked");
        session.Out.Write(question);
        session.Out.Flush();
        if (Console.ReadLine()?.Trim() != text)
            throw new EosException(Errno.Invalid, $"{what}: aborted");
    }
}
