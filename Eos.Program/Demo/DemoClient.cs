using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>
/// Runs <c>eos</c> commands in this process over one connection, because a process per command would take seconds. It
/// ignores the user's environment and saved login, so it can only reach the given instance.
/// </summary>
internal sealed class DemoClient : IAsyncDisposable
{
    private readonly GlobalOptions _options;
    private readonly EosClient _connection;

    /// <param name="instance">The instance, whose nodes must be running.</param>
    public DemoClient(LocalInstance instance)
    {
        _options = instance.AsRoot with
        {
            Batch = true,
            Endpoints = [.. instance.Nodes.Select(node => node.RemotingAddress)],
            Sockets = [.. instance.Nodes.Select(node => node.PathOf("socket")).Where(File.Exists)],
            AllowsNetworkFallback = true,
        };
        _connection = Connection.Open(_options, notices: _ => { });
    }

    /// <summary>Runs a command and returns its combined standard output and error.</summary>
    /// <exception cref="EosException">The command failed.</exception>
    public async Task<string> RunAsync(string[] args, CancellationToken cancel)
    {
        using var text = new StringWriter();
        var output = TextWriter.Synchronized(text);
        var terminal = new Terminal(output, output, Stream.Null, Stream.Null, false, false);
        var session = new Session(terminal, _ => _connection, Names.Local) { ShellOptions = _options };
        var code = await new CommandLine(session, args[0]).RunAsync(args, inShell: true, cancel);
        return code == 0
            ? text.ToString()
            : throw new EosException(Errno.InputOutput, $"eos {args[0]} exited with {code}: {text.ToString().Trim()}");
    }

    public ValueTask DisposeAsync() => _connection.DisposeAsync();
}
