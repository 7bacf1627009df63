using Eos.Tests.Support;
using Xunit.Sdk;

namespace Eos.Tests.Architecture;

public class TestOrderTests
{
    [Fact]
    public void Cluster_tests_run_first_and_process_tests_run_last_three_at_a_time()
    {
        Type[] wanted =
        [
            typeof(Cluster.RaftNodeTests),
            typeof(Unit.PathTests),
            typeof(Architecture.HouseTests),
            typeof(Scenarios.Finding),
            typeof(Processes.ToolTests),
            typeof(Processes.CrashTests),
        ];
        var collections = new CollectionPerClassTestCollectionFactory(
            new TestAssembly(Reflector.Wrap(typeof(TestOrderTests).Assembly)),
            new NullMessageSink()
        );
        var made = wanted.Select(type => collections.Get(Reflector.Wrap(type))).ToList();
        Assert.Equal(made, new TestOrder().OrderTestCollections(Enumerable.Reverse(made)));
        Assert.Contains(
            "\"maxParallelThreads\": 3,",
            File.ReadAllText(RepositoryFile.Path("Eos.Tests/xunit.runner.json")),
            StringComparison.Ordinal
        );
    }
}
