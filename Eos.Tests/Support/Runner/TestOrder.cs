using Xunit.Abstractions;

[assembly: TestCollectionOrderer("Eos.Tests.Support.TestOrder", "Eos.Tests")]

namespace Eos.Tests.Support;

/// <summary>
/// Orders the test collections; three run at a time. The cluster collection is first, because it uses little CPU.
/// Collections that start processes are last, and <see cref="SuiteRunner"/> gives them their turns.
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
