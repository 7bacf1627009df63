using Xunit.Abstractions;
using Xunit.Sdk;

namespace Eos.Tests.Support;

/// <summary>
/// Runs at most two collections that start processes at a time, including their fixtures, because more clusters on a
/// small machine would time out. They take turns in the order of <c>suites.txt</c>. Other collections run in parallel.
/// </summary>
internal sealed class SuiteRunner : XunitTestAssemblyRunner
{
    /// <summary>Their tests keep all cores busy, or build into the same folders.</summary>
    private static readonly string[] SerialSuites = [Suites.Smoke, "release", "packages"];

    private static ProcessLanes _lanes = new(1);

    public SuiteRunner(
        ITestAssembly assembly,
        IEnumerable<IXunitTestCase> allTests,
        IMessageSink diagnostics,
        IMessageSink results,
        ITestFrameworkExecutionOptions options
    )
        : base(assembly, allTests, diagnostics, results, options)
    {
        // Nodes that are not precompiled need a whole core each while they start.
        var isOptimized = Environment.GetEnvironmentVariable("EOS_NODE") is not null;
        var isSerial = TestCases.Any(test => SerialSuites.Contains(RowOf(test).Suite));
        _lanes = new ProcessLanes(isOptimized && !isSerial ? Math.Min(2, Environment.ProcessorCount) : 1);
    }

    /// <summary>Whether a collection that starts processes is running.</summary>
    public static bool IsProcessLaneTaken => _lanes.Taken > 0;

    protected override async Task<RunSummary> RunTestCollectionAsync(
        IMessageBus bus,
        ITestCollection collection,
        IEnumerable<IXunitTestCase> tests,
        CancellationTokenSource cancel
    )
    {
        Task<RunSummary> Run() =>
            tests.Any(test => OverlappingRunner.Overlaps(test.TestMethod.TestClass))
                ? new OverlappingRunner(
                    collection,
                    tests,
                    DiagnosticMessageSink,
                    bus,
                    TestCaseOrderer,
                    new(Aggregator),
                    cancel
                ).RunAsync()
                : base.RunTestCollectionAsync(bus, collection, tests, cancel);

        if (!tests.Any(test => Suites.StartsProcesses(test.TestMethod.TestClass.Class.Name)))
            return await Run();

        var rows = tests.Select(RowOf).ToHashSet();
        await _lanes.EnterAsync(rank: Suites.Rows.TakeWhile(row => !rows.Contains(row)).Count());
        try
        {
            var isGate = rows.All(row => row.Suite == Suites.Smoke);
            return await (isGate ? GateNodes.CountDuringAsync(Run) : Run());
        }
        finally
        {
            _lanes.Exit();
        }
    }

    private static (string Suite, string Prefix) RowOf(IXunitTestCase test) =>
        Suites.RowOf(test.TestMethod.TestClass.Class.Name, test.TestMethod.Method.Name);
}
