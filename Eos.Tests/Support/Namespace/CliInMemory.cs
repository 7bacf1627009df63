using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>Runs the real command line against an in-memory instance.</summary>
internal static class CliInMemory
{
    public static Session SessionOf(this LabInMemory lab, uint uid, TextWriter output) =>
        new(
            new Terminal(output, output, Stream.Null, Stream.Null, false, false),
            _ => new EosClient(new LinkInMemory(lab.Eos), lab.Eos.Head(uid).Claim),
            new Names("/nonexistent", "/nonexistent")
        );

    /// <summary>Returns the standard output and the standard error of a command together.</summary>
    public static async Task<string> CliAsync(this LabInMemory lab, uint uid, string line, Errno expected = Errno.None)
    {
        using var output = new StringWriter();
        await using var session = lab.SessionOf(uid, output);
        var code = await new CommandLine(session).RunAsync(line.Split(' '), inShell: false, CancellationToken.None);
        Assert.True(code == (int)expected, $"eos {line}: {code}\n{output}");
        return output.ToString();
    }
}
