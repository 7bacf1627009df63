using Eos.Client;

namespace Eos.Host.XRootD.Commands;

/// <summary>
/// Runs an <c>eos</c> command with the rights of <paramref name="caller"/>, and returns its exit code, an errno.
/// </summary>
/// <param name="words">The arguments: options first, then <c>--</c> and the operands.</param>
/// <param name="endpoint">The host:port at which the caller reached this node.</param>
public delegate Task<int> CommandRunner(
    EosClient caller,
    IReadOnlyList<string> words,
    string endpoint,
    TextWriter output,
    TextWriter errors,
    CancellationToken cancel
);
