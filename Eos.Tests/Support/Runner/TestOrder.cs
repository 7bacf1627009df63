using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Eos.Tests.Support.TestOrder", "Eos.Tests")]

namespace Eos.Tests.Support;

/// <summary>
/// Orders the test collections by layer, so that those that wait or take long start first, and short ones fill the end
/// of the run. <see cref="SuiteRunner"/> gives them their turns.
/// </summary>
public sealed class TestOrder : ITestCollectionOrderer
{
    private static readonly string[] Layers = ["Cluster", "Simulation", "Unit", "Golden", "Architecture"];

    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(RankOf).ThenByDescending(collection => collection.DisplayName, StringComparer.Ordinal);

    /// <summary>Ranks by layer. A collection with a definition has several classes, and so leads its layer.</summary>
    internal static int RankOf(ITestCollection collection)
    {
        var type = collection.CollectionDefinition?.Name ?? collection.DisplayName;
        var layer = Layers.TakeWhile(name => !type.Contains($"Eos.Tests.{name}.", StringComparison.Ordinal)).Count();
        return 2 * layer + (collection.CollectionDefinition is null ? 1 : 0);
    }
}
