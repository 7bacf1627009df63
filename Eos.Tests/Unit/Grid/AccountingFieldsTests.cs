using System.Text.Json.Nodes;
using Eos.Cli.Commands;

namespace Eos.Tests.Unit.Grid;

public sealed class AccountingFieldsTests
{
    [Theory]
    [InlineData("a=x b=y,z", """{"a":"x","b":["y","z"]}""")]
    [InlineData("vos=atlas", """{"vos":["atlas"]}""")]
    [InlineData("a.10=z a.2=y a.4000000000=last", """{"a":["y","z","last"]}""")]
    [InlineData("a.0.name=x a.0.b.0=y a.1.name=z", """{"a":[{"name":"x","b":["y"]},{"name":"z"}]}""")]
    [InlineData("a=x a.0=y a.b=z", """{"a":{"0":"y","b":"z"}}""")]
    [InlineData("offline.totalsize=7 offline.usedsize=some", """{"offline":{"totalsize":7,"usedsize":"some"}}""")]
    public void Dots_and_numbers_in_keys_make_objects_and_lists(string attributes, string json) =>
        Assert.Equal(json, Add("{}", attributes));

    [Fact]
    public void Computed_fields_are_extended_but_not_replaced() =>
        Assert.Equal("""{"a":1,"b":{"c":2,"d":"z"}}""", Add("""{"a":1,"b":{"c":2}}""", "a.0=x b.c=y b.d=z"));

    private static string Add(string json, string attributes)
    {
        var target = JsonNode.Parse(json)!.AsObject();
        AccountingFields.AddTo(
            target,
            attributes
                .Split(' ')
                .Select(pair => pair.Split('='))
                .Select(pair => KeyValuePair.Create($"sys.accounting.{pair[0]}", pair[1]))
        );
        return target.ToJsonString();
    }
}
