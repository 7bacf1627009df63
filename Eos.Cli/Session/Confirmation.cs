using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Asks the user to confirm a destructive operation. Non-interactive callers must pass an option instead.
/// </summary>
internal static class Confirmation
{
    /// <param name="question">The prompt, which describes the operation and the text to type.</param>
    /// <param name="option">The command-line option that skips the prompt.</param>
    /// <exception cref="EosException">EINVAL if the user declines or the session is not interactive.</exception>
    public static void Ask(Session session, string what, string question, string text, string option)
    {
        if (!session.Terminal.InputIsTerminal || session.Options.Batch)
            throw new EosException(Errno.Invalid, $"{what} requires {option} in non-interactive mode");
        session.Out.Write(question);
        session.Out.Flush();
        if (Console.ReadLine()?.Trim() != text)
            throw new EosException(Errno.Invalid, $"{what}: aborted");
    }
}
