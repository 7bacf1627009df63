using System.Text;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;

namespace Eos.Tests.Support;

/// <summary>
/// The command line within this process, over one connection: what it does is the same as in a program of its own, and
/// some hundred starts of that would cost minutes.
/// </summary>
/// <param name="timeout">So long a command waits for an answer; null: a minute.</param>
internal sealed class CommandLineInProcess(GatewayLink link, TimeSpan? timeout = null) : IAsyncDisposable
{
    private readonly GatewayLink _link = link;

    public CommandLineInProcess(IEnumerable<string> places, string keytab, TimeSpan? timeout = null)
        : this(ClusterLink.To(places, keytab), timeout) { }

    public async Task<Outcome> RunAsync(IReadOnlyList<string> args, string input = "")
    {
        var output = new StringWriter { NewLine = "\n" };
        var error = new StringWriter { NewLine = "\n" };
        var raw = new MemoryStream();
        var terminal = new Terminal(output, error, raw, new MemoryStream(Encoding.UTF8.GetBytes(input)), false, false);
        var session = new Session(
            terminal,
            options => new EosClient(_link, options.Claim, timeout ?? TimeSpan.FromSeconds(60)),
            Names.OfThisMachine
        ); // not disposed: the link is everybody's
        var code = await new CommandLine(session, args.FirstOrDefault()).RunAsync(
            ["-b", .. args],
            inShell: false,
            CancellationToken.None
        );
        return new Outcome(code, output + Encoding.UTF8.GetString(raw.ToArray()), error.ToString());
    }

    /// <summary>
    /// Compares everything that the namespace says of itself, again and again until nothing differs: sums come up some
    /// time after the last change.
    /// </summary>
    public Task SettlesWithoutDifferencesAsync() =>
        Eventually.Is(() => RunAsync(["ns", "check"]), checks => checks.Code == 0, "ns check finds no differences");

    public ValueTask DisposeAsync() => _link.DisposeAsync();
}
