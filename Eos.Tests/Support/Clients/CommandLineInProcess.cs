using System.Text;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;

namespace Eos.Tests.Support;

/// <summary>
/// Runs the command line client in the test process, over one connection. It behaves like the real program, which would
/// take minutes to start hundreds of times.
/// </summary>
/// <param name="timeout">The response timeout of a command, or null for one minute.</param>
internal sealed class CommandLineInProcess(GatewayLink link, TimeSpan? timeout = null) : IAsyncDisposable
{
    private readonly GatewayLink _link = link;

    public CommandLineInProcess(IEnumerable<string> places, string keytab, TimeSpan? timeout = null)
        : this(ClusterLink.To(places, keytab), timeout) { }

    public async Task<Outcome> RunAsync(
        IReadOnlyList<string> args,
        string input = "",
        CancellationToken cancel = default
    )
    {
        var output = new StringWriter { NewLine = "\n" };
        var error = new StringWriter { NewLine = "\n" };
        var raw = new MemoryStream();
        var terminal = new Terminal(output, error, raw, new MemoryStream(Encoding.UTF8.GetBytes(input)), false, false);
        var session = new Session(
            terminal,
            options => new EosClient(_link, options.Claim, timeout ?? TimeSpan.FromSeconds(60)),
            Names.Local
        ); // Not disposed, because all sessions share the link.
        var code = await new CommandLine(session, args.FirstOrDefault()).RunAsync(
            ["-b", .. args],
            inShell: false,
            cancel
        );
        return new Outcome(code, output + Encoding.UTF8.GetString(raw.ToArray()), error.ToString());
    }

    /// <summary>
    /// Repeats <c>ns check</c> until it finds no differences. Totals take some time to propagate after a change.
    /// </summary>
    public Task SettlesWithoutDifferencesAsync() =>
        Eventually.Is(() => RunAsync(["ns", "check"]), checks => checks.Code == 0, "ns check finds no differences");

    public ValueTask DisposeAsync() => _link.DisposeAsync();
}
