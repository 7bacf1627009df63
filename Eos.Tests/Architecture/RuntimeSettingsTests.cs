using System.Text.Json.Nodes;

namespace Eos.Tests.Architecture;

/// <summary>Checks the runtime's settings, which apply however a node or a mount is started.</summary>
public sealed class RuntimeSettingsTests
{
    [Theory]
    [InlineData("eos")]
    [InlineData("Eos.Host")]
    public void Hot_methods_are_recompiled_early_and_once(string program)
    {
        var text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, $"{program}.runtimeconfig.json"));
        var settings = JsonNode.Parse(text)!["runtimeOptions"]!["configProperties"]!;
        Assert.False((bool)settings["System.Runtime.TieredPGO"]!);
        Assert.Null(settings["System.Runtime.TieredCompilation.CallCountThreshold"]);
    }
}
