using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Eos.Tests.Support.TestOrder", "Eos.Tests")]

namespace Eos.Tests.Support;

/// <summary>
/// Three collections run at a time. That of the clusters begins: it mostly waits, so the tests beside it have a
/// processor. Collections that start processes come last, and <see cref="SuiteRunner"/> runs them one at a time.
/// </summary>
public sealed class TestOrder : ITestCollectionOrderer
{
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(Turn).ThenByDescending(collection => collection.DisplayName, StringComparer.Ordinal);

    private static int Turn(ITestCollection collection)
    {
        var type = collection.CollectionDefinition?.Name ?? collection.DisplayName;
        if (type == typeof(ClustersCollection).FullName)
            return 0;
        return Suites.StartsProcesses(type) ? 2 : 1;
    }
}
