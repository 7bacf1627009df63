using Eos.Cli.Commands;
using Eos.Cli.Render;
using Eos.Gateway;
using Eos.Identity;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests that a newline in user input can't start a new line of output.</summary>
public sealed class ForgedLineTests
{
    private const string Text = "x\nFORGED";
    private const string Escaped = @"x\nFORGED";

    [Fact]
    public void Newlines_in_an_application_name_are_escaped_for_reports_and_logs()
    {
        var eos = new NamespaceInMemory();
        var claim = eos.Head().Claim with { App = Text };
        var rules = VidBook.Parse(eos.Instance.State.Section(VidBook.Section));

        var mapped = ClaimRules.Identify(claim, rules, UserBook.Empty, eos.Facts.SigningKeys()!, eos.Facts);

        Assert.Equal(Escaped, mapped.Who.App);
    }

    [Fact]
    public void Report_lines_and_table_cells_are_escaped()
    {
        using var output = new StringWriter();
        Reports.WriteLines(output, [$"client\t{Text}"]);

        Assert.Equal($"client\t{Escaped}\n", output.ToString());
        Assert.EndsWith(
            $" {Escaped}\n",
            Table.Draw(
                [new Column("app")],
                [
                    [Text],
                ]
            )
        );
    }

    [Fact]
    public async Task An_error_message_is_escaped_to_a_single_line()
    {
        var run = new Run(new FakeGateway().Directory($"/eos/dev/{Text}"));

        Assert.NotEqual(0, await run.Line("rm", $"/eos/dev/{Text}"));

        Assert.Contains(Escaped, Assert.Single(run.Error.TrimEnd().Split('\n')));
    }
}
