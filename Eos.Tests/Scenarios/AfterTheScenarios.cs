using Eos.Tests.Support;

namespace Eos.Tests.Scenarios;

/// <summary>Checks the namespace after the scenarios. Tests that run alone start after all others finish.</summary>
[Collection(AloneCollection.Name)]
public sealed class AfterTheScenarios
{
    [Fact]
    public Task The_namespace_is_consistent_after_the_scenarios() => HasNoDifferencesAsync(new ScenarioInstance());

    [Fact]
    public Task The_namespace_is_consistent_after_the_scenarios_with_one_node_lost() =>
        HasNoDifferencesAsync(new ScenarioInstanceWithoutOne());

    /// <summary>Asserts that no differences were found. Starts the instance if it ran no scenarios.</summary>
    private static async Task HasNoDifferencesAsync(ScenarioInstance instance)
    {
        if (!ScenarioInstance.Differences.ContainsKey(instance.GetType()))
        {
            await instance.InitializeAsync();
            await instance.DisposeAsync();
        }
        Assert.Equal("", ScenarioInstance.Differences[instance.GetType()]);
    }
}
