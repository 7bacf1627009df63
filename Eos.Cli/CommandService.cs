using Eos.Cli.Shell;
using Eos.Client;

namespace Eos.Cli;

/// <summary>
/// Runs commands within a node, for programs that send them there. The caller has the rights that its
/// <see cref="EosClient"/> has; no file of the node's machine is read or written.
/// </summary>
public static class CommandService
{
    /// <summary>Runs one command and gives its exit code, which is an errno.</summary>
    /// <param name="words">As of a command line, but taken as they are: options first, then `--` and all else.</param>
    /// <param name="endpoint">host:port by which the caller has reached the node, for URLs in answers.</param>
    public static Task<int> RunAsync(
        EosClient caller,
        IReadOnlyList<string> words,
        string endpoint,
        TextWriter output,
        TextWriter errors,
        CancellationToken cancel
    )
    {
        var terminal = new Terminal(output, errors, Stream.Null, Stream.Null, false, false) { IsForProgram = true };
        var longTimeoutClient = caller.WithoutTimeout();
        // not disposed: the connection is the node's
        var session = new Session(terminal, _ => longTimeoutClient, Names.OfThisMachine)
        {
            UsesAccounts = true,
            Standing = new GlobalOptions
            {
                Batch = true,
                Claim = caller.Claim,
                Endpoints = [endpoint],
            },
        };
        return new CommandLine(session) { IsExact = true }.RunAsync(words, inShell: true, cancel);
    }
}
