using Eos.Cli.Shell;
using Eos.Client;

namespace Eos.Cli;

/// <summary>
/// Runs commands inside a node on behalf of remote programs. A command has the permissions of the caller's
/// <see cref="EosClient"/>, and cannot read or write the node's local files.
/// </summary>
public static class CommandService
{
    /// <summary>Runs one command and returns its exit code, which is an errno.</summary>
    /// <param name="words">The arguments, used verbatim: first the options, then <c>--</c> and the rest.</param>
    /// <param name="endpoint">The host:port at which the caller reached the node, used for URLs in the output.</param>
    public static Task<int> RunAsync(
        EosClient caller,
        IReadOnlyList<string> words,
        string endpoint,
        TextWriter output,
        TextWriter errors,
        CancellationToken cancel
    )
    {
        var terminal = new Terminal(output, errors, Stream.Null, Stream.Null, false, false) { IsServerSide = true };
        var longTimeoutClient = caller.WithoutTimeout();
        // The session is not disposed, because the node owns the connection.
        var session = new Session(terminal, _ => longTimeoutClient, Names.Local)
        {
            UsesAccounts = true,
            ShellOptions = new GlobalOptions
            {
                Batch = true,
                Claim = caller.Claim,
                Endpoints = [endpoint],
            },
        };
        return new CommandLine(session) { IsVerbatim = true }.RunAsync(words, inShell: true, cancel);
    }
}
