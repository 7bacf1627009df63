using Eos.Cli;
using Eos.Cli.Render;

namespace Eos.Tests.Unit.Cli;

public class ProgressLineTests
{
    [Theory]
    [InlineData(true, "\r10 files\e[K\r9 files\e[K\r\e[K")]
    [InlineData(false, "")]
    public void Progress_is_overwritten_then_erased_and_is_shown_only_on_a_terminal(bool isTerminal, string wanted)
    {
        var output = new StringWriter();
        var terminal = new Terminal(output, TextWriter.Null, Stream.Null, Stream.Null, isTerminal, false);
        var session = new Session(terminal, _ => throw new InvalidOperationException(), Names.Local);

        using (var line = new ProgressLine(session))
        {
            line.Show("10 files");
            line.Show("9 files");
        }
        Assert.Equal(wanted, output.ToString());
    }
}
