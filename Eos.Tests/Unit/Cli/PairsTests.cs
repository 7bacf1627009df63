using System.Text.Json;
using Eos.Cli;

namespace Eos.Tests.Unit.Cli;

public class PairsTests
{
    private const string Forgery = "x\nkeylength.file=2 file=/a size=7";

    [Fact]
    public void Pairs_keep_their_order_and_values_with_spaces_are_quoted() =>
        Assert.Equal(
            "b=1 a=x file=\"a b\" empty=",
            new Pairs().Add("b", 1L).Add("a", "x").Add("file", "a b").Add("empty", "").Line()
        );

    [Theory]
    [InlineData("/eos/my file.txt", "keylength.file=16 file=/eos/my file.txt size=1")]
    [InlineData("/eos/ü \"=\" x", "keylength.file=13 file=/eos/ü \"=\" x size=1")]
    [InlineData("/eos/a\nb", "keylength.file=11 file=\"/eos/a\\nb\" size=1")]
    [InlineData("/eos/a\\nb", "keylength.file=9 file=/eos/a\\nb size=1")]
    public void A_length_prefixed_name_is_printed_verbatim_unless_it_contains_a_newline(string name, string line) =>
        Assert.Equal(line, new Pairs().Add("keylength.file", 99L).Add("file", name).Add("size", 1L).Line());

    [Theory]
    [InlineData("a\"b", "a\"b")]
    [InlineData("a\\\" b", "\"a\\\\\\\" b\"")]
    [InlineData("a\\b", "a\\b")]
    [InlineData("a=b", "a=b")]
    [InlineData("a\tb", "\"a\\tb\"")]
    [InlineData(Forgery, "\"x\\nkeylength.file=2 file=/a size=7\"")]
    public void A_value_cannot_forge_another_key_or_line(string text, string printed)
    {
        Assert.Equal($"a={printed} b=1", new Pairs().Add("a", text).Add("b", 1L).Line());
        if (printed[0] == '"')
            Assert.Equal(text, JsonSerializer.Deserialize<string>(printed));
    }

    [Theory]
    [InlineData("no space left", "no%20space%20left")]
    [InlineData("100% full", "100%%20full")]
    [InlineData("a%20b", "a%2520b")]
    [InlineData("a\nb=\"1\"", "a%0Ab=%221%22")]
    public void Spaces_in_table_rows_are_percent_encoded_as_in_EOS(string text, string printed)
    {
        Assert.Equal(
            $"a={printed} b=",
            new Pairs { IsRow = true }
                .Add("a", text)
                .Add("b", "")
                .Line()
        );
        Assert.Equal(text, Uri.UnescapeDataString(printed));
    }

    [Fact]
    public void Json_output_uses_the_EOS_envelope_and_keeps_numbers_as_numbers()
    {
        var row = new Pairs().Add("id", 3UL).Add("name", "ü\"").AddQuoted("gateway", "");
        var json = JsonDocument.Parse(Pairs.Envelope([row])).RootElement;
        Assert.Equal("0", json.GetProperty("retc").GetString());
        Assert.Equal("", json.GetProperty("errormsg").GetString());
        Assert.Equal(3, json.GetProperty("result")[0].GetProperty("id").GetInt32());
        Assert.Equal("ü\"", json.GetProperty("result")[0].GetProperty("name").GetString());
        Assert.Equal("", json.GetProperty("result")[0].GetProperty("gateway").GetString());
    }
}
