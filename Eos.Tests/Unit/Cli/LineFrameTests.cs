using Eos.Cli.Shell;

namespace Eos.Tests.Unit.Cli;

public class LineFrameTests
{
    [Fact]
    public void The_cursor_column_includes_the_prompt_width()
    {
        var row = 0;
        Assert.Equal("\r\e[J> abc\r\e[3C", LineRenderer.Draw("> ", "abc", 1, 80, ref row));
        Assert.Equal(0, row);
    }

    [Fact]
    public void A_long_line_wraps_and_is_redrawn_from_its_first_row()
    {
        var row = 0;
        var first = LineRenderer.Draw("> ", "abcdefgh", 8, 4, ref row);
        Assert.Equal(2, row);
        Assert.Equal("\r\e[J> abcdefgh\r\e[2C", first);
        Assert.StartsWith("\e[2A\r\e[J", LineRenderer.Draw("> ", "abcdefgh", 0, 4, ref row));
        Assert.Equal(0, row);
    }

    [Fact]
    public void A_full_last_row_moves_the_cursor_to_a_new_row()
    {
        var row = 0;
        Assert.EndsWith(" \r\e[K\r", LineRenderer.Draw("> ", "ab", 2, 4, ref row));
        Assert.Equal(1, row);
    }
}
